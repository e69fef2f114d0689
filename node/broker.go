package node

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"starling/consensus"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/explain"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/arrays"
	"starling/node/controller/brokered"
	"starling/node/controller/dependencies"
	"starling/node/controller/mobility"
	"starling/node/controller/notify"
	"starling/node/controller/outcomes"
	"starling/node/controller/provenance"
	"starling/node/controller/recall"
	"starling/node/controller/renewal"
	"starling/node/controller/retention"
	"starling/node/controller/stageout"
	"starling/node/controller/staging"
	"starling/node/controller/steps"
	"starling/node/engine"
	"starling/node/filestore"
	"starling/node/localnames"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

var (
	_ site.Record = (*consensus.Local)(nil)
	_ site.Record = (*consensus.Raft)(nil)
)

// Broker is one node's broker. It is safe for concurrent use. The exported services are those that
// the API and other nodes call; each checks what its caller may see and change.
type Broker struct {
	Offers   *offers.Service
	Sessions *sessions.Service
	Explain  *explain.Service
	Dispatch *dispatch.Service
	Staging  *staging.Service
	StageOut *stageout.Service
	Stores   *filestore.Service
	Record   *record.Service
	Billing  *billing.Service
	Audit    *audit.Service

	Retention  *retention.Service
	Provenance *provenance.Service
	Names      *localnames.Service

	site         *site.Node
	booking      *booking.Service
	admission    *admission.Service
	arrays       *arrays.Service
	dependencies *dependencies.Service
	mobility     *mobility.Service
	steps        *steps.Service
	recall       *recall.Service
	renewal      *renewal.Service
	brokered     *brokered.Service
	notify       *notify.Service

	withoutNeeds []identity.UUID // the jobs that the last reload has found for recordNeeds

	cancel context.CancelFunc
	done   sync.WaitGroup
	aside  func(func(ctx context.Context)) // does something until Close; not once it is stopping
}

// New returns a broker that has read its state from the store, and starts it.
// Close stops it.
func New(ctx context.Context, options site.Options) (*Broker, error) {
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
	if err := b.containStruck(ctx); err != nil {
		return nil, fmt.Errorf("read the session store: %w", err)
	}
	b.site.Engine.Decide(func(tx *engine.Tx) {
		if err = b.reload(tx); err != nil {
			return
		}
		if err = b.mobility.DropMoved(ctx, tx); err != nil {
			return
		}
		b.booking.NoteOutage(tx)
		tx.Store(func(disk *store.Tx) error { return disk.PutUncompared(uncompared) })
	})
	if err != nil {
		return nil, err
	}
	if err = b.endRecorded(ctx); err == nil {
		err = errors.Join(b.mobility.Compare(ctx), b.mobility.NoteMissing(ctx))
	}
	if err != nil {
		return nil, fmt.Errorf("compare the session store with the record: %w", err)
	}
	if err := b.Names.Start(ctx, highWater == 0); err != nil {
		return nil, fmt.Errorf("migrate the users of auth.ownKey: %w", err)
	}
	if err := b.recordNeeds(ctx, b.withoutNeeds); err != nil {
		return nil, fmt.Errorf("record what the jobs of an earlier release need: %w", err)
	}
	b.booking.Space.Measure()
	b.site.Engine.Decide(b.excuseSilence)
	b.start(ctx, uncompared)
	return b, nil
}

