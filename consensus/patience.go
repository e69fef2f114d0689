package consensus

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"starling/federation/backoff"
)

// patientTransport is raft's transport, but that a leader waits for a follower that can't be
// reached, or has no room on its disk, instead of failing. After each failure in a row
// raft itself lets the follower alone for twice as long as before, up to 10 s, and
// doesn't notice that it is back: what was written meanwhile would reach it only then.
type patientTransport struct {
	*raft.NetworkTransport
	Closing context.Context
	Pace    time.Duration             // between two tries
	Raft    atomic.Pointer[raft.Raft] // nil until it is made
	heard   sync.Map                  // raft.ServerID: when it last answered, a time.Time
}

// Silence is for how long a server hasn't answered this node. A leader asks all others ten times in
// each Timing.Heartbeat.
func (p *patientTransport) Silence(id string) time.Duration {
	last, _ := p.heard.Load(raft.ServerID(id))
	at, _ := last.(time.Time)
	return time.Since(at)
}

// fullPace is how often a follower without room is tried: each time entries are sent.
const fullPace = time.Second

// AppendEntries is described at raft.Transport.
func (p *patientTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	for {
		err := p.NetworkTransport.AppendEntries(id, target, args, answer)
		if err == nil {
			p.heard.Store(id, time.Now())
		}
		if err == nil && notStored(args, answer) {
			backoff.Sleep(p.Closing, fullPace)
			answer.NoRetryBackoff = true
		}
		if err == nil || !errors.As(err, new(unreachable)) || !p.wanted(id, args.Term) {
			return err
		}
		backoff.Sleep(p.Closing, p.Pace)
	}
}

// notStored reports whether a follower has refused entries for its own sake: it lacks
// none before them, and knows of no later leader.
func notStored(args *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) bool {
	return !answer.Success && !answer.NoRetryBackoff && answer.Term <= args.Term
}

// wanted reports whether this node still has to reach a server, as the leader of a term.
func (p *patientTransport) wanted(id raft.ServerID, term uint64) bool {
	r := p.Raft.Load()
	return r != nil && p.Closing.Err() == nil && r.State() == raft.Leader && r.CurrentTerm() == term &&
		slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id })
}

// unreachable is why there is no connection to another server.
type unreachable struct{ error }

func (u unreachable) Unwrap() error { return u.error }
