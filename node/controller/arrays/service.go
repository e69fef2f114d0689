// Package arrays looks after sessions whose runs are sessions of their own. It asks for the
// runs as the sites can take them, so that each finds its best site and none waits in vain, and counts
// how they end. It also keeps jobs and arrays back until their predecessors have ended.
package arrays

import (
	"context"
	"sync"
	"sync/atomic"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service looks after arrays.
type Service struct {
	*site.Node
	// Placer and FetchUpload must be set before Run.
	Placer      Placer
	FetchUpload func(context.Context, *store.Session, ivoa.SentFile) error

	audit      *audit.Service
	booking    *booking.Service
	dispatch   *dispatch.Service
	offers     *offers.Service
	sessions   *sessions.Service
	memory     engine.State[map[identity.UUID]*state]
	worker     *worker.Worker[identity.UUID]
	watcher    *worker.Worker[struct{}]
	gate       site.Gate
	submitting site.Claims
	// submissions counts the runs that all arrays are submitting.
	submissions atomic.Int64
}

// state is what is remembered of a live array or deferred job beside what is stored.
type state struct {
	indices     ivoa.Indices
	timing      *ivoa.ArrayTiming  // with the files of its runs; nil until one is asked for
	pausedUntil scheduling.Instant // until when no run is asked for, since none was to be had
	lookup      scheduling.Instant // when it next asks other nodes for the runs that it waits for
	awaits      []awaited          // its predecessors, for the watcher
	recounted   bool               // it has read all its runs from the record
	lossCheck   scheduling.Instant // when it next looks for lost runs
	slow        bool               // its last submissions were all accepted, but took long
	turns       turns
	oversized   oversized
	runs        *activeRuns        // nil until Service.active has read them
	nextSweep   scheduling.Instant // when the watcher may look at its remote runs again
}

// label is how messages call a run: by its index, and its file if that is known.
func (t *state) label(name string) string {
	if file := fileOfRun(t.timing, name); file != "" {
		return name + " (" + text.Line(file, maxLabel) + ")"
	}
	return name
}

// maxLabel bounds a file's name in a message, in bytes.
const maxLabel = 200

// New returns a service.
func New(node *site.Node, audit *audit.Service, booking *booking.Service, dispatch *dispatch.Service, offers *offers.Service, sessions *sessions.Service) *Service {
	svc := &Service{Node: node, audit: audit, booking: booking, dispatch: dispatch, offers: offers, sessions: sessions}
	svc.worker = worker.New(svc.reconcile, worker.Options[identity.UUID]{Name: "arrays", Metrics: node.Metrics})
	svc.watcher = worker.New(svc.watch, worker.Options[struct{}]{Name: "awaited", Metrics: node.Metrics, Pause: observeEvery.Duration()})
	return svc
}

// Reset forgets all arrays, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) { *svc.memory.In(tx) = map[identity.UUID]*state{} }

// Run reconciles the arrays that are due, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { svc.FollowRecord(ctx, svc.watcher) })
	svc.worker.Run(ctx)
}
