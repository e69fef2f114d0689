package arrays

import (
	"cmp"
	"sync/atomic"
	"time"

	"starling/api/feature"
	"starling/federation/fanout"
	"starling/node/broker/admission"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
	"starling/scheduling"
)

// An array keeps three runs in the sites' queues for every two that are running, and the schedulers decide by fair
// share which start. So it grows to its share even where all jobs end at once, before it can submit more.
const (
	minWaiting = 8
	// While submissions are quick, an array makes one at a time for so many of its running runs. So a narrow array's
	// runs start in order.
	runsPerSubmission = 16
	// slowRound is how long submissions must take for an array to make all at once that the queues have room for.
	// Between continents they take over half a second.
	slowRound = 100 * time.Millisecond
	// maxSubmitting bounds the submissions of all arrays together. Each takes at most half of what the others leave.
	maxSubmitting = 2 * fanout.CallsAtOnce
	// extraPause is how long an array waits after an extra run has found no site that starts it at once.
	extraPause = 15 * scheduling.Second
)

// room returns how many runs an array may submit now. An extra run is one beyond the window, and must start at once.
func (svc *Service) room(tx *engine.Tx, s *store.Session) (room int, isExtra bool) {
	if !s.In(store.StageParent) {
		return 0, false
	}
	a, t := s.Array, svc.stateOf(tx, s)
	if whyStopped(s, t, tx.Now()) != "" {
		return 0, false
	}
	active := svc.active(tx, s)
	started, waiting := a.Active()-len(active.waiting), max(0, len(active.waiting)-active.outside(a)-svc.stuckHere(tx, t, active))
	room = max(minWaiting, started+started/2) - waiting
	if room <= 0 && t.nextExtra <= tx.Now() && svc.mayAddExtra(s, active) {
		room, isExtra = 1, true
	}
	room = min(room, cmp.Or(t.indices.AtOnce, a.Total)-a.Active())
	if !t.slow {
		room = min(room, 1+started/runsPerSubmission)
	}
	if !svc.Enabled(feature.AutomaticOffers) { // more might push out its user's other open offers at an older site
		room = min(room, max(1, svc.Offers.HoldGroupsPerUser/4))
	}
	if !svc.Enabled(feature.PendingRuns) { // earlier releases can't read gaps, so runs are submitted in order
		room = min(room, 1, admission.FormerMaxActive-a.Active(), minWaiting-waiting)
	}
	return max(room, 0), isExtra
}

// whyStopped says why an array submits no run whatever its window is, or is "".
func whyStopped(s *store.Session, t *state, now scheduling.Instant) string {
	switch {
	case s.Held:
		return "held"
	case len(s.Array.After) > 0:
		return string(verdict.Dependency)
	case s.Array.TooManyFailed():
		return "too many failures"
	case t.pausedUntil <= now:
		return ""
	case s.Obstacle != nil:
		return string(s.Obstacle.Cause)
	}
	return string(verdict.Pending)
}

// logWait logs why an array has no room, or no run that is ready.
func (svc *Service) logWait(tx *engine.Tx, s *store.Session) {
	if !s.In(store.StageParent) {
		return
	}
	a, t := s.Array, svc.stateOf(tx, s)
	cause := whyStopped(s, t, tx.Now())
	switch {
	case cause != "":
	case len(a.Pending()) == 0:
		cause = "all its runs are submitted"
	case len(a.Ready()) == 0:
		cause = "its pending runs are held"
	case a.Active() >= cmp.Or(t.indices.AtOnce, a.Total):
		cause = "limit of runs at once"
	default:
		cause = "enough of its runs are waiting"
	}
	svc.NotNow(site.Arrays, s.ID, cause)
}

// mayAddExtra reports whether an array's window may be full of runs that can't move to an idle site. Extra runs that
// wait after all have a window of their own.
func (svc *Service) mayAddExtra(s *store.Session, active *activeRuns) bool {
	if svc.Network == nil || len(s.Sites) == 1 || s.Custody.Kept && s.Custody.Fixed == "" {
		return false
	}
	waiting := 0
	for id := range active.extra {
		if active.waiting.has(id) {
			waiting++
		}
	}
	return waiting < minWaiting
}

// submitRound calls submit for the next of an array's ready runs, all at once, and reports whether any has made progress.
func (svc *Service) submitRound(s *store.Session, room int, ready store.Ranges, submit func(position int) bool) (more bool) {
	var positions []int
	limit := min(room, max(1, (maxSubmitting-int(svc.submissions.Load()))/2))
	svc.Engine.Decide(func(tx *engine.Tx) { positions = svc.stateOf(tx, s).putOff.take(ready, limit) })
	if len(positions) == 0 {
		return false
	}
	svc.submissions.Add(int64(len(positions)))
	began := time.Now()
	var submitting worker.Group
	var made atomic.Int64
	for _, position := range positions {
		submitting.Go(func() {
			defer svc.submissions.Add(-1)
			if submit(position) {
				made.Add(1)
			}
		})
	}
	submitting.Wait()
	svc.Engine.Decide(func(tx *engine.Tx) {
		t := svc.stateOf(tx, s)
		t.slow = svc.Network != nil && int(made.Load()) == len(positions) && time.Since(began) >= slowRound
		if made.Load() > 0 && len(positions) > 1 { // any that were refused may only have been in each other's way
			t.pausedUntil = 0
		}
	})
	return made.Load() > 0
}
