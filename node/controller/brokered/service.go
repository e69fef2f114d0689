// Package brokered follows the sessions that brokers of other makes run (store.Remote): it accepts
// them there, copies their phases and output, charges them, and cancels them there.
//
// The store leads the broker. A session is accepted or cancelled here first, and the broker is
// told until it shows the same. So after a crash there is nothing to find out: the node goes on
// comparing the two.
package brokered

import (
	"context"
	"sync"

	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// maxCalls is how many sessions of one broker are looked after at the same time.
const maxCalls = 8

// Service follows remote sessions.
type Service struct {
	*site.Node
	billing   *billing.Service
	brokers   map[identity.NodeName]*foreign.Broker
	worker    *worker.Worker[key]
	followers sync.Map // by session id
}

// key is a session at a broker. Each broker has its own limit, so that a slow one delays no other.
type key struct {
	session identity.UUID
	broker  identity.NodeName
}

func (k key) job() identity.UUID { return k.session }

// New returns a service.
func New(node *site.Node, billing *billing.Service) *Service {
	svc := &Service{Node: node, billing: billing, brokers: map[identity.NodeName]*foreign.Broker{}}
	svc.worker = site.NewJobWorker(node, key.job, svc.follow, worker.Options[key]{
		Name: "brokered", Retry: backoff.Backoff{Min: minPoll, Max: maxPoll},
		MaxPerGroup: maxCalls, Group: func(k key) string { return string(k.broker) },
	})
	for _, b := range node.Brokers {
		svc.brokers[b.Name] = b
	}
	return svc
}

// Changed settles a remote session in the transaction that ends it, whoever does, and wakes its
// follower. was is nil for a session that is new, or read from the store.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if is.Remote == nil {
		return
	}
	ended := was != nil && !store.Terminal(was.Phase) && store.Terminal(is.Phase)
	if b := svc.brokers[is.Remote.Broker]; ended && is.In(store.StageDeclined) && b != nil {
		tx.OnDurable(func() { b.Release(is.Remote.ID) })
	}
	if store.Followed(is) && (was == nil || !store.Accepted(was) || ended) {
		tx.OnDurable(func() { svc.worker.Add(key{is.ID, is.Remote.Broker}) })
	}
	if ended && store.Accepted(is) && !is.Attempt.Ended { // else the record had its end before the store
		svc.settle(tx, is)
	}
}

// Run probes the brokers and follows their sessions, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, b := range svc.brokers {
		running.Go(func() { b.Run(ctx) })
	}
	svc.worker.Run(ctx)
}