// assemble puts the parts of a broker together: each knows those below it.
func assemble(node *site.Node) (*Broker, error) {
	b := &Broker{site: node, Audit: audit.New(node), Billing: billing.New(node)}
	b.Record = record.New(node, b.Audit, b.Billing)
	b.booking = booking.New(node, b.Billing)
	var err error
	if b.Stores, err = filestore.New(node, b.Audit); err != nil {
		return nil, err
	}
	b.Names = localnames.New(node, b.Audit, b.Billing, b.booking, b.Stores)
	b.Retention = retention.New(node, b.Audit, b.Billing, b.Stores, b.booking.Space)
	if b.Dispatch, err = dispatch.New(node, b.Audit, b.Billing, b.Record, b.booking, b.Stores); err != nil {
		return nil, err
	}
	b.Staging = staging.New(node, b.Record, b.Dispatch, b.Stores)
	b.Offers = offers.New(node, b.Audit, b.Billing, b.booking, b.Dispatch, b.Stores)
	b.Sessions = sessions.New(node, b.Audit, b.Billing, b.booking, b.Dispatch, b.Offers)
	b.Stores.Results = func(reader identity.Caller, id identity.UUID) (filestore.Results, error) {
		return b.Sessions.FinalResults(reader, id)
	}
	b.Stores.Runs, b.Stores.ResultsOf = b.Sessions.CompletedRuns, b.booking.ResultsOf
	b.Stores.UsersOfStore = b.booking.Space.UsersOfStore
	b.Stores.RunsNeed = b.Sessions.RunsNeed
	b.admission = admission.New(node, b.Audit, b.Billing, b.Dispatch, b.Offers, b.Sessions)
	ends, gate := outcomes.New(node, b.Sessions), new(site.Gate)
	b.arrays = arrays.New(node, b.booking, b.Sessions, b.admission, ends, gate)
	b.dependencies = dependencies.New(node, b.Sessions, b.admission, ends, gate)
	b.Provenance = provenance.New(node, b.Sessions)
	b.StageOut = stageout.New(node, b.Billing, b.booking, b.Dispatch, b.Record, b.Sessions, b.Stores, b.Provenance)
	b.steps = steps.New(node, b.Offers, b.Sessions, b.admission)
	b.recall = recall.New(node, b.booking, b.Dispatch)
	b.renewal = renewal.New(node, b.Dispatch, b.recall)
	b.brokered = brokered.New(node, b.Billing)
	b.notify = notify.New(node)
	b.Stores.Notify, b.Record.Notify = b.notify.Send, b.notify.Send
	b.Explain = explain.New(node, b.booking, b.Record, b.Offers, b.Sessions)
	b.mobility = mobility.New(node, b.booking, b.Dispatch, b.Offers, b.Sessions, b.admission)
	b.dependencies.Placer, b.Sessions.Submitter, b.Sessions.Quote = b.mobility.PlaceDeferred, b.arrays, b.admission.Quote
	b.arrays.FetchUpload = b.Staging.FetchUpload
	node.Engine.OnChange(b.changed)
	node.Engine.OnRewrite(b.logChange)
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
	b.aside(b.runMender)
	b.aside(b.runSweeper)
	b.aside(b.booking.RunReconsiderer)
	b.aside(b.booking.RunUsage)
	b.aside(b.booking.Space.RunMeter)
	b.aside(b.booking.Space.RunCounter)
	b.aside(b.Stores.Run)
	b.aside(b.Audit.Run)
	b.aside(b.Retention.Run)
	b.aside(b.Sessions.Run)
	b.aside(b.arrays.Run)
	b.aside(b.dependencies.Run)
	b.aside(b.StageOut.Run)
	b.aside(b.Provenance.Run)
	b.aside(b.steps.Run)
	b.aside(b.recall.Run)
	b.aside(b.renewal.Run)
	b.aside(b.brokered.Run)
	b.aside(b.mobility.Run)
	b.aside(b.notify.Run)
	b.aside(b.Staging.RunCopier)
	b.aside(b.once("forgotten", b.Sessions.FindForgotten))
	b.aside(b.Staging.Run)
	b.aside(b.Staging.RemoveCheckpoints)
	b.aside(b.once("comparison", func(ctx context.Context) { b.runComparison(ctx, uncompared) }))
	if b.site.Shared.Directory != "" {
		b.aside(b.watchShared)
	}
	if b.site.Network != nil {
		b.aside(b.Offers.RunNotifier)
		b.aside(b.Stores.AwaitFinalise)
	}
}

// once returns a loop that does a task of the node's start, and tries again if that panics.
func (b *Broker) once(name string, task func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		ctx, done := context.WithCancel(ctx)
		defer done()
		w := site.NewWorker(b.site, func(ctx context.Context, _ struct{}) error {
			task(ctx)
			done()
			return nil
		}, worker.Options[struct{}]{Name: name})
		w.Add(struct{}{})
		w.Run(ctx)
	}
}

// Close stops making decisions and waits for what is under way. Held polls end
// at once. It closes neither the store nor the record.
func (b *Broker) Close() {
	b.site.Engine.Decide(func(tx *engine.Tx) {
		b.booking.Stop(tx)
		b.Dispatch.LetReportsGo(tx)
	})
	b.cancel()
	b.site.Hub.Close()
	b.done.Wait()
}

// RequestKeeper returns the other node that has a copy of a session's request, or "".
func (b *Broker) RequestKeeper(ctx context.Context, id identity.UUID) identity.NodeName {
	return b.site.RequestKeeper(ctx, id)
}

// Locate says which node answers for a session, or for anything else that has a UUID.
func (b *Broker) Locate(ctx context.Context, id identity.UUID) site.Location {
	return b.site.Locate(ctx, id)
}

// changed keeps what follows from the sessions as they change.
func (b *Broker) changed(tx *engine.Tx, was, is *store.Session) {
	b.logJob(tx, was, is) // first, since the others may change the job again
	if b.site.Faults != nil {
		b.site.Faults.InTransaction(was, is)
	}
	b.site.TrackQuarantine(was, is)
	b.booking.Changed(tx, was, is)
	b.arrays.Changed(tx, was, is)
	b.dependencies.Changed(tx, was, is)
	b.StageOut.Changed(tx, was, is)
	b.Provenance.Changed(tx, was, is)
	b.steps.Changed(tx, was, is)
	b.recall.Changed(tx, was, is)
	b.renewal.Changed(tx, was, is)
	b.mobility.Changed(tx, was, is)
	b.brokered.Changed(tx, was, is)
	b.notify.Changed(tx, was, is)
	switch {
	case was == nil:
		b.site.Counts.Moved("", is.Phase)
	case was.Phase != is.Phase:
		b.site.Counts.Moved(was.Phase, is.Phase)
	}
	// Publishing a restored queue would keep all of it in memory until the transaction is durable.
	if restored := was == nil && store.Dormant(is); is.Custody.Gone {
		tx.OnDurable(func() { b.site.Hub.Disconnect(is.ID) })
	} else if !restored && newest(is) > newest(was) {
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
