package arrays

import (
	"context"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/engine"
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

// awaitedBy returns the predecessors of a session and its runs at other sites, and when to reconcile it even
// without news of them.
func awaitedBy(tx *engine.Tx, s *store.Session) (all []awaited, due scheduling.Instant) {
	due = tx.Now().Add(recheckEvery)
	for _, job := range store.DeferredOf(s).After {
		all = append(all, awaited{id: job.Session, run: job.Run})
		if job.Run != "" { // see endOfRun
			due = tx.Now().Add(lossEvery)
		}
	}
	if s.Array == nil {
		return all, due
	}
	for _, run := range s.Array.Running {
		if isHere(tx, run) {
			continue
		}
		all = append(all, awaited{id: run.ID, start: run.Queued})
		if run.Start > tx.Now() { // see mayAsk
			due = min(due, run.Start)
		}
	}
	return all, due
}

// watch wakes the sessions that have news.
func (svc *Service) watch(ctx context.Context, _ struct{}) error {
	waiters := map[awaited][]identity.UUID{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, t := range *svc.memory.In(tx) {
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
	return nil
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
