// Package outcomes finds out how jobs at any site have ended, or that they were lost, for the controllers that wait for
// them. It reads the record first, and asks a job's node only for what the record lacks.
package outcomes

import (
	"time"

	"starling/node/broker/sessions"
	"starling/node/site"
	"starling/scheduling"
)

const (
	// PollEvery is how often other nodes are asked for what the record can't tell.
	PollEvery = 10 * scheduling.Second
	// RecheckEvery is how long a waiting job sleeps at most, in case its watcher has missed something.
	RecheckEvery = 10 * scheduling.Minute
	// PeerTimeout bounds a call to another node.
	PeerTimeout = 5 * time.Second
	// unheard is after how long a run that the record lacks is asked for at its node.
	unheard = scheduling.Minute
)

// Service finds out what has become of jobs.
type Service struct {
	*site.Node
	sessions *sessions.Service
}

// New returns a service.
func New(node *site.Node, sessions *sessions.Service) *Service {
	return &Service{Node: node, sessions: sessions}
}
