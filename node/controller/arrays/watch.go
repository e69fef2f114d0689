package arrays

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Arrays and deferred jobs sleep while they wait. One watcher looks at all that they wait for when the record
// changes or a job ends here, and wakes those that have news.

// recheckEvery is how long one sleeps at most, in case the watcher has missed something.
const recheckEvery = 10 * scheduling.Minute

// awaited is a session whose end is waited for, or its start too.
type awaited struct {
	id    identity.UUID
	run   string // of that array; "": the session itself
	start bool
}

// awaitedBy returns the predecessors of a session, and when to reconcile it even without news of them.
func awaitedBy(tx *engine.Tx, s *store.Session) (all []awaited, due scheduling.Instant) {
	due = tx.Now().Add(recheckEvery)
	for _, job := range store.DeferredOf(s).After {
		all = append(all, awaited{id: job.Session, run: job.Run})
		if job.Run != "" { // see endOfRun
			due = tx.Now().Add(lossEvery)
		}
	}
	return all, due
}

// watch wakes the sessions that have news.
func (svc *Service) watch(ctx context.Context, _ struct{}) error {
	waiters := map[awaited][]identity.UUID{}
	var arrays []identity.UUID
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, t := range *svc.memory.In(tx) {
			if t.runs != nil && len(t.runs.remote) > 0 {
				arrays = append(arrays, id)
			}
			for _, a := range t.awaits {
				if a.run != "" || !tx.IsActive(a.id) {
					waiters[a] = append(waiters[a], id)
				}
			}
		}
	})
	for a, ids := range waiters {
		if !svc.hasNews(ctx, a) {
			continue
		}
		for _, id := range ids {
			svc.worker.Add(id)
		}
	}
	for _, id := range arrays {
		svc.sweep(ctx, id)
	}
	return nil
}

// sweptPerSecond bounds the look-ups in the record for one array. A wider one gets its news later, and its waiting
// runs keep the sites busy meanwhile.
const sweptPerSecond = 2000

// sweep marks the remote runs of an array that have news.
func (svc *Service) sweep(ctx context.Context, id identity.UUID) {
	var runs []store.Run
	svc.Engine.Decide(func(tx *engine.Tx) { runs = svc.runsToSweep(tx, arrayOf(tx, id)) })
	svc.noteHeldRuns(ctx, id, runs)
	runs = slices.DeleteFunc(runs, func(run store.Run) bool {
		return !svc.hasNews(ctx, awaited{id: run.ID, start: run.Waits(svc.Now())})
	})
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, run := range runs {
			if s, run := svc.findRun(tx, id, run.ID); s != nil {
				svc.active(tx, s).news[run.ID] = run
				svc.worker.Add(id)
			}
		}
	})
}

// noteHeldRuns reads from the record which of an array's waiting runs are held at other sites.
func (svc *Service) noteHeldRuns(ctx context.Context, array identity.UUID, runs []store.Run) {
	held := map[identity.UUID]bool{}
	_ = svc.Record.View(ctx, func(view accounting.View) error { // hasNews meets the same error
		for _, run := range runs {
			if run.Waits(svc.Now()) {
				held[run.ID] = site.IsHeld(view, run.ID)
			}
		}
		return nil
	})
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, isHeld := range held {
			if s, run := svc.findRun(tx, array, id); s != nil && svc.active(tx, s).held.has(id) != isHeld {
				svc.active(tx, s).held.keepIf(isHeld, run)
				svc.worker.Add(array)
			}
		}
	})
}

// runsToSweep returns the remote runs of an array if their turn has come. It also sees to reserved starts, which come
// without a change to the record.
func (svc *Service) runsToSweep(tx *engine.Tx, s *store.Session) []store.Run {
	if !s.In(store.StageParent) {
		return nil
	}
	t, active, now := svc.stateOf(tx, s), svc.active(tx, s), tx.Now()
	if now < t.nextSweep {
		svc.watcher.AddAfter(struct{}{}, t.nextSweep.Sub(now).Duration())
		return nil
	}
	t.nextSweep = now.Add(scheduling.Second * scheduling.Span(len(active.remote)/sweptPerSecond))
	for id, run := range active.remote {
		switch {
		case run.Queued || !active.waiting.has(id):
		case run.Start > now:
			svc.watcher.AddAfter(struct{}{}, run.Start.Sub(now).Duration())
		default:
			delete(active.waiting, id)
			delete(active.held, id)
			svc.worker.Add(s.ID)
		}
	}
	return active.remote.list()
}

// hasNews is false only if the record says that the wait goes on. What it doesn't know is therefore polled: each
// reconciliation asks for another look.
func (svc *Service) hasNews(ctx context.Context, a awaited) (news bool) {
	if a.run != "" {
		_, phase := svc.RecordedRun(ctx, identity.JobID{Session: a.id, Run: a.run})
		return phase != "" || svc.Network == nil // which records no runs
	}
	if own, err := svc.SessionOf(a.id); err == nil && !own.Custody.Gone { // it has ended here, whether or not the record knows
		return true
	}
	err := svc.Record.View(ctx, func(view accounting.View) error {
		phase, known, err := recorded(view, a.id)
		if news = phase != "" || !known; news || !a.start || err != nil {
			return err
		}
		attempts, err := lastAttempt(view, a.id)
		news = len(attempts) > 0
		return err
	})
	return news || err != nil
}
