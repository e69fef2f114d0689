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

	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/site"
	"starling/node/store"
)

// maxCalls is how many sessions of one broker are looked after at the same time.
const maxCalls = 8

// Service follows remote sessions.
type Service struct {
	*site.Node
	billing *billing.Service
	brokers map[identity.NodeName]*broker
	queue   *engine.Queue
}

// broker is a configured broker, with a semaphore of its own so that a slow one delays no other.
type broker struct {
	*foreign.Broker
	calls chan struct{}
}

// New returns a service.
func New(node *site.Node, billing *billing.Service) *Service {
	svc := &Service{Node: node, billing: billing, brokers: map[identity.NodeName]*broker{}, queue: engine.NewQueue()}
	for _, b := range node.Brokers {
		svc.brokers[b.Name] = &broker{Broker: b, calls: make(chan struct{}, maxCalls)}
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
		tx.OnDurable(func() { svc.queue.Add(is.ID) })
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
	var followers sync.Map // the channels that wake them, by session
	for {
		select {
		case <-ctx.Done():
			return
		case <-svc.queue.Wake:
		}
		for _, id := range svc.queue.Take() {
			wake := make(chan struct{}, 1)
			if known, found := followers.LoadOrStore(id, wake); found {
				select {
				case known.(chan struct{}) <- struct{}{}:
				default:
				}
				continue
			}
			running.Go(func() {
				defer followers.Delete(id)
				(&follower{Service: svc, id: id, heard: svc.Now()}).run(ctx, wake)
			})
		}
	}
}
