package consensus

import (
	"cmp"
	"slices"
	"time"
)

// VotePolicy is how the leader places the votes. What is zero is DefaultPolicy's.
type VotePolicy struct {
	// Voters is how many there are at most; further nodes are replicas.
	Voters int
	// Stable is for how long a replica must have been alive before it votes.
	Stable time.Duration
	// Behind is how many entries it may be behind by then.
	Behind uint64
	// ReplaceAfter is for how long a voter must be dead before another takes its
	// place.
	ReplaceAfter time.Duration
	// Look is how often the leader looks.
	Look time.Duration
}

// DefaultVotePolicy is what most federations want.
func DefaultVotePolicy() VotePolicy {
	return VotePolicy{
		Voters:       7,                // a majority of 4 commits: more only make it slower
		Stable:       10 * time.Second, // longer than a node that starts, fails and starts again stays up
		Behind:       1000,             // a moment's entries; gossip tells how far a node is a second late
		ReplaceAfter: 10 * time.Minute, // longer than a reboot
		Look:         time.Second,
	}
}

// Defaults fills in what was left out.
func (p VotePolicy) Defaults() VotePolicy {
	d := DefaultVotePolicy()
	return VotePolicy{
		Voters: cmp.Or(p.Voters, d.Voters), Stable: cmp.Or(p.Stable, d.Stable), Behind: cmp.Or(p.Behind, d.Behind),
		ReplaceAfter: cmp.Or(p.ReplaceAfter, d.ReplaceAfter), Look: cmp.Or(p.Look, d.Look),
	}
}

// Observation is what the leader goes by when it places votes.
type Observation struct {
	Leader  string // its server's id
	Servers []Server
	Members map[string]Member // by node
	Commit  uint64
	Now     time.Time
}

// voteChange gives a server a vote, or takes it away.
type voteChange struct {
	Server Server // as it is before
	Why    string
}

// Next is the one change that is wanted first; false if there is none. It never
// costs the majority, nor a vote of the living up to Policy.Voters: who replaces a
// dead voter votes before that one stops. Changing one vote at a time, it comes to
// an end.
func (p VotePolicy) Next(s Observation) (voteChange, bool) {
	n := 0
	var living, away, dead, ready []Server
	for _, server := range s.Servers {
		alive, since := s.alive(server)
		switch {
		case server.Voter && alive:
			living = append(living, server)
		case server.Voter && since < p.ReplaceAfter:
			away = append(away, server)
		case server.Voter:
			dead = append(dead, server)
		case !server.Voter && alive && since >= p.Stable && s.caughtUp(server, p.Behind):
			ready = append(ready, server)
		}
		if server.Voter {
			n++
		}
	}
	for _, list := range [][]Server{living, away, dead, ready} {
		slices.SortFunc(list, s.longest)
	}
	switch {
	case len(living) < majority(n):
		return voteChange{}, false // nothing could be decided
	case n < p.Voters && len(ready) > 0:
		return voteChange{ready[0], "it is stable, and there is room for a voter"}, true
	case len(dead) > 0 && (n > p.Voters || n%2 == 0):
		// An even number bears no more deaths than one less, so that the others do
		// better without it.
		return voteChange{dead[0], "it is dead, and the others are enough"}, true
	case len(dead) > 0 && len(ready) > 0:
		return voteChange{ready[0], "it replaces " + dead[0].Node + ", which is dead"}, true
	case n > p.Voters && len(away) > 0:
		return voteChange{away[0], "there are more voters than wanted, and it is away"}, true
	case n > p.Voters:
		return s.spare(living, n)
	}
	return voteChange{}, false
}

// spare is the living voter that can best be done without: the newest, and not the
// leader.
func (s Observation) spare(living []Server, voters int) (voteChange, bool) {
	for _, server := range slices.Backward(living) {
		if server.ID != s.Leader && len(living)-1 >= majority(voters-1) {
			return voteChange{server, "there are more voters than wanted"}, true
		}
	}
	return voteChange{}, false
}

// alive tells whether a server is, and for how long it is or is not.
func (s Observation) alive(server Server) (alive bool, since time.Duration) {
	m := s.Members[server.Node]
	return server.ID == s.Leader || m.Is(server), s.Now.Sub(m.Since)
}

// caughtUp reports whether a server has nearly all that is committed.
func (s Observation) caughtUp(server Server, behind uint64) bool {
	applied := s.Members[server.Node].Applied
	return applied > 0 && applied+behind >= s.Commit
}

// longest orders servers by how long they have been what they are.
func (s Observation) longest(a, b Server) int {
	return cmp.Or(s.Members[a.Node].Since.Compare(s.Members[b.Node].Since), cmp.Compare(a.Node, b.Node))
}
