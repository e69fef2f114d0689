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
	"starling/node/controller/provenance"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Service sends the results of this node's sessions, and takes those that other nodes send to
// its stores.
type Service struct {
	*site.Node
	billing    *billing.Service
	booking    *booking.Service
	dispatch   *dispatch.Service
	record     *record.Service
	sessions   *sessions.Service
	stores     *filestore.Service
	provenance *provenance.Service
	client     *http.Client
	small      *worker.Worker[key] // with results.smallAtOnce, it looks at all deliveries, and passes on those that aren't small
	large      *worker.Worker[key]
	memory     engine.State[map[identity.UUID]*round]
}

// key is a session with results to send.
type key struct {
	session identity.UUID
	user    accounting.OwnerID
}

func (k key) job() identity.UUID { return k.session }

// round is one try to send what is left of a session's results.
type round struct{ stop context.CancelFunc }

// New returns a service. Run does its work.
func New(node *site.Node, billing *billing.Service, booking *booking.Service, dispatch *dispatch.Service, record *record.Service, sessions *sessions.Service, stores *filestore.Service, provenance *provenance.Service) *Service {
	svc := &Service{
		Node: node, billing: billing, booking: booking, dispatch: dispatch, record: record, sessions: sessions, stores: stores,
		provenance: provenance, client: client(node.Outbound),
	}
	// One user's servers may be slow, and others must not wait for them.
	byUser := func(k key) string { return string(k.user) }
	svc.small = site.NewJobWorker(node, key.job, svc.trySmall, worker.Options[key]{
		Name: "stageout-small", MaxCalls: node.Results.SmallAtOnce, MaxPerGroup: max(1, node.Results.SmallAtOnce/3), Group: byUser,
	})
	svc.large = site.NewJobWorker(node, key.job, svc.try, worker.Options[key]{
		Name: "stageout", MaxCalls: max(1, node.Results.AtOnce), MaxPerGroup: max(1, node.Results.AtOnce/4), Group: byUser,
	})
	return svc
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
	case after && (!before || is.Delivery.Next < was.Delivery.Next): // it is new, or somebody doesn't want to wait
		tx.OnDurable(func() { svc.schedule(is) })
	case before && !after:
		if r := (*svc.memory.In(tx))[is.ID]; r != nil {
			r.stop()
			delete(*svc.memory.In(tx), is.ID)
		}
	}
}

// schedule asks for a session's next round.
func (svc *Service) schedule(s *store.Session) {
	first := svc.large
	if svc.Results.SmallAtOnce > 0 {
		first = svc.small
	}
	first.AddAfter(key{s.ID, s.Owners.User.ID}, s.Delivery.Next.Sub(svc.Now()).Duration())
}

// Run sends what is due until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	defer svc.client.CloseIdleConnections()
	var small sync.WaitGroup
	defer small.Wait()
	small.Go(func() { svc.small.Run(ctx) })
	svc.large.Run(ctx)
}
