package offers

import (
	"context"
	"slices"
	"sync"
	"time"

	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/engine"
	"starling/node/store"
)

// What another node has to know of offers is written with the decision that makes it
// so, and told when that is durable, until the node has heard it or it doesn't matter
// any more: what can't be told, expiry frees. So none of it waits for another node,
// and a crash on either side loses nothing.

// notifier has what is to be told, by node.
type notifier struct {
	mu   sync.Mutex
	bags map[identity.NodeName]*mailbox
	wake chan struct{} // holds one token when a mailbox has come
}

// mailbox is what one node is to be told.
type mailbox struct {
	notices []*store.OfferNotice
	busy    bool // somebody is on the way with it
}

// mostWaiting bounds what one node is to be told. What is beyond it is told after a
// restart, if ever: it frees nothing that expiry doesn't.
const mostWaiting = 50_000

func newNotifier() notifier {
	return notifier{bags: map[identity.NodeName]*mailbox{}, wake: make(chan struct{}, 1)}
}

// take adds what is to be told. It is quick: the store calls it.
func (c *notifier) take(notices []*store.OfferNotice) {
	if len(notices) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range notices {
		in := c.bags[t.Node]
		if in == nil {
			in = &mailbox{}
			c.bags[t.Node] = in
		}
		if len(in.notices) < mostWaiting {
			in.notices = append(in.notices, t)
		}
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// restock has what is on the disk, and nothing else.
func (c *notifier) restock(notices []*store.OfferNotice) {
	c.mu.Lock()
	for _, in := range c.bags {
		in.notices = nil
	}
	c.mu.Unlock()
	c.take(notices)
}

// Untold is to how many nodes something is still to be told.
func (svc *Service) Untold() int {
	svc.notifier.mu.Lock()
	defer svc.notifier.mu.Unlock()
	return len(svc.notifier.bags)
}

// idle lists the nodes to which nobody is on the way with what they are to be told,
// and says that now somebody is.
func (c *notifier) idle() (nodes []identity.NodeName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for node, in := range c.bags {
		if !in.busy && len(in.notices) > 0 {
			in.busy = true
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// next is what to tell a node next; nothing ends the way there.
func (c *notifier) next(node identity.NodeName) []*store.OfferNotice {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := c.bags[node]
	if len(in.notices) == 0 {
		delete(c.bags, node)
		return nil
	}
	return slices.Clone(in.notices[:min(len(in.notices), fanout.MostNotices)])
}

// done takes out what has been told.
func (c *notifier) done(node identity.NodeName, told []*store.OfferNotice) {
	c.mu.Lock()
	defer c.mu.Unlock()
	in := c.bags[node]
	in.notices = slices.DeleteFunc(in.notices, func(t *store.OfferNotice) bool { return slices.Contains(told, t) })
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
func (svc *Service) RunNotifier(ctx context.Context) {
	var under sync.WaitGroup
	defer under.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-svc.notifier.wake:
		}
		for _, node := range svc.notifier.idle() {
			under.Go(func() { svc.deliver(ctx, node) })
		}
	}
}

// How long it may take to tell a node something, and how long the pauses are after
// which it is told again.
const (
	tellPatience = 5 * time.Second
	tellAgain    = 100 * time.Millisecond
	TellAgainMax = 15 * time.Second
)

// deliver tells a node what it is to be told, until it has heard it all.
func (svc *Service) deliver(ctx context.Context, node identity.NodeName) {
	retry := backoff.Backoff{Min: tellAgain, Max: TellAgainMax}
	for {
		batch := svc.notifier.next(node)
		if len(batch) == 0 {
			return
		}
		if err := svc.tell(ctx, node, batch); err != nil {
			svc.Log.Debug("a node can't be told what became of offers", "node", node, "notices", len(batch), "again", retry.Peek(), "error", err)
			if !retry.Wait(ctx) {
				return
			}
			continue
		}
		retry.Reset()
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, t := range batch {
				tx.Store(func(disk *store.Tx) error { return disk.DeleteNotice(t) })
			}
		})
		svc.notifier.done(node, batch)
	}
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
