// Package arrays submits the runs of arrays as the sites can take them, so that each finds its best site and none
// waits in vain, and counts how they end.
package arrays

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service looks after arrays.
type Service struct {
	*site.Node
	// FetchUpload must be set before Run.
	FetchUpload func(context.Context, *store.Session, ivoa.SentFile) error

	admission  *admission.Service
	booking    *booking.Service
	outcomes   *outcomes.Service
	sessions   *sessions.Service
	memory     engine.State[map[identity.UUID]*state]
	worker     *worker.Worker[identity.UUID]
	watcher    *worker.Worker[struct{}]
	orphans    *worker.Worker[identity.UUID]
	gate       *site.Gate
	submitting site.Claims
	// submissions counts the runs that all arrays are submitting.
	submissions atomic.Int64
}

// state is what is remembered of a live array beside what is stored.
type state struct {
	indices     ivoa.Indices
	timing      *ivoa.ArrayTiming  // with the files of its runs; nil until one is asked for
	hasOwnData  bool               // its runs differ in their data; known with timing
	pausedUntil scheduling.Instant // until when no run is asked for, since none was to be had
	nextExtra   scheduling.Instant // when it may try an extra run again
	lastEnd     scheduling.Instant // when one of its runs last ended
	recounted   bool               // it has read all its runs from the record
	lossCheck   scheduling.Instant // when it next looks for lost runs
	slow        bool               // its last submissions were all accepted, but took long
	turns       turns
	putOff      putOff
	tried       store.Ranges                             // the runs that it has begun to submit since the node started
	closedSince map[identity.NodeName]scheduling.Instant // when it saw that sites take no work
	runs        *activeRuns                              // nil until Service.active has read them
	nextSweep   scheduling.Instant                       // when the watcher may look at its remote runs again
}

// label is how messages call a run: by its index, and its file if that is known.
func (t *state) label(name string) string {
	if file := admission.FileOfRun(t.timing, name); file != "" && file != name {
		return name + " (" + text.Line(file, maxLabel) + ")"
	}
	return name
}

// maxLabel bounds a file's name in a message, in bytes.
const maxLabel = 200

// New returns a service.
func New(
	node *site.Node, booking *booking.Service, sessions *sessions.Service, admission *admission.Service, outcomes *outcomes.Service, gate *site.Gate,
) *Service {
	svc := &Service{Node: node, booking: booking, sessions: sessions, admission: admission, outcomes: outcomes, gate: gate}
	svc.worker = site.NewJobWorker(node, site.ByID, svc.reconcile, worker.Options[identity.UUID]{Name: "arrays"})
	svc.watcher = site.NewWorker(node, svc.watch, worker.Options[struct{}]{Name: "awaited", Pause: time.Second})
	svc.orphans = site.NewWorker(node, svc.cancelOrphans, worker.Options[identity.UUID]{Name: "orphans"})
	node.CancelOrphans = svc.orphans.Add
	return svc
}

// Reset forgets all arrays, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) { *svc.memory.In(tx) = map[identity.UUID]*state{} }

// Wake has all arrays looked at again.
func (svc *Service) Wake(tx *engine.Tx) {
	for id := range *svc.memory.In(tx) {
		svc.worker.Add(id)
	}
}

// Run reconciles the arrays that are due, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { svc.FollowRecord(ctx, svc.watcher) })
	watching.Go(func() { svc.orphans.Run(ctx) })
	svc.worker.Run(ctx)
}
