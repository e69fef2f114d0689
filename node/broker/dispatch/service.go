// Package dispatch is the node's side of the despatch protocol: executors register, ask for
// work, report on it and complete it. An attempt whose executor falls silent loses its
// lease and is followed by another.
package dispatch

import (
	"fmt"
	"sync/atomic"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/record"
	"starling/node/site"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Service hands out work.
type Service struct {
	*site.Node
	audit   *audit.Service
	billing *billing.Service
	record  *record.Service
	booking *booking.Service
	stores  *filestore.Service
	memory  engine.State[state]
	// gate is kept open by polls alone: they show that the node is cut off from its peers, and not paused.
	gate site.Gate
	// networks are those in which an executor that isn't built in may have
	// connectors.
	networks outbound.Ranges
	// OnEnding is called for a session with an open end whose time is nearly up. It is set before the first transaction.
	OnEnding func(identity.UUID)
	claims   site.Claims        // sessions for which tokens are being fetched
	began    scheduling.Instant // the service
	// serial is the next despatch.Despatch.Serial. It begins at the clock, so that a restart repeats none.
	serial atomic.Uint32
	// estimators say when their batch systems would start jobs.
	estimators estimators
}

type state struct {
	attempts   map[identity.UUID]*Attempt  // in progress, by historyRef
	members    map[identity.UUID]*member   // of attempts in progress, by their own refs
	invited    map[identity.UUID][]*member // those that are still to be despatched, by executor
	servingAll bool                        // the timer of serveAllLater is set
	transfers  *bandwidth.Model            // how data come here
}

// New returns a service.
func New(node *site.Node, audit *audit.Service, billing *billing.Service, record *record.Service, booking *booking.Service, stores *filestore.Service) (*Service, error) {
	networks, _, err := outbound.ParseRanges(node.Connect.Networks)
	if err != nil {
		return nil, fmt.Errorf("connect.networks: %w", err)
	}
	svc := &Service{
		Node: node, audit: audit, billing: billing, record: record, booking: booking, stores: stores,
		networks: networks, began: node.Now(),
		estimators: estimators{all: map[identity.UUID]*estimator{}},
	}
	svc.serial.Store(uint32(svc.began.Time().UnixMilli()))
	booking.OnDue(svc.serve)
	booking.OnPreempt(svc.preempt)
	booking.OnDrain(svc.drain)
	return svc, nil
}

func (svc *Service) state(tx *engine.Tx) *state { return svc.memory.In(tx) }

// Transfers is how data come to the site.
func (svc *Service) Transfers(tx *engine.Tx) *bandwidth.Model { return svc.state(tx).transfers }

// Reset forgets all attempts, and what was learned of how data come, before that is read anew.
func (svc *Service) Reset(tx *engine.Tx) {
	transfers := svc.Node.Transfers
	transfers.Node = string(svc.Name)
	*svc.state(tx) = state{
		attempts: map[identity.UUID]*Attempt{}, transfers: bandwidth.New(transfers),
		members: map[identity.UUID]*member{}, invited: map[identity.UUID][]*member{},
	}
}

// Attempts are those in progress, by their historyRef.
func (svc *Service) Attempts(tx *engine.Tx) map[identity.UUID]*Attempt { return svc.state(tx).attempts }

// LetReportsGo answers all reports that are held back.
func (svc *Service) LetReportsGo(tx *engine.Tx) {
	for _, a := range svc.state(tx).attempts {
		a.letGo()
	}
	for _, m := range svc.state(tx).members {
		m.letGo()
	}
}
