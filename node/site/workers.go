package site

import (
	"context"
	"fmt"
	"testing"

	"starling/federation/identity"
	"starling/node/strikes"
	"starling/node/worker"
)

// NewWorker returns a worker that reports its panics to the node. One with a name has metrics.
func NewWorker[K comparable](n *Node, do func(context.Context, K) error, o worker.Options[K]) *worker.Worker[K] {
	if o.Name != "" {
		o.Metrics = n.Metrics
	}
	o.OnPanic = func(p *worker.Panic) { n.reportPanic(p, "worker", o.Name) }
	return worker.New(do, o)
}

// NewJobWorker is NewWorker for keys that each belong to a job. Its calls are like those of ForJob, but one that a
// quarantine has skipped is made when that ends.
func NewJobWorker[K comparable](n *Node, jobOf func(K) identity.UUID, do func(context.Context, K) error, o worker.Options[K]) (w *worker.Worker[K]) {
	w = NewWorker(n, func(ctx context.Context, key K) error {
		if n.quarantined.postpone(jobOf(key), w, func() { w.Add(key) }) {
			return nil
		}
		return n.contain(ctx, strikes.Suspect{Job: jobOf(key)}, func(ctx context.Context) error { return do(ctx, key) })
	}, o)
	return w
}

// ByID is the jobOf of a worker whose keys are the ids of jobs.
func ByID(id identity.UUID) identity.UUID { return id }

// RelayEvents starts a goroutine that passes events on to a reader. A panic ends only that goroutine.
func (n *Node) RelayEvents(do func()) {
	n.Hub.Readers.Go(func() {
		if p := worker.Catch(do); p != nil {
			n.reportPanic(p, "worker", "events")
		}
	})
}

func (n *Node) reportPanic(p *worker.Panic, attributes ...any) {
	n.Counts.panics.Inc()
	n.Log.Error("background work has panicked; please report this bug", append(attributes, "reason", fmt.Sprint(p.Value), "stack", string(p.Stack))...)
	switch {
	case n.Faults != nil:
		n.Faults.Recovered(p)
	case testing.Testing(): // no test may pass over it
		panic(p)
	}
}
