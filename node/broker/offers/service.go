// Package offers answers requests: it looks for room on the node's timelines, prices what it
// finds, asks other nodes what they offer, and ranks all of it.
package offers

import (
	"sync"

	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/shortlist"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/filestore"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Service makes offers.
type Service struct {
	*site.Node
	audit    *audit.Service
	billing  *billing.Service
	booking  *booking.Service
	dispatch *dispatch.Service
	stores   *filestore.Service
	notifier notifier

	placing     sync.Mutex             // guards what follows
	unconfirmed *shortlist.Unconfirmed // of what others have, by this node's doing
}

// New returns a service.
func New(node *site.Node, audit *audit.Service, billing *billing.Service, booking *booking.Service, dispatch *dispatch.Service, stores *filestore.Service) *Service {
	svc := &Service{
		Node: node, audit: audit, billing: billing, booking: booking, dispatch: dispatch, stores: stores,
		unconfirmed: shortlist.NewUnconfirmed(),
	}
	svc.notifier.pending = map[identity.NodeName][]*store.OfferNotice{}
	svc.notifier.worker = site.NewWorker(node, svc.deliver, worker.Options[identity.NodeName]{
		Name: "offer-notices", Retry: backoff.Backoff{Min: tellAgain, Max: TellAgainMax},
	})
	return svc
}

// RestoreNotices has other nodes told what the store says that they are to be told.
func (svc *Service) RestoreNotices(notices []*store.OfferNotice) { svc.notifier.restock(notices) }
