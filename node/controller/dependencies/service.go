// Package dependencies keeps jobs and arrays back until their predecessors have ended, and then places the jobs.
// Package arrays goes on with the arrays.
package dependencies

import (
	"context"
	"sync"
	"time"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/sessions"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Service starts jobs when their predecessors have ended.
type Service struct {
	*site.Node
	// Placer must be set before Run.
	Placer Placer

	sessions  *sessions.Service
	admission *admission.Service
	outcomes  *outcomes.Service
	memory    engine.State[map[identity.UUID]*state]
	lines     engine.State[map[accounting.OwnerID]*line]
	worker    *worker.Worker[identity.UUID]
	watcher   *worker.Worker[struct{}]
	gate      *site.Gate
}

// state is what is remembered of a waiting job beside what is stored.
type state struct {
	awaits      []outcomes.Awaited // its predecessors, for the watcher
	pausedUntil scheduling.Instant // when it is next offered to the sites, which have refused it
	lookup      scheduling.Instant // when it next asks other nodes for the runs that it waits for
	lossCheck   scheduling.Instant // when it next looks for lost predecessors
}

// New returns a service. It shares the gate with that of arrays, so that an array with predecessors waits there once.
func New(node *site.Node, sessions *sessions.Service, admission *admission.Service, outcomes *outcomes.Service, gate *site.Gate) *Service {
	svc := &Service{Node: node, sessions: sessions, admission: admission, outcomes: outcomes, gate: gate}
	svc.worker = site.NewJobWorker(node, site.ByID, svc.reconcile, worker.Options[identity.UUID]{Name: "dependencies"})
	svc.watcher = site.NewWorker(node, svc.watch, worker.Options[struct{}]{Name: "predecessors", Pause: time.Second})
	return svc
}

// Reset forgets all jobs, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) {
	*svc.memory.In(tx), *svc.lines.In(tx) = map[identity.UUID]*state{}, map[accounting.OwnerID]*line{}
}

// Wake has all waiting jobs looked at again.
func (svc *Service) Wake(tx *engine.Tx) {
	for id := range *svc.memory.In(tx) {
		svc.worker.Add(id)
	}
}

// Run reconciles the jobs that are due, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { svc.FollowRecord(ctx, svc.watcher) })
	svc.worker.Run(ctx)
}

// Changed wakes the jobs that a change of a session concerns. It is called within the transaction that makes it.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if was.In(store.Active) && !is.In(store.Active) {
		svc.watcher.Add(struct{}{})
	}
	if was.In(store.StageDeferred) && !is.In(store.StageDeferred) {
		svc.noteMove(tx, was)
	}
	if was != nil && was.Live() && !is.Live() && store.Accepted(was) || was.In(store.StageDeferred) && is.In(store.Waiting) {
		svc.wakeNext(tx, is.Owners.User.ID)
	}
	switch {
	case !waits(is) && !waits(was):
	case was == nil || was.Terms.Number != is.Terms.Number: // the record must have it before sites are asked
		delete(*svc.memory.In(tx), is.ID)
		tx.OnDurable(func() { svc.worker.Add(is.ID) })
	case !waits(is):
		delete(*svc.memory.In(tx), is.ID)
	case was.Phase != is.Phase || store.HoldsDiffer(was, is):
		svc.worker.Add(is.ID)
	}
}

// waits reports whether a session is a job that hasn't been placed, or an array with predecessors that haven't ended.
func waits(s *store.Session) bool {
	return s.In(store.StageDeferred) || s.In(store.StageParent) && len(s.Array.After) > 0
}

func (svc *Service) stateOf(tx *engine.Tx, s *store.Session) *state {
	known := *svc.memory.In(tx)
	if known[s.ID] == nil {
		known[s.ID] = new(state)
	}
	return known[s.ID]
}

func (svc *Service) reconcile(ctx context.Context, id identity.UUID) error {
	if err := svc.gate.WaitFor(ctx, svc.Node, site.Dependencies, id); err != nil {
		return err
	}
	svc.observePredecessors(ctx, id)
	svc.Engine.Decide(func(tx *engine.Tx) { svc.failIfLate(tx, tx.Session(id)) })
	svc.placeIfDue(ctx, id)
	if ctx.Err() == nil {
		svc.Engine.Decide(func(tx *engine.Tx) { svc.scheduleNext(tx, id) })
	}
	return nil
}
