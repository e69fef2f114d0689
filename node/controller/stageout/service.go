package stageout

import (
	"context"
	"net/http"
	"sync"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Service sends the results of this node's sessions, and takes those that other nodes send to
// its stores.
type Service struct {
	*site.Node
	billing  *billing.Service
	booking  *booking.Service
	dispatch *dispatch.Service
	record   *record.Service
	sessions *sessions.Service
	stores   *filestore.Service
	client   *http.Client
	queue    *engine.Queue
	memory   engine.State[map[identity.UUID]*round]
}

// round is one try to send what is left of a session's results.
type round struct{ stop context.CancelFunc }

// New returns a service. Run does its work.
func New(node *site.Node, billing *billing.Service, booking *booking.Service, dispatch *dispatch.Service, record *record.Service, sessions *sessions.Service, stores *filestore.Service) *Service {
	return &Service{
		Node: node, billing: billing, booking: booking, dispatch: dispatch, record: record, sessions: sessions, stores: stores,
		client: client(node.Outbound), queue: engine.NewQueue(),
	}
}

// Reset ends all rounds, before the sessions are read anew.
func (svc *Service) Reset(tx *engine.Tx) {
	rounds := svc.memory.In(tx)
	for _, r := range *rounds {
		r.stop()
	}
	*rounds = map[identity.UUID]*round{}
}

// Changed begins to send a session's results when its attempt has ended or it was read from
// the store, and stops when it was cancelled. It is called for every change of a session.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	before, after := was != nil && was.Delivery != nil, is.Delivery != nil
	switch {
	case after && before && is.Delivery.Next < was.Delivery.Next: // somebody doesn't want to wait
		tx.OnDurable(func() { svc.queue.Add(is.ID) })
	case after && !before:
		tx.OnDurable(func() { svc.Engine.Decide(func(tx *engine.Tx) { svc.due(tx, is.ID, is.Delivery.Next) }) })
	case before && !after:
		if r := (*svc.memory.In(tx))[is.ID]; r != nil {
			r.stop()
			delete(*svc.memory.In(tx), is.ID)
		}
	}
}

// due has a session's results sent from a time on.
func (svc *Service) due(tx *engine.Tx, id identity.UUID, at scheduling.Instant) {
	if at <= tx.Now() {
		svc.queue.Add(id)
		return
	}
	tx.At(at, func(tx *engine.Tx) {
		if s := tx.Session(id); s != nil && s.Delivery != nil && s.Delivery.Next == at {
			svc.queue.Add(id)
		}
	})
}

// Run sends what is due, the results of so many sessions at a time as the site lets it, until
// ctx ends.
func (svc *Service) Run(ctx context.Context) {
	defer svc.client.CloseIdleConnections()
	places := newPlaces(svc.Results.AtOnce)
	var working sync.WaitGroup
	defer working.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-svc.queue.Wake:
		}
		for _, id := range svc.queue.Take() {
			var user accounting.OwnerID
			svc.Engine.Decide(func(tx *engine.Tx) {
				if s := tx.Session(id); s != nil {
					user = s.Owners.User.ID
				}
			})
			working.Go(func() { places.with(ctx, user, func() { svc.try(ctx, id) }) })
		}
	}
}
