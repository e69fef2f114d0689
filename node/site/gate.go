package site

import (
	"context"
	"sync"
	"time"

	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/scheduling"
)

// While a node is down, paused or cut off, the others may cancel its jobs or take them over. So it reads the log before
// it starts work. A node that can't must work all the same (promise 6), and does once it has waited in vain.

const (
	// leaderTimeout is how long a node waits to hear of a leader: several heartbeats, also between continents.
	leaderTimeout = 4 * scheduling.Second
	// catchUpTimeout is how long it then waits for the log. Raft tries a follower that has failed every 10 s.
	catchUpTimeout = 15 * scheduling.Second
	// GateTimeout is how long a Gate stays open after its last caller. A longer silence may have been a pause.
	GateTimeout = 10 * time.Second
	gatePoll    = 20 * time.Millisecond
)

// SetInSyncUntil notes until when the node may assume that it has acted on all that the log has decided.
func (n *Node) SetInSyncUntil(until scheduling.Instant) { n.inSyncUntil.Store(int64(until)) }

// InSync reports whether the node follows the log, and has missed nothing that was decided about its sessions.
func (n *Node) InSync() bool {
	return n.Network == nil || int64(n.Now()) < n.inSyncUntil.Load() || !n.KeepsSessions()
}

// A Gate delays one kind of work while its node isn't in sync. Callers that follow each other share one timeout.
type Gate struct {
	mu          sync.Mutex
	first, last scheduling.Instant // of the calls since the last silence
	open        bool
}

// Wait returns when the node is in sync, or has waited for that in vain.
func (g *Gate) Wait(ctx context.Context, n *Node) error {
	for !n.InSync() && !g.timedOut(n) {
		if !backoff.Sleep(ctx, gatePoll) {
			return ctx.Err()
		}
	}
	return nil
}

// WaitFor is Wait for the work for one job, and logs that as its cause.
func (g *Gate) WaitFor(ctx context.Context, n *Node, part Part, job identity.UUID) error {
	if n.LogsWaits() && !g.Open(n) {
		n.NotNow(part, job, "the node is catching up with the log")
	}
	return g.Wait(ctx, n)
}

// Open reports whether work may start now.
func (g *Gate) Open(n *Node) bool {
	if n.InSync() {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.open && !g.expired(n)
}

func (g *Gate) timedOut(n *Node) bool {
	timeout := leaderTimeout
	if n.Record.Status().Leader != "" {
		timeout = catchUpTimeout
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := n.Now()
	if g.expired(n) {
		g.first, g.open = now, false
	}
	g.last, g.open = now, g.open || now.Sub(g.first) >= timeout
	return g.open
}

// expired reports whether the last call was long ago, or during an earlier outage.
func (g *Gate) expired(n *Node) bool {
	return n.Now().Sub(g.last) > scheduling.SpanOf(GateTimeout) || int64(g.last) < n.inSyncUntil.Load()
}
