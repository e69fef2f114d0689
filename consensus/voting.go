package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// voting places the votes while this node leads.
type voting struct {
	*core
	admission *admission
	policy    VotePolicy
	leads     chan struct{} // holds one token when this node began to lead
}

// manageVoters is the goroutine that places votes while this node leads: as soon as it
// does, and every now and then. Before that it sees to it that this node is one to
// lead.
func (r *voting) manageVoters(ctx context.Context) {
	ticker := time.NewTicker(r.policy.Look)
	defer ticker.Stop()
	missed := make(map[string]time.Time)
	for {
		select {
		case <-ticker.C:
		case <-r.leads:
		case <-ctx.Done():
			return
		case <-r.closing.Done():
			return
		}
		if r.raft.State() != raft.Leader {
			clear(missed)
			continue
		}
		if r.filesFail() {
			r.handOver(ctx)
			continue
		}
		for r.members != nil && r.placeOne(ctx, missed) { // one change at a time, each seen before the next
			if ctx.Err() != nil || r.closing.Err() != nil {
				return
			}
		}
	}
}

// filesFail reports whether this node's state or log can't be written.
func (r *voting) filesFail() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.troubles[fromState] != nil || r.troubles[fromLog] != nil
}

// handOver hands the leadership to a node that may be well. This one's log may have
// had room for what its state has not: the others would go on, but whoever sent them
// records here would not hear of it.
func (r *voting) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	defer cancel()
	if err := r.Resign(ctx); err != nil {
		r.log.Warn("this node's files can't be written, and the leadership could not be handed over", "error", err)
	}
}

// placeOne makes the change that is wanted first, and reports whether another may
// be.
func (r *voting) placeOne(ctx context.Context, missed map[string]time.Time) (again bool) {
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	defer cancel()
	err := r.admission.exclusively(ctx, func() error {
		wanted, any := r.policy.Next(r.observe(missed))
		again = any
		if !any {
			return nil
		}
		r.log.Info("a vote is placed", "server", wanted.Server.ID, "votes", !wanted.Server.Voter, "because", wanted.Why)
		return r.place(ctx, wanted.Server)
	})
	if err != nil {
		r.log.Warn("a vote could not be placed", "error", err)
		return false
	}
	return again
}

// place gives a server a vote, or takes it away.
func (r *voting) place(ctx context.Context, s Server) error {
	return r.change(ctx, "place the vote of "+s.ID, func() raft.Future {
		if s.Voter {
			return r.raft.DemoteVoter(raft.ServerID(s.ID), 0, r.timing.Request)
		}
		return r.raft.AddVoter(raft.ServerID(s.ID), serverAddress(s.ID, s.Address), 0, r.timing.Request)
	})
}

// observe is what this node sees. Nodes of which nothing is known count as dead from
// when that was noticed. Gossip takes a while to notice that one has stopped: a replica that
// doesn't answer now is no stable one.
func (r *voting) observe(missed map[string]time.Time) Observation {
	s := Observation{Leader: r.id, Servers: r.Servers(), Members: map[string]Member{}, Commit: r.raft.CommitIndex(), Now: r.now()}
	for _, m := range r.members() {
		s.Members[m.Node] = m
		delete(missed, m.Node)
	}
	for _, server := range s.Servers {
		if m, known := s.Members[server.Node]; known {
			if !server.Voter && r.transport.Silence(server.ID) > r.timing.Heartbeat/2 {
				m.Since = s.Now
				s.Members[server.Node] = m
			}
			continue
		}
		if _, noticed := missed[server.Node]; !noticed {
			missed[server.Node] = s.Now
		}
		s.Members[server.Node] = Member{Node: server.Node, Since: missed[server.Node]}
	}
	return s
}
