package wire

import (
	"starling/api/despatch"
	"starling/federation/digest"
)

// Availability is what a node has to give, how busy it is and what it asks, as
// clients read it: a digest in plain words.
type Availability struct {
	Capacity despatch.Capacity `json:"capacity"`
	Free     despatch.Capacity `json:"free"` // now
	// Largest is the most of each resource that one session could get, ever.
	Largest despatch.Capacity `json:"largest"`
	// Profile is how much of each resource one session could get, from now on.
	Profile   []Level `json:"profile,omitempty"`
	Queue     int     `json:"queue"` // sessions that wait for their start
	Running   int     `json:"running"`
	Executors int     `json:"executors"` // those that are alive
	// Closed says that the node takes no work at present.
	Closed bool `json:"closed,omitempty"`

	// What follows is not known of a node that was heard of a moment ago.

	Kinds     []string         `json:"kinds"`
	Simulated []string         `json:"simulated,omitempty"` // those of kinds that are only simulated
	Schemes   []string         `json:"schemes,omitempty"`   // of URLs from which data are fetched
	Elements  []digest.Element `json:"elements,omitempty"`  // storage elements of the site
	Links     []digest.Link    `json:"links,omitempty"`     // how fast data come to the site
	Rates     []digest.Rate    `json:"rates,omitempty"`     // estimates, at present
	// ComputePerformance is GFLOP/s of a core.
	ComputePerformance float64 `json:"computePerformance,omitempty"`
	MaxDurationSeconds float64 `json:"maxDurationSeconds,omitempty"`
	// Maintenance says when the node takes no new work, if that is ordered.
	Maintenance string `json:"maintenance,omitempty"`
	// Trouble says which executors are sick, or that jobs wait which none can run. Sick says that all executors are.
	Trouble string `json:"trouble,omitempty"`
	Sick    bool   `json:"sick,omitempty"`
}

// Level is what is free from a moment on, until the next level.
type Level struct {
	AfterSeconds float64           `json:"afterSeconds"` // since the node said so
	Free         despatch.Capacity `json:"free"`
}

// A Member is a node of the federation, as this one knows it.
type Member struct {
	Name string `json:"name"`
	URL  string `json:"url,omitempty"`
	// State is alive, dead, left, revoked, unknown or impostor.
	State string `json:"state"`
	// Role is leader, voter or replica; of one that is not in the log joining, or
	// gone if it isn't there either.
	Role string `json:"role"`
	// SinceSeconds is for how long the state has been so.
	SinceSeconds float64 `json:"sinceSeconds"`
	// AgeSeconds is how old the rest is, which the node said of itself.
	AgeSeconds float64 `json:"ageSeconds"`
	Applied    uint64  `json:"applied"`
	// Lag is how many entries its copy lacks of what is known to be committed.
	Lag    uint64       `json:"lag"`
	Outbox OutboxStatus `json:"outbox"`
	// ClockSkewSeconds is how far its clock is ahead of this node's, give or take
	// what gossip takes.
	ClockSkewSeconds float64 `json:"clockSkewSeconds,omitempty"`
	Gossip           string  `json:"gossip,omitempty"` // its addresses
	Raft             string  `json:"raft,omitempty"`
	Server           string  `json:"server,omitempty"` // its id in the log
	Version          string  `json:"version,omitempty"`
	// GossipKeys are digests of the keys that its gossip can read, of which the first
	// encrypts what it says.
	GossipKeys []string `json:"gossipKeys,omitempty"`
	// Trouble is why it couldn't be spoken to, when that was last tried, though it is
	// heard of.
	Trouble string `json:"trouble,omitempty"`
	Self    bool   `json:"self,omitempty"`
}

// OutboxStatus is what waits at this node.
type OutboxStatus struct {
	Depth         int     `json:"depth"`
	OldestSeconds float64 `json:"oldestSeconds"`
}

// ForeignBroker is what the list of nodes says of a broker, beside its name and URL.
type ForeignBroker struct {
	Via     string `json:"via"`   // the node that asks it
	Heard   bool   `json:"heard"` // it has answered since that node started
	Trouble string `json:"trouble,omitempty"`
}
