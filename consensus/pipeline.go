package consensus

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline is raft's, but that it is closed after an answer that is no consent. Raft
// reads no more answers then, though it may be sending; its own pipeline waits for a
// reader before it takes more. So nothing would reach that follower any more until
// another node leads, while it heard heartbeats and waited, and the leader would never
// stop (https://github.com/hashicorp/raft/issues/612).
type pipeline struct {
	raft.AppendPipeline
	answers chan raft.AppendFuture
	open    context.Context
	end     context.CancelFunc
	passing sync.WaitGroup
}

// AppendEntriesPipeline is described at raft.Transport.
func (p *patientTransport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := p.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	open, end := context.WithCancel(p.Closing)
	outer := &pipeline{AppendPipeline: inner, answers: make(chan raft.AppendFuture), open: open, end: end}
	outer.passing.Go(outer.pass)
	return outer, nil
}

// pass hands answers to raft for as long as it reads them.
func (p *pipeline) pass() {
	defer p.AppendPipeline.Close()
	for consent := true; consent; {
		select {
		case answer := <-p.AppendPipeline.Consumer():
			select {
			case p.answers <- answer:
				consent = answer.Response().Success
			case <-p.open.Done():
				return
			}
		case <-p.open.Done():
			return
		}
	}
}

// Consumer is described at raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close is described at raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.end()
	p.passing.Wait()
	return nil
}
