package recall

import (
	"context"

	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service has data brought for the sessions of this node.
type Service struct {
	*site.Node
	booking  *booking.Service
	dispatch *dispatch.Service
	worker   *worker.Worker[identity.UUID]
	claims   site.Claims
}

// New returns a service. Run does its work.
func New(node *site.Node, b *booking.Service, d *dispatch.Service) *Service {
	svc := &Service{Node: node, booking: b, dispatch: d}
	svc.worker = site.NewJobWorker(node, site.ByID, svc.look, worker.Options[identity.UUID]{Name: "recall", MaxCalls: maxCalls})
	return svc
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
	tx.OnDurable(func() { svc.worker.AddAfter(is.ID, at.Sub(svc.Now()).Duration()) })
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

// maxCalls is for how many sessions the services are called at a time.
const maxCalls = 16

// Run asks services, until ctx ends.
func (svc *Service) Run(ctx context.Context) { svc.worker.Run(ctx) }
