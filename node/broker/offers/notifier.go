package offers

import (
	"context"
	"slices"
	"sync"
	"time"

	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/worker"
)

// What another node has to know of offers is written with the decision that makes it
// so, and told when that is durable, until the node has heard it or it doesn't matter
// any more: what can't be told, expiry frees. So none of it waits for another node,
// and a crash on either side loses nothing.

// notifier has what is to be told, by node.
type notifier struct {
	mu      sync.Mutex
	pending map[identity.NodeName][]*store.OfferNotice
	worker  *worker.Worker[identity.NodeName]
}

// maxPending bounds what one node is to be told. What is beyond it is told after a
// restart, if ever: it frees nothing that expiry doesn't.
const maxPending = 50_000

// take adds what is to be told. It is quick: the store calls it.
func (c *notifier) take(notices []*store.OfferNotice) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range notices {
		if len(c.pending[t.Node]) < maxPending {
			c.pending[t.Node] = append(c.pending[t.Node], t)
		}
		c.worker.Add(t.Node)
	}
}

// restock has what is on the disk, and nothing else.
func (c *notifier) restock(notices []*store.OfferNotice) {
	c.mu.Lock()
	clear(c.pending)
	c.mu.Unlock()
	c.take(notices)
}

// Untold is to how many nodes something is still to be told.
func (svc *Service) Untold() int {
	svc.notifier.mu.Lock()
	defer svc.notifier.mu.Unlock()
	return len(svc.notifier.pending)
}

// next returns a node's next batch.
func (c *notifier) next(node identity.NodeName) []*store.OfferNotice {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.pending[node][:min(len(c.pending[node]), fanout.MostNotices)])
}

// done removes a batch that has arrived, and asks for a call if more is pending.
func (c *notifier) done(node identity.NodeName, told []*store.OfferNotice) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending[node] = slices.DeleteFunc(c.pending[node], func(t *store.OfferNotice) bool { return slices.Contains(told, t) })
	if len(c.pending[node]) == 0 {
		delete(c.pending, node)
	} else {
		c.worker.Add(node)
	}
}

// Notify has other nodes told of offers, once that is durable.
func (svc *Service) Notify(tx *engine.Tx, notices ...*store.OfferNotice) {
	for _, t := range notices {
		tx.Store(func(disk *store.Tx) error { return disk.PutNotice(t) })
	}
	if len(notices) > 0 {
		tx.OnDurable(func() { svc.notifier.take(notices) })
	}
}

// RunNotifier tells each node what it is to be told, until ctx ends.
func (svc *Service) RunNotifier(ctx context.Context) { svc.notifier.worker.Run(ctx) }

// How long it may take to tell a node something, and how long the pauses are after
// which it is told again.
const (
	tellPatience = 5 * time.Second
	tellAgain    = 100 * time.Millisecond
	TellAgainMax = 15 * time.Second
)

// deliver sends a node its next batch of notices.
func (svc *Service) deliver(ctx context.Context, node identity.NodeName) error {
	batch := svc.notifier.next(node)
	if err := svc.tell(ctx, node, batch); err != nil {
		svc.Log.Debug("a node can't be told what became of offers", "node", node, "notices", len(batch), "error", err)
		return err
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, t := range batch {
			tx.Store(func(disk *store.Tx) error { return disk.DeleteNotice(t) })
		}
	})
	svc.notifier.done(node, batch)
	return nil
}

// tell tells a node what still matters.
func (svc *Service) tell(ctx context.Context, node identity.NodeName, batch []*store.OfferNotice) error {
	var notices []fanout.OfferNotice
	var spans []tracing.Span
	for now := svc.Now(); len(batch) > 0; batch = batch[1:] {
		if t := batch[0]; now < t.Until {
			notices = append(notices, fanout.OfferNotice{Set: t.Set, Accepted: t.Accepted, Keep: t.Keep, Trace: t.Trace})
			_, span := svc.Tracer.Resume(ctx, t.Trace, t.Span, "tell")
			span.Tell(tracing.Peer, string(node))
			spans = append(spans, span)
		}
	}
	if len(notices) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, tellPatience)
	defer cancel()
	if err := svc.Network.Tell(ctx, node, notices); err != nil {
		return err // and that it was tried, however often, is in no trace
	}
	for _, span := range spans {
		span.End()
	}
	return nil
}
