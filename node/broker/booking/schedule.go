package booking

import (
	"errors"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// applied is called after a decision was carried out, with the session before and after it.
type applied func(d scheduling.Decision, was, is *store.Session)

// schedule runs one scheduling cycle for the given events and applies its plan in this transaction. then may be nil.
func (svc *Service) schedule(tx *engine.Tx, state scheduling.State, then applied) scheduling.Plan {
	state.Site, state.ExecutorTimeout = svc.state(tx).site, svc.executorTimeout()
	plan := scheduling.Schedule(state, tx.Now())
	if plan.Err != nil {
		svc.Log.Error("a timeline refused a booking that the scheduler made", "error", plan.Err)
	}
	state.Site.Apply(plan)
	for _, d := range plan.Decisions {
		was := tx.Session(identity.UUID(d.Job))
		if d.Action == scheduling.Stop {
			svc.preempt(tx, was, d.At)
			continue
		}
		if !was.In(store.Waiting) { // an earlier decision has ended it, too
			continue
		}
		is := svc.apply(tx, d, was)
		if is.Live() {
			is = svc.explain(tx, d, was, is)
		}
		if then != nil {
			then(d, was, is)
		}
	}
	for _, p := range plan.Freed {
		svc.pool(tx, p.ID).Free(tx)
	}
	svc.wakeAt(tx, plan.Wake)
	return plan
}

// apply carries out one decision on a session. Starts are left to the caller of Assign.
func (svc *Service) apply(tx *engine.Tx, d scheduling.Decision, s *store.Session) *store.Session {
	switch d.Action {
	case scheduling.Book:
		p := svc.pool(tx, d.Pool)
		if others := convertIDs[identity.UUID](d.Others); !slices.Equal(others, s.OtherPools) {
			s = tx.Change(s, func(s *store.Session) { s.OtherPools = others })
		}
		s = svc.setSlot(tx, s, p, d.At, d.Cause == scheduling.Overtaken)
		p.Expect(tx, s)
	case scheduling.Enqueue:
		return svc.enqueue(tx, s, d.At)
	case scheduling.Late:
		p := svc.state(tx).pools[s.Plan.Pool]
		return tx.Change(s, func(s *store.Session) { s.Waits(p.lateness(s, d.Cause, tx.Now())) })
	case scheduling.Defer:
		return svc.delayForData(tx, s)
	case scheduling.Park:
		return svc.explainParked(tx, s, d.At)
	case scheduling.Expire:
		return svc.Unstartable(tx, s)
	case scheduling.Fail:
		return svc.FailUnschedulable(tx, s)
	}
	return s
}

// setSlot stores where and when a session is booked.
func (svc *Service) setSlot(tx *engine.Tx, s *store.Session, to *Pool, start scheduling.Instant, reserve bool) *store.Session {
	plan, was := s.Plan.StartingAt(start), s.Plan
	plan.Pool, plan.Queued, plan.Unreserved = to.ID, false, plan.Unreserved && !reserve
	if plan == s.Plan {
		return s
	}
	rates := svc.PoolName(tx, s.Plan.Pool)
	return tx.Change(s, func(s *store.Session) {
		if plan.Pool != s.Plan.Pool && s.Rates == nil {
			s.Rates = &rates
		}
		s.Plan = plan
		store.Fire(s, store.EventBook, tx.Now())
		if !was.Queued {
			to.moved(tx, s, was.Start)
		}
	})
}

func (svc *Service) pool(tx *engine.Tx, id scheduling.PoolID) *Pool {
	return svc.state(tx).pools[identity.UUID(id)]
}

// Place books a waiting session again, at from or later, and never before its own earliest start. It returns the session,
// which may have become queued or unschedulable, or ended.
func (svc *Service) Place(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	state := scheduling.State{Unplaced: []scheduling.Placement{{Job: store.EntryID(s.ID), From: max(from, store.NotBefore(s))}}}
	svc.schedule(tx, state, func(_ scheduling.Decision, _, is *store.Session) { s = is })
	return s
}

// Assign finds work for polls, given by their executors, and calls start for each poll that gets a session. It reports
// whether the scheduler ran out of budget or a session lacked room, so that there may be more.
func (svc *Service) Assign(tx *engine.Tx, polls []*Executor, start func(poll int, s *store.Session)) (unfinished bool) {
	if !svc.AnyDue(tx) {
		return false
	}
	indices := admitted(polls, tx.Now())
	state := scheduling.State{Polls: make([]scheduling.Poll, len(indices))}
	for i, index := range indices {
		e := polls[index]
		svc.keepTrialFree(tx, e)
		e.Pool.turnAwayRuns(tx)
		state.Polls[i] = scheduling.Poll{Pool: e.Pool.Pool, Executor: e}
	}
	plan := svc.schedule(tx, state, func(d scheduling.Decision, _, s *store.Session) {
		switch {
		case d.Action != scheduling.Start:
		case svc.mayStart(tx, s, polls[indices[d.Poll]]):
			start(indices[d.Poll], s)
		default:
			unfinished = true
		}
	})
	return unfinished || plan.Unfinished
}

// ExecutorsChanged books the unschedulable sessions that have an executor now.
func (svc *Service) ExecutorsChanged(tx *engine.Tx) {
	plan := svc.schedule(tx, scheduling.State{ExecutorsChanged: true, InMaintenance: svc.inMaintenance(tx)}, nil)
	if len(plan.Freed) > 0 { // jobs have returned to the queue, and the executor's first poll should find one
		svc.backfill(tx)
	}
	svc.reconsiderAll(tx)
}

func (svc *Service) inMaintenance(tx *engine.Tx) func(*scheduling.Job) bool {
	return func(j *scheduling.Job) bool {
		_, closed := svc.awaitedClosure(tx, j)
		return closed || svc.awaitsMachine(tx, j)
	}
}

// Vacate moves the sessions that nobody in a pool can run any more to other pools. Users whose start moves are told why.
func (svc *Service) Vacate(tx *engine.Tx, p *Pool, why string) {
	svc.vacate(tx, scheduling.State{Deserted: []*scheduling.Pool{p.Pool}}, why)
}

// vacate runs a cycle with deserted pools, and more of them a moment later until all sessions have moved.
func (svc *Service) vacate(tx *engine.Tx, state scheduling.State, why string) {
	now := tx.Now()
	plan := svc.schedule(tx, state, func(d scheduling.Decision, was, is *store.Session) {
		if d.Cause == scheduling.ExecutorLeft && is.Plan.Start > max(now, was.Plan.Start).Add(scheduling.Soon) {
			tx.Change(is, func(s *store.Session) {
				store.Tell(s, now, ivoa.LevelWarn, why+": "+documents.Sentence(d.Cause, documents.Usual), "start", startOf(s))
			})
		}
	})
	if !plan.Unfinished {
		return
	}
	tx.At(now.Add(backfillDelay), func(tx *engine.Tx) {
		var again scheduling.State
		for _, p := range state.Deserted {
			if svc.state(tx).site.Pool(p.ID) == p {
				again.Deserted = append(again.Deserted, p)
			}
		}
		svc.vacate(tx, again, why)
	})
}

// backfillDelay lets one cycle handle all the sessions that end within a few milliseconds.
const backfillDelay = 5 * scheduling.Millisecond

// Free notes that a pool has more free capacity, and sets a timer to backfill it.
func (p *Pool) Free(tx *engine.Tx) {
	if p.freed {
		return
	}
	p.freed = true
	state := p.svc.state(tx)
	if state.freed = append(state.freed, p); len(state.freed) == 1 {
		tx.At(tx.Now().Add(backfillDelay), p.svc.backfill)
	}
}

// backfill runs one cycle for all pools that were freed.
func (svc *Service) backfill(tx *engine.Tx) {
	state := svc.state(tx)
	var events scheduling.State
	for _, p := range state.freed {
		if p.freed = false; state.pools[p.ID] == p {
			events.Freed = append(events.Freed, p.Pool)
		}
	}
	state.freed = nil
	svc.schedule(tx, events, nil)
}

// Book puts a session's stored slot on its timeline: after a restart, or when a despatch is taken back. A queued
// session has none.
func (svc *Service) Book(tx *engine.Tx, s *store.Session) error {
	if s.Plan.Queued {
		return nil
	}
	book := (*scheduling.Timeline).Book
	if s.Attempt.Queued != 0 || store.InProgress(s) { // it has its machines, or will get them, whatever else is booked
		book = scheduling.ForceBook
	}
	var err error
	for _, p := range svc.PoolsOf(tx, s) {
		err = errors.Join(err, book(p.Timeline, store.BookingOf(s)))
	}
	return err
}

// Unbook takes a waiting session off its timeline. The booking may have been pruned already.
func (svc *Service) Unbook(tx *engine.Tx, s *store.Session) {
	for _, p := range svc.PoolsOf(tx, s) {
		_ = p.Timeline.End(store.EntryID(s.ID), min(tx.Now(), s.Plan.Start))
	}
}
