package recall

import (
	"context"
	"sync"

	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Service has data brought for the sessions of this node.
type Service struct {
	*site.Node
	booking  *booking.Service
	dispatch *dispatch.Service
	queue    *engine.Queue
	claims   site.Claims
}

// New returns a service. Run does its work.
func New(node *site.Node, b *booking.Service, d *dispatch.Service) *Service {
	return &Service{Node: node, booking: b, dispatch: d, queue: engine.NewQueue()}
}

// Changed begins to have a session's data brought when it is accepted, or read from the store, and
// releases them at its end. It is called for every change of a session.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if len(is.Bringing) == 0 {
		return
	}
	ended := store.Terminal(is.Phase)
	if was != nil && len(was.Bringing) > 0 && store.Terminal(was.Phase) == ended {
		return
	}
	at := next(is)
	if ended {
		at = tx.Now()
	}
	tx.OnDurable(func() { svc.Engine.Decide(func(tx *engine.Tx) { svc.due(tx, is.ID, at) }) })
}

// next is when something is to be done for a session next.
func next(s *store.Session) (at scheduling.Instant) {
	sooner := func(due scheduling.Instant) {
		if due > 0 && (at == 0 || due < at) {
			at = due
		}
	}
	for _, b := range s.Bringing {
		if sooner(b.Renew); !b.Here {
			sooner(b.Next)
		}
	}
	return at
}

// due looks after a session from a time on.
func (svc *Service) due(tx *engine.Tx, id identity.UUID, at scheduling.Instant) {
	if at <= tx.Now() {
		svc.queue.Add(id)
		return
	}
	tx.At(at, func(tx *engine.Tx) {
		if tx.Session(id) != nil {
			svc.queue.Add(id)
		}
	})
}

// atOnce is of how many sessions the services are asked at a time.
const atOnce = 16

// Run asks services, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	places := make(chan struct{}, atOnce)
	var working sync.WaitGroup
	defer working.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-svc.queue.Wake:
		}
		for _, id := range svc.queue.Take() {
			working.Go(func() {
				select {
				case places <- struct{}{}:
				case <-ctx.Done():
					return
				}
				defer func() { <-places }()
				svc.look(ctx, id)
			})
		}
	}
}
