package consensus

import (
	"starling/api/wire"
	"starling/consensus/statedb"
)

// Status is where the log stands, as GET /federation/log shows it.
type Status struct {
	Node    string `json:"node"`
	Role    string `json:"role"` // leader, follower, candidate or replica; a node by itself leads
	Leader  string `json:"leader"`
	Term    uint64 `json:"term"`
	Applied uint64 `json:"applied"` // index of the last applied record
	Commit  uint64 `json:"commit"`  // index of the last committed record
	// First is the oldest entry that is kept: a follower that lacks older ones is sent
	// the whole state. 0 where none is, as at a node by itself.
	First uint64 `json:"first,omitempty"`
	// Record is the sum of all that the record holds; nothing at a node by itself.
	Record statedb.RecordSum `json:"record,omitzero"`
	// AgeSeconds is for how long this copy may have been behind the others.
	AgeSeconds float64           `json:"ageSeconds"`
	Outbox     wire.OutboxStatus `json:"outbox"`
	// Upgrade is set while the federation doesn't use all that this node's program can do.
	Upgrade *wire.Upgrade `json:"upgrade,omitempty"`
	// Error is why records don't get on; it may pass.
	Error string `json:"error,omitempty"`
}

// Status reports where the log stands.
func (l *Local) Status() Status {
	s := l.outboxStatus()
	s.Node, s.Role, s.Leader, s.Commit = l.node, "leader", l.node, s.Applied
	return s
}

// outboxStatus is what every log can say of itself.
func (p *progress) outboxStatus() Status {
	p.mu.Lock()
	s := Status{Applied: p.index}
	err := p.err
	p.mu.Unlock()
	depth, oldest, outboxErr := p.outbox.Depth()
	s.Outbox = wire.OutboxStatus{Depth: depth, OldestSeconds: oldest.Seconds()}
	if err == nil {
		err = outboxErr
	}
	if err != nil {
		s.Error = err.Error()
	}
	return s
}
