package arrays

import (
	"cmp"
	"strconv"
	"sync"
	"sync/atomic"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
)

// An array keeps three runs in the sites' queues for every two that are running, and the schedulers decide by fair
// share which start. So it grows to its share even where all jobs end at once, before it can submit more.
const (
	minWaiting = 8
	// Between continents a submission takes half a second, so a wide array makes several at a time. They may be offered
	// the same idle cores, so they stay a small part of its width.
	runsPerSubmission = 16
)

// The limits of earlier releases. They hold until an upgrade is finalised, since such a node may get the array.
const (
	formerMaxActive = 256
	formerMaxRuns   = 100_000
	formerMaxItems  = 10_000
)

// room returns how many runs an array may submit now.
func (svc *Service) room(tx *engine.Tx, s *store.Session) int {
	if !s.In(store.StageParent) {
		return 0
	}
	a, t := s.Array, svc.stateOf(tx, s)
	if s.Held || len(a.After) > 0 || t.pausedUntil > tx.Now() || a.TooManyFailed() {
		return 0
	}
	active := svc.active(tx, s)
	started, waiting := a.Active()-len(active.waiting), max(0, len(active.waiting)-len(active.held))
	maxSubmissions := max(1, svc.Offers.HoldGroupsPerUser/4) // more might push out its user's other open offers
	room := min(cmp.Or(t.indices.AtOnce, a.Total)-a.Active(), max(minWaiting, started+started/2)-waiting, 1+started/runsPerSubmission, maxSubmissions)
	if !svc.Enabled(feature.PendingRuns) { // earlier releases can't read gaps, so runs are submitted in order
		room = min(room, 1, formerMaxActive-a.Active(), minWaiting-waiting)
	}
	return max(room, 0)
}

// concurrently calls step for each position, and reports whether any call returned true.
func concurrently(positions []int, step func(position int) bool) bool {
	var steps sync.WaitGroup
	var progress atomic.Bool
	for _, position := range positions {
		steps.Go(func() {
			if step(position) {
				progress.Store(true)
			}
		})
	}
	steps.Wait()
	return progress.Load()
}

// checkSize refuses an array that is too large before an upgrade is finalised, and warns one that is too wide.
func (svc *Service) checkSize(s *store.Session, indices ivoa.Indices) error {
	if indices.Count > formerMaxRuns {
		return svc.Require(feature.LargeArrays, "an array of this size")
	}
	if !svc.Enabled(feature.PendingRuns) && min(indices.Count, cmp.Or(indices.AtOnce, indices.Count)) > formerMaxActive {
		store.Tell(s, svc.Now(), ivoa.LevelWarn, "at most {runs} runs start at a time until an operator finalises the federation's upgrade", "runs", strconv.Itoa(formerMaxActive))
	}
	return nil
}
