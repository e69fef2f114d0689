package cluster

import (
	"cmp"
	"slices"
	"time"

	"starling/api/wire"
	"starling/federation/membership"
	"starling/federation/peer"
)

// The states of members: gossip's, and more.
const (
	Alive = string(membership.Alive)
	// Unknown is a node that is in the log and isn't heard of.
	Unknown = "unknown"
	// Impostor is a node at whose address another one answers.
	Impostor = "impostor"
)

// The roles of those who are not in the log; the others' are leader, voter and
// replica.
const (
	joining = "joining"
	gone    = "gone" // it was taken out, or never let in
)

// Members are all nodes of the federation, by name.
func (c *Cluster) Members() []wire.Member {
	status, now := c.log.Status(), c.now()
	byName := map[string]*wire.Member{}
	of := func(name string) *wire.Member {
		m := byName[name]
		if m == nil {
			m = &wire.Member{Name: name, State: Unknown, Role: joining}
			byName[name] = m
		}
		return m
	}
	troubles := map[string]error{}
	for _, a := range *c.acquaintances.Load() {
		troubles[string(a.Node)] = a.trouble
	}
	commit := status.Commit
	for _, heard := range c.gossip.Load().Members() {
		m := of(heard.Name)
		if heard.Name == c.name {
			hear(m, heard, c.note(status, now), 0, now)
			m.Self = true
			continue
		}
		said, _ := readNote(heard.Note)
		hear(m, heard, said, heard.NoteAge, now)
		if c.revoked.excludes(heard.Name, said.Certificate) {
			m.State, m.Role = Revoked, gone // unless the log has it
		}
		if trouble := troubles[heard.Name]; m.State == Alive && trouble != nil {
			m.Trouble = trouble.Error()
			if peer.IsAnother(trouble) {
				m.State = Impostor
			}
		}
		if heard.State != membership.Alive {
			m.Role = gone // unless the log has it
		}
		commit = max(commit, said.Commit)
	}
	for _, server := range c.log.Servers() {
		m := of(server.Node)
		m.Server, m.Raft, m.Role = server.ID, cmp.Or(m.Raft, server.Address), "replica" // it may have moved since it joined
		if server.Voter {
			m.Role = "voter"
		}
		if server.Node == status.Leader {
			m.Role = "leader"
		}
	}
	list := make([]wire.Member, 0, len(byName))
	for _, m := range byName {
		if m.Applied < commit && m.State != Unknown && m.State != Revoked && m.Role != gone {
			m.Lag = commit - m.Applied
		}
		list = append(list, *m)
	}
	slices.SortFunc(list, func(a, b wire.Member) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// hear takes what gossip and the node itself say.
func hear(m *wire.Member, g membership.Member, n note, age time.Duration, now time.Time) {
	m.URL, m.State, m.Gossip, m.Raft, m.Server, m.Version = g.URL, string(g.State), g.Gossip, g.Raft, g.Server, g.Version
	m.SinceSeconds, m.AgeSeconds = now.Sub(g.Since).Seconds(), age.Seconds()
	m.GossipKeys = n.keys()
	m.Applied, m.Outbox = n.Applied, wire.OutboxStatus{Depth: n.Depth, OldestSeconds: n.Oldest}
	if n.Clock == 0 || g.State != membership.Alive {
		return // it has not said anything, or this is only what it said last
	}
	if skew := time.UnixMilli(n.Clock).Sub(now.Add(-age)); skew.Abs() > skewShown {
		m.ClockSkewSeconds = skew.Round(time.Second / 10).Seconds()
	}
}

// skewShown is how far a clock must be from this node's to be worth a word: more
// than gossip takes.
const skewShown = 2 * time.Second
