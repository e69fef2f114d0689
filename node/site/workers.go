package site

import (
	"context"
	"fmt"
	"testing"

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
	if testing.Testing() { // no test may pass over it
		panic(p)
	}
}
