package arrays

import (
	"cmp"

	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Runs that wait for something of their own lie outside an array's window, so that others can wait in their place.

// minPausing is how many runs may pause outside the window before any has completed.
const minPausing = 64

// noteWait keeps why a run waits at this site. The zero value says that it doesn't.
func (svc *Service) noteWait(tx *engine.Tx, array identity.UUID, t *state, run store.Run, w booking.Wait) {
	r := t.runs
	if w.Cause == booking.Paused && w.Until != r.waits[run.ID].Until {
		tx.At(w.Until, func(tx *engine.Tx) {
			if s, run := svc.findRun(tx, array, run.ID); s != nil {
				svc.track(tx, s, run)
			}
		})
	}
	if w.Cause == booking.NotWaiting {
		delete(r.waits, run.ID)
	} else {
		r.waits[run.ID] = w
	}
	mayHaveOwnInput := t.timing == nil || t.hasOwnData // which is learnt when the next run is submitted
	r.aside.keepIf(w.Cause == booking.Held || mayHaveOwnInput && w.Reason == string(verdict.InputDown), run)
	r.pausing.keepIf(w.Cause == booking.Paused, run)
}

// outside counts the waiting runs that the window doesn't. Those that pause, or may, are bounded, or an array whose runs all fail
// would flood the queue.
func (r *activeRuns) outside(a *store.Array) int {
	bound := minPausing + a.Completed
	return len(r.aside) + min(len(r.pausing), bound, cmp.Or(a.MaxFailures, bound)) + min(len(r.fresh), bound)
}

// newsTime is how long it takes until an array has heard of a start at another site.
const newsTime = 3 * scheduling.Second

// needsConfirming reports whether a run that another site is to start at once counts as waiting until it is seen to begin.
// Runs that fail and pause make room for the next, and would widen the window faster than their news arrive.
func needsConfirming(array *store.Session, run store.Run) bool {
	return array.Retries > 0 && run.Start <= run.Made.Add(scheduling.Soon)
}

// noteFresh keeps whether it is too early for such news.
func (svc *Service) noteFresh(tx *engine.Tx, s *store.Session, r *activeRuns, run store.Run) {
	array, due := s.ID, max(run.Made, run.Start).Add(newsTime)
	isFresh := r.remote.has(run.ID) && !r.aside.has(run.ID) && run.Progress(tx.Now()) == store.NotBegun && needsConfirming(s, run) && tx.Now() < due
	if isFresh && !r.fresh.has(run.ID) {
		tx.At(due, func(tx *engine.Tx) {
			if s, run := svc.findRun(tx, array, run.ID); s != nil {
				svc.track(tx, s, run)
			}
		})
	}
	r.fresh.keepIf(isFresh, run)
}

// WaitsOfRuns implements sessions.Submitter.
func (svc *Service) WaitsOfRuns(tx *engine.Tx, array identity.UUID) (all sessions.RunWaits) {
	s := arrayOf(tx, array)
	if !s.In(store.StageParent) {
		return all
	}
	active := svc.active(tx, s)
	all.Counts = map[string]int{}
	var first identity.UUID
	stopped, isClosed := 0, svc.booking.NodeClosed(tx)
	for id, w := range active.waits {
		switch {
		case isClosed && w.Cause >= booking.Parked:
			all.Counts[string(verdict.Drain)]++
			stopped++
		case w.Cause == booking.Paused:
			all.Counts["pausing"]++
		case w.Cause == booking.Held:
			all.Counts[w.Reason]++
			stopped++
		case w.Obstacle != nil:
			all.Counts[w.Reason]++
			stopped++
			if all.Obstacle == nil || store.CompareUUIDs(id, first) < 0 {
				first, all.Obstacle = id, w.Obstacle
			}
		}
	}
	all.Obstacle = cmp.Or(all.Obstacle, store.ObstacleOf(s))
	if all.Obstacle == nil && all.Counts[string(verdict.Drain)] > 0 {
		all.Obstacle = &verdict.Obstacle{Verdict: verdict.Because(verdict.Drain, string(svc.Name)+" takes no new work")}
	}
	all.Stalled = all.Obstacle != nil && all.Obstacle.Cause != verdict.Dependency && !s.Held && stopped == len(active.all)
	return all
}
