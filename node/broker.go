package node

import (
	"context"
	"fmt"
	"sync"

	"starling/consensus"
	"starling/node/arrays"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/booking"
	"starling/node/bringing"
	"starling/node/delivery"
	"starling/node/dispatch"
	"starling/node/engine"
	"starling/node/explain"
	"starling/node/offers"
	"starling/node/record"
	"starling/node/sessions"
	"starling/node/site"
	"starling/node/staging"
	"starling/node/steps"
	"starling/node/store"
	"starling/node/stores"
	"starling/scheduling"
)

var (
	_ site.Record = (*consensus.Local)(nil)
	_ site.Record = (*consensus.Raft)(nil)
)

// Broker is one node's broker. It is safe for concurrent use.
type Broker struct {
	executorFront
	recordFront
	site     *site.Node
	audit    *audit.Service
	billing  *billing.Service
	booking  *booking.Service
	offers   *offers.Service
	sessions *sessions.Service
	arrays   *arrays.Service
	delivery *delivery.Service
	steps    *steps.Service
	bringing *bringing.Service
	explain  *explain.Service
	*staging.Service
	// Stores are where users' files lie by name.
	Stores *stores.Service

	cancel context.CancelFunc
	done   sync.WaitGroup
	aside  func(func(ctx context.Context)) // does something until Close; not once it is stopping
}

// New returns a broker that has read its state from the store, and starts it.
// Close stops it.
func New(ctx context.Context, options Options) (*Broker, error) {
	if err := options.Name.Validate(); err != nil {
		return nil, err
	}
	var highWater, uncompared scheduling.Instant
	if err := options.Store.View(func(disk *store.Tx) (err error) {
		highWater = disk.HighWater()
		uncompared, err = disk.Uncompared()
		return err
	}); err != nil {
		return nil, fmt.Errorf("read the session store: %w", err)
	}
	// A second of room: components are minted after the session that has them.
	b, err := assemble(site.New(options, highWater.Add(scheduling.Second)))
	if err != nil {
		return nil, err
	}
	before := recovery{b}
	b.site.Engine.Decide(func(tx *engine.Tx) {
		if err = before.reload(tx); err != nil {
			return
		}
		b.booking.NoteOutage(tx)
		tx.Store(func(disk *store.Tx) error { return disk.PutUncompared(uncompared) })
	})
	if err != nil {
		return nil, err
	}
	if err := before.endRecorded(ctx); err != nil {
		return nil, fmt.Errorf("compare the session store with the record: %w", err)
	}
	b.start(ctx, uncompared)
	return b, nil
}

// assemble puts the parts of a broker together: each knows those below it.
func assemble(node *site.Node) (*Broker, error) {
	b := &Broker{site: node, audit: audit.New(node), billing: billing.New(node)}
	b.record = record.New(node, b.audit, b.billing)
	b.booking = booking.New(node, b.billing)
	var err error
	if b.Stores, err = stores.New(node); err != nil {
		return nil, err
	}
	if b.dispatch, err = dispatch.New(node, b.audit, b.billing, b.record, b.booking, b.Stores); err != nil {
		return nil, err
	}
	b.Service = staging.New(node, b.record, b.dispatch, b.Stores)
	b.offers = offers.New(node, b.audit, b.billing, b.booking, b.dispatch, b.Stores)
	b.sessions = sessions.New(node, b.audit, b.billing, b.booking, b.dispatch, b.offers)
	b.arrays = arrays.New(node, b.audit, b.booking, b.offers, b.sessions)
	b.delivery = delivery.New(node, b.billing, b.booking, b.dispatch, b.record, b.sessions, b.Stores)
	b.steps = steps.New(node, b.sessions)
	b.bringing = bringing.New(node, b.booking)
	b.explain = explain.New(node, b.booking, b.record, b.offers, b.sessions)
	node.Engine.OnChange(b.changed)
	if node.Metrics != nil {
		b.registerGauges(node.Metrics)
	}
	return b, nil
}

// start begins what a broker does by itself.
func (b *Broker) start(ctx context.Context, uncompared scheduling.Instant) {
	ctx, b.cancel = context.WithCancel(ctx)
	b.aside = func(do func(context.Context)) { b.done.Go(func() { do(ctx) }) }
	b.aside(b.site.Engine.Run)
	b.aside(recovery{b}.runMender)
	b.aside(sweeper{b}.run)
	b.aside(b.booking.Series.RunPayer)
	b.aside(b.audit.Run)
	b.aside(b.sessions.Run)
	b.aside(b.arrays.Run)
	b.aside(b.delivery.Run)
	b.aside(b.steps.Run)
	b.aside(b.bringing.Run)
	b.aside(b.Service.Run)
	b.aside(func(ctx context.Context) { recovery{b}.runComparison(ctx, uncompared) })
	if b.site.Network != nil {
		b.aside(b.offers.RunNotifier)
	}
}

// Close stops making decisions and waits for what is under way. Held polls end
// at once. It closes neither the store nor the record.
func (b *Broker) Close() {
	b.site.Engine.Decide(func(tx *engine.Tx) {
		b.booking.Stop(tx)
		b.dispatch.LetReportsGo(tx)
	})
	b.cancel()
	b.site.Hub.Close()
	b.done.Wait()
}

// changed keeps what follows from the sessions as they change.
func (b *Broker) changed(tx *engine.Tx, was, is *store.Session) {
	b.booking.Changed(tx, was, is)
	b.arrays.Changed(tx, was, is)
	b.delivery.Changed(tx, was, is)
	b.steps.Changed(tx, was, is)
	b.bringing.Changed(tx, was, is)
	switch {
	case was == nil:
		b.site.Counts.Moved("", is.Phase)
	case was.Phase != is.Phase:
		b.site.Counts.Moved(was.Phase, is.Phase)
	}
	if newest(is) > newest(was) {
		tx.OnDurable(func() { b.site.Hub.Publish(is) })
	}
}

// newest is the number of a session's last step.
func newest(s *store.Session) uint64 {
	if s == nil || len(s.Trail) == 0 {
		return 0
	}
	return s.Trail[len(s.Trail)-1].Seq
}
