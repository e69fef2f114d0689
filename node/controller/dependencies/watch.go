package dependencies

import (
	"context"

	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// Jobs sleep while they wait. One watcher looks at all predecessors when the record changes or a job ends here, and
// wakes the jobs that have news.

func (svc *Service) watch(ctx context.Context, _ struct{}) error {
	waiters := map[outcomes.Awaited][]identity.UUID{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, t := range *svc.memory.In(tx) {
			for _, a := range t.awaits {
				if a.Run != "" || !tx.IsActive(a.ID) {
					waiters[a] = append(waiters[a], id)
				}
			}
		}
	})
	for a, ids := range waiters {
		if !svc.outcomes.HasNews(ctx, a) {
			continue
		}
		for _, id := range ids {
			svc.worker.Add(id)
		}
	}
	return nil
}

// causeOfWait is for a job that has just been reconciled.
func causeOfWait(s *store.Session) string {
	switch {
	case s.Held:
		return "held"
	case len(store.DeferredOf(s).After) > 0:
		return string(verdict.Dependency)
	case s.Obstacle != nil:
		return string(s.Obstacle.Cause)
	}
	return string(verdict.Pending)
}

// scheduleNext asks for the next call that no change would cause: after a pause, or to look at other nodes.
func (svc *Service) scheduleNext(tx *engine.Tx, id identity.UUID) {
	s := tx.Session(id)
	if !waits(s) {
		delete(*svc.memory.In(tx), id)
		return
	}
	t := svc.stateOf(tx, s)
	svc.NotNow(site.Dependencies, id, causeOfWait(s))
	if t.pausedUntil != 0 {
		svc.worker.AddAfter(id, t.pausedUntil.Sub(tx.Now()).Duration())
	}
	if t.pausedUntil <= tx.Now() { // one more try follows the end of a pause, and no more
		t.pausedUntil = 0
	}
	t.awaits = nil
	recheck := outcomes.RecheckEvery
	for _, job := range store.DeferredOf(s).After {
		t.awaits = append(t.awaits, outcomes.Awaited{ID: job.Session, Run: job.Run})
		if job.Run != "" { // see outcomes.Service.OfRun
			recheck = outcomes.PollEvery
		}
	}
	if len(t.awaits) > 0 {
		svc.watcher.Add(struct{}{})
		svc.worker.AddAfter(id, recheck.Duration())
	}
}
