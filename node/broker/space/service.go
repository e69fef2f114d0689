// Package space counts the room that results take at a site: by disk and by user, what is kept and what is promised to
// attempts in progress. It also knows which jobs at any site need which results, files and sessions, and keeps those
// results from expiring.
//
// It stores nothing: the references are part of the sessions. What is kept is found on the disks, so the counts are
// right after a restart, a restore or a rollback, and whoever removes the files.
package space

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/worker"
	"starling/scheduling"
)

// Service counts.
type Service struct {
	*site.Node
	memory  engine.State[state]
	meter   *worker.Worker[struct{}]
	counter *worker.Worker[struct{}]
	counted chan struct{} // closed when the disks have been listed once, and what jobs need has been renewed
	// incomplete says that the last count didn't reach the shared directory.
	incomplete atomic.Bool
	// OnMeasured is called when there may be more room, and reports whether jobs still wait for some. It is set before
	// the first transaction.
	OnMeasured func(*engine.Tx) (waiting bool)

	// freeAtStart is for the promises to running jobs, which a restart makes before the first Measure.
	freeAtStart map[site.Disk]int64

	known     known
	runPlaces sync.Map // of []store.RunPlace, by array
	// earlierOf has store.Array.Earlier of the jobs whose results are needed. It belongs to the counter.
	earlierOf map[identity.UUID][]identity.UUID
}

type state struct {
	disks  map[site.Disk]*disk
	claims map[identity.UUID]*claim // by session
	kept   map[key]*Kept
	byJob  map[identity.UUID][]*Kept // by session, and by the array or workflow that it is part of
	pass   int                       // counts the listings of the disks
	listed scheduling.Instant        // when the last one began that found and read everything

	local references // of the active jobs of this node
}

const (
	// countEvery is how often the disks are listed, and measured.
	countEvery = time.Minute
	// recountAfter is the pause while the shared directory is out of reach.
	recountAfter = 5 * time.Second
	// measureEvery is how often they are measured while jobs wait for room.
	measureEvery = 5 * time.Second
)

// New returns a service that has counted nothing yet.
func New(node *site.Node) *Service {
	svc := &Service{Node: node, counted: make(chan struct{}), earlierOf: map[identity.UUID][]identity.UUID{}}
	svc.freeAtStart = node.FreeForResults()
	svc.known = known{
		recorded: newReferences(node.Name), seen: map[identity.UUID]int{},
		reruns: map[identity.UUID]map[identity.UUID]bool{},
	}
	svc.meter = site.NewWorker(node, svc.measureLater, worker.Options[struct{}]{Name: "free-space", Pause: time.Second})
	svc.counter = site.NewWorker(node, svc.count, worker.Options[struct{}]{Name: "results-count"})
	return svc
}

func (svc *Service) state(tx *engine.Tx) *state { return svc.memory.In(tx) }

// Reset forgets what follows from the live sessions, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) {
	st := svc.state(tx)
	if st.kept == nil {
		st.disks, st.kept, st.byJob = map[site.Disk]*disk{}, map[key]*Kept{}, map[identity.UUID][]*Kept{}
	}
	for id := range st.claims {
		svc.Release(tx, id)
	}
	st.claims, st.local = map[identity.UUID]*claim{}, newReferences(svc.Name)
}

// RunMeter measures the free space until the context ends.
func (svc *Service) RunMeter(ctx context.Context) { svc.meter.Run(ctx) }

// RunCounter follows what is on the disks until the context ends.
func (svc *Service) RunCounter(ctx context.Context) {
	svc.counter.Add(struct{}{})
	svc.counter.Run(ctx)
}

// MeasureSoon has the free space measured in the background.
func (svc *Service) MeasureSoon() { svc.meter.Add(struct{}{}) }

func (svc *Service) measureLater(context.Context, struct{}) error {
	if waiting := svc.Measure(); waiting {
		svc.meter.AddAfter(struct{}{}, measureEvery)
	}
	return nil
}

// Measure reads the free space of all disks, and reports whether jobs wait for room, or new ones would.
func (svc *Service) Measure() (waiting bool) {
	free := svc.FreeForResults()
	svc.Engine.Decide(func(tx *engine.Tx) {
		for name, bytes := range free {
			if d := svc.disk(tx, name); name == site.Sent {
				d.left = bytes + svc.beingSent(tx)
			} else {
				d.measured(bytes)
			}
		}
		waiting = svc.OnMeasured(tx) || slices.ContainsFunc(slices.Collect(maps.Values(free)), func(bytes int64) bool { return bytes <= 0 })
	})
	return waiting
}

func (svc *Service) count(ctx context.Context, _ struct{}) error {
	defer svc.counter.AddAfter(struct{}{}, min(countEvery, svc.shortestRetention()/4))
	svc.runPlaces.Clear()
	err := svc.recount(ctx)
	unreachable := problem.Is(err, problem.CodeUnavailable)
	if unreachable {
		svc.counter.AddAfter(struct{}{}, recountAfter)
	}
	logged := svc.incomplete.Swap(unreachable) && unreachable
	if err != nil && ctx.Err() == nil && !logged {
		svc.Log.Log(ctx, LevelOf(err), "the results on the disks can't be counted", "error", err)
	}
	svc.MeasureSoon()
	if err := svc.keepNeeded(ctx); err != nil && ctx.Err() == nil && !logged {
		svc.Log.Log(ctx, LevelOf(err), "results that jobs need may expire", "error", err)
	}
	select {
	case <-svc.counted:
	default:
		close(svc.counted)
	}
	return nil
}

// LevelOf is the log level for a chore that has failed on a disk. The shared directory is out of reach at every start at
// which the executor comes second. The chore is repeated, and /readyz reports an outage that lasts.
func LevelOf(err error) slog.Level {
	if problem.Is(err, problem.CodeUnavailable) {
		return slog.LevelWarn
	}
	return slog.LevelError
}

// shortestRetention is how soon results may expire, as far as this node knows. No configuration has less than a minute.
func (svc *Service) shortestRetention() time.Duration {
	return max(min(svc.UploadRetention, svc.RunRetention), time.Minute)
}
