// Package mobility moves sessions between sites: waiting ones to a site that can start them sooner, and all away from
// a site that is lost. The record decides who has a session (accounting.Custody); DESIGN.md gives the reasons.
package mobility

import (
	"context"
	"sync"
	"time"

	"starling/accounting"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/arrays"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// Service moves the sessions of one node.
type Service struct {
	*site.Node
	booking  *booking.Service
	offers   *offers.Service
	sessions *sessions.Service
	arrays   *arrays.Service
	waiting  engine.State[waiting]
	placing  site.Claims
	removed  sync.Map // the names of nodes that an operator has taken out here
}

// New returns a service. Run does its work.
func New(node *site.Node, booking *booking.Service, offers *offers.Service, sessions *sessions.Service, arrays *arrays.Service) *Service {
	return &Service{Node: node, booking: booking, offers: offers, sessions: sessions, arrays: arrays}
}

// Reset forgets the waiting sessions, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) { *svc.waiting.In(tx) = waiting{} }

// Changed keeps the record up to date with a session. It is called for every change of one.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if !is.Custody.Kept {
		return
	}
	svc.waiting.In(tx).update(was, is)
	switch {
	case !store.ChangedJob(was, is):
	case was.In(store.StageOffered):
		svc.Keep(tx, is, svc.booking.OpenSets(tx)[is.OfferSet].Origin)
	case store.Terminal(is.Phase):
		svc.End(tx, is)
	case store.PortableChanged(was, is):
		svc.Keep(tx, is, nil)
	}
}

func sessionID(id identity.UUID) accounting.SessionID { return accounting.SessionID(id.String()) }

// How often the three tasks look for work.
const (
	noticesEvery   = 200 * time.Millisecond
	rebalanceEvery = time.Second
	takeoverEvery  = time.Second
)

// Run moves sessions until ctx ends. The tasks run apart, since each may wait for a slow peer.
func (svc *Service) Run(ctx context.Context) {
	if svc.Network == nil || svc.Record.SharedVersion() == 0 {
		return
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	every := func(pause time.Duration, what string, step func(context.Context) error) {
		tasks.Go(func() {
			for failures := (backoff.Backoff{Min: pause, Max: 30 * time.Second}); failures.Wait(ctx); {
				switch err := step(ctx); {
				case err == nil:
					failures.Reset()
				case ctx.Err() == nil:
					svc.Log.Warn("sessions can't be moved at present", "task", what, "error", err)
				}
			}
		})
	}
	tasks.Go(func() { svc.keepInSync(ctx) })
	every(noticesEvery, "read the record's notices", (&inbox{Service: svc}).read)
	every(rebalanceEvery, "hand over waiting jobs", svc.rebalance)
	every(takeoverEvery, "take over from lost sites", (&takeover{Service: svc}).look)
}

// record writes commands and waits until they are durable here.
func (svc *Service) record(ctx context.Context, commands ...accounting.Command) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(commands...)
		return nil
	})
}
