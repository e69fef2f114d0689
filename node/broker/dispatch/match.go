package dispatch

import (
	"maps"
	"slices"

	"starling/api/despatch"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// next opens an attempt at the session that the scheduler picks for an executor. It returns nil if there is none.
func (svc *Service) next(tx *engine.Tx, e *booking.Executor) (started *store.Session) {
	if svc.booking.Assign(tx, []*booking.Executor{e}, func(_ int, s *store.Session) { started = svc.open(tx, e, s) }) {
		svc.serve(tx, e.Pool)
	}
	return started
}

// whyNoWork counts the sessions of an executor's pool and of the queue by why it gets none of them now.
func (svc *Service) whyNoWork(tx *engine.Tx, e *booking.Executor) despatch.Reasons {
	now := tx.Now()
	p, later := e.Pool, despatch.ReasonNotYet
	if !p.Working(now) {
		later = despatch.ReasonOutsideWindow
	}
	counts := despatch.Reasons{}
	count := func(why string, n int) {
		if n > 0 {
			counts[why] += n
		}
	}
	queued := svc.booking.Scheduler(tx).QueuedClasses(now)
	for _, class := range slices.AppendSeq(slices.Collect(maps.Values(p.Booked.Classes)), maps.Values(queued)) {
		if why := e.UnableToRun(class.Sample); why != "" {
			count(why, class.All)
			continue
		}
		count(despatch.ReasonVetoed, class.BackingOff)
		count(later, class.All-class.BackingOff)
	}
	return counts
}

// serve sets a timer to answer the waiting polls of a pool. The current transaction finishes first, and sessions that
// become due together are handed out in one cycle.
func (svc *Service) serve(tx *engine.Tx, p *booking.Pool) {
	if p.Booked.Due == 0 {
		return
	}
	svc.serveAllLater(tx)
	if p.Serving || len(p.Waiters) == 0 {
		return
	}
	p.Serving = true
	tx.At(tx.Now(), func(tx *engine.Tx) {
		p.Serving = false
		if svc.booking.Pools(tx)[p.ID] == p {
			svc.answerWaiters(tx, p)
		}
	})
}

// serveAllLater runs the scheduler for the waiting polls of all pools periodically while anything is due, so that idle
// executors can steal work.
func (svc *Service) serveAllLater(tx *engine.Tx) {
	if svc.state(tx).servingAll {
		return
	}
	svc.state(tx).servingAll = true
	tx.At(tx.Now().Add(scheduling.StealAfter), func(tx *engine.Tx) {
		svc.state(tx).servingAll = false
		if !svc.booking.AnyDue(tx) {
			return
		}
		for _, p := range svc.booking.Idle(tx) {
			svc.answerWaiters(tx, p)
		}
		svc.serveAllLater(tx)
	})
}

// answerWaiters runs the scheduler for the waiting polls of a pool, and wakes those that get a session.
func (svc *Service) answerWaiters(tx *engine.Tx, p *booking.Pool) {
	if !svc.gate.Open(svc.Node) { // these polls may be from before a pause, so the executors must ask again
		p.Scatter(tx)
		return
	}
	polls := make([]*booking.Executor, len(p.Waiters))
	for i, w := range p.Waiters {
		polls[i] = w.Executor
	}
	unfinished := svc.booking.Assign(tx, polls, func(i int, s *store.Session) {
		p.Waiters[i].Given <- booking.Handover{Session: svc.open(tx, polls[i], s), Ticket: tx.Ticket()}
		p.Waiters[i] = nil
	})
	p.Waiters = slices.DeleteFunc(p.Waiters, func(w *booking.Waiter) bool { return w == nil })
	if unfinished {
		svc.serve(tx, p)
	}
}
