package consensus

import (
	"sync"

	"github.com/hashicorp/raft"
)

// postponedBytes bounds what is kept in memory before it is applied.
const postponedBytes = 1 << 20

// Postponed are committed entries that nobody here waits for. The log has them on
// disk, so that they may be applied a little later, many in one transaction: the
// state's flushes keep out of the way of the log's, which others do wait for.
type Postponed struct {
	mu    sync.Mutex
	logs  []*raft.Log
	bytes int
	Added chan struct{} // holds one token when there are some
}

// Add takes entries, unless there is no room.
func (p *Postponed) Add(logs []*raft.Log) bool {
	bytes := 0
	for _, log := range logs {
		bytes += len(log.Data)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bytes+bytes > postponedBytes {
		return false
	}
	p.logs = append(p.logs, logs...)
	p.bytes += bytes
	select {
	case p.Added <- struct{}{}:
	default:
	}
	return true
}

// Take hands them over.
func (p *Postponed) Take() []*raft.Log {
	p.mu.Lock()
	defer p.mu.Unlock()
	logs := p.logs
	p.logs, p.bytes = nil, 0
	return logs
}

// CatchUp is the goroutine that applies what was postponed, a little later or as
// soon as somebody waits.
func (m *stateMachine) CatchUp() {
	for m.Closing.Err() == nil {
		awaitWork(m.Closing, m.Later.Added, m.Hurry, m.Linger)
		if m.Closing.Err() != nil {
			return // the log tells it again at the next start
		}
		m.Applying <- struct{}{}
		_ = m.applyPostponed()
		<-m.Applying
	}
}

// applyPostponed applies what was postponed, if that can be done at all. The
// caller holds m.applying.
func (m *stateMachine) applyPostponed() error {
	if logs := m.Later.Take(); len(logs) > 0 {
		m.applyAll(logs)
	}
	return m.broken
}
