package booking

import (
	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// A WaitCause is why a job doesn't start. Like a stage, it is derived and never stored.
type WaitCause int

// The causes. Of several, the first counts.
const (
	NotWaiting WaitCause = iota
	Held
	Unplaced // it has no site yet
	Obstructed
	AwaitsRoom
	Parked // no executor that can run it takes work
	AwaitsData
	Paused
	AwaitsTurn
)

// A Wait says why a job waits, and what it keeps.
type Wait struct {
	Cause WaitCause
	// Reason is the cause in the words of the queue.
	Reason string
	// Until is when the cause ends; 0: that is unknown.
	Until    scheduling.Instant
	Obstacle *verdict.Obstacle
	HasSlot  bool
}

// WaitOf says why a job waits. It makes no forecast, so a queued job that lacks an executor is Parked only if it comes
// from WithEstimate.
func (svc *Service) WaitOf(tx *engine.Tx, s *store.Session) Wait {
	if !s.In(store.Waiting | store.Unplaced) {
		return Wait{}
	}
	state, pool, now := svc.state(tx), svc.state(tx).pools[s.Plan.Pool], tx.Now()
	lacksSlot := state.site.Unschedulable(store.EntryID(s.ID))
	w := Wait{Cause: AwaitsTurn, Reason: turnReason(s, now), HasSlot: s.In(store.Waiting) && !s.Plan.Queued && !lacksSlot}
	w.Obstacle = store.ObstacleOf(s)
	switch {
	case s.Held:
		w.Cause, w.Reason = Held, string(scheduling.OnHold)
	case s.In(store.Unplaced):
		w.Cause, w.Reason = Unplaced, unplacedReason(s)
	case s.Obstacle != nil:
		w.Cause, w.Reason, w.Until = Obstructed, string(s.Obstacle.Cause), s.Obstacle.Until
	case state.room.jobs[s.ID]:
		w.Cause, w.Reason = AwaitsRoom, string(scheduling.NoRoom)
	case lacksSlot || s.Outlook != nil && s.Outlook.Reason == scheduling.NoExecutor:
		w.Cause, w.Reason = Parked, svc.parkedReason(tx, s)
	case store.AwaitsData(s):
		w.Cause, w.Until = AwaitsData, s.NotBefore
	case s.NotBefore > now:
		w.Cause, w.Until = Paused, s.NotBefore
	case s.Plan.Queued && pool != nil:
		if c, isClosed := svc.ClosureOf(tx, pool); isClosed {
			w.Reason, w.Until = string(verdict.Drain), c.To
		}
	}
	return w
}

func turnReason(s *store.Session, now scheduling.Instant) string {
	switch {
	case s.Outlook != nil:
		return string(s.Outlook.Reason)
	case s.Plan.Start <= now:
		return "due"
	case len(s.Waited) == 0:
		return string(scheduling.NoCapacity)
	}
	return documents.Brief(s.Waited[len(s.Waited)-1].Cause)
}

// unplacedReason is "" for an array whose runs wait, each for a reason of its own.
func unplacedReason(s *store.Session) string {
	switch {
	case len(store.DeferredOf(s).After) > 0:
		return ivoa.ReasonDependency
	case s.Obstacle != nil:
		return string(s.Obstacle.Cause)
	}
	return ""
}

// parkedReason tells a drained executor from a missing one, as the scheduler can't.
func (svc *Service) parkedReason(tx *engine.Tx, s *store.Session) string {
	if j := svc.state(tx).site.Job(store.EntryID(s.ID)); j != nil && svc.pool(tx, j.Pool) != nil {
		if _, closed := svc.awaitedClosure(tx, j); closed {
			return string(verdict.Drain)
		}
	}
	return string(scheduling.NoExecutor)
}

// Forecasted returns a job with its estimate, if it is queued.
func Forecasted(s *store.Session, forecast *scheduling.Forecast) *store.Session {
	if e, isQueued := forecast.Of(store.EntryID(s.ID)); isQueued {
		return WithEstimate(s, e)
	}
	return s
}
