package booking

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// expectQueued has the queue served now, and again when a session may start or has missed its latest start.
func (p *Pool) expectQueued(tx *engine.Tx, j *scheduling.Job) {
	svc, id, now := p.svc, j.ID, tx.Now()
	p.Free(tx)
	if early := j.NotBefore.Add(-scheduling.Soon / 2); early > now {
		tx.At(early, svc.serveQueue)
	}
	if waited := j.BackOff.Add(scheduling.AwaitOthersFor); j.Failed && waited > now {
		tx.At(waited, svc.serveQueue)
	}
	if j.NotAfter == 0 {
		return
	}
	deadline := j.NotAfter
	tx.At(deadline.Add(j.Grace+1), func(tx *engine.Tx) {
		if j := svc.state(tx).site.Job(id); j == nil || j.Stage == scheduling.Booked || j.NotAfter != deadline {
			return
		}
		if s := tx.Session(identity.UUID(id)); s != nil {
			svc.Place(tx, s, tx.Now())
		}
	})
}

// serveQueue has the queue served in a moment.
func (svc *Service) serveQueue(tx *engine.Tx) {
	if svc.state(tx).site.QueueLength() > 0 {
		svc.pool(tx, scheduling.PoolID{}).Free(tx)
	}
}

// wakeAt sets a timer to serve the queue, unless an earlier one is pending.
func (svc *Service) wakeAt(tx *engine.Tx, at scheduling.Instant) {
	state := svc.state(tx)
	if at == 0 || at >= cmp.Or(state.wake, scheduling.Forever) {
		return
	}
	state.wake = at
	tx.At(at, func(tx *engine.Tx) {
		if state := svc.state(tx); state.wake == at {
			state.wake = 0
			svc.serveQueue(tx)
		}
	})
}

// enqueue stores that a session has no slot, and can't start before an instant.
func (svc *Service) enqueue(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	s = tx.Change(s, func(s *store.Session) {
		s.Plan.Queued, s.Plan.Unreserved, s.OtherPools = true, true, nil
		s.Plan = s.Plan.StartingAt(from)
		store.Fire(s, store.EventEnqueue, tx.Now())
	})
	svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	return s
}

// Hold keeps a waiting session from starting until it is released. It loses its reservation.
func (svc *Service) Hold(tx *engine.Tx, s *store.Session, by string) (*store.Session, error) {
	if err := mustWait(s, "held"); err != nil || s.Held {
		return s, err
	}
	svc.Unbook(tx, s)
	s = tx.Change(s, func(s *store.Session) {
		s.Held = true
		store.Fire(s, store.EventHold, tx.Now())
		store.Tell(s, tx.Now(), ivoa.LevelInfo, "held by {user}: it won't start until it is released", "user", by)
	})
	return svc.enqueue(tx, s, max(tx.Now(), s.Plan.Start)), nil
}

// Unhold puts a held session back at its place among its owner's queued sessions.
func (svc *Service) Unhold(tx *engine.Tx, s *store.Session, by string) *store.Session {
	if !s.In(store.StageHeld) {
		return s
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Held, s.Plan = false, s.Plan.StartingAt(max(tx.Now(), s.Plan.Start)) // quotas count it from now
		awaitFunds(s)
		if s.Obstacle != nil { // the time of a hold doesn't count toward the lapse
			s.Obstacle = &verdict.Obstacle{Verdict: s.Obstacle.Verdict, Since: tx.Now()}
		}
		store.Fire(s, store.EventRelease, tx.Now())
		store.Tell(s, tx.Now(), ivoa.LevelInfo, "released by {user}", "user", by)
	})
	svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	if s.Obstacle != nil {
		svc.Reconsider(s.ID)
		return s
	}
	return svc.review(tx, s)
}

// MoveToFront puts a queued session before all others but urgent ones. It takes no slot from a reservation.
func (svc *Service) MoveToFront(tx *engine.Tx, s *store.Session, by string) (*store.Session, error) {
	if err := mustWait(s, "moved to the front"); err != nil || s.Front {
		return s, err
	}
	returnsToQueue := s.Plan.Unreserved && svc.Scheduler(tx).Unschedulable(store.EntryID(s.ID))
	if !s.Plan.Queued && !returnsToQueue {
		return nil, problem.New(problem.CodeConflict, "the job's start is already reserved, ahead of the whole queue")
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Front = true
		store.Tell(s, tx.Now(), ivoa.LevelInfo, "moved to the front of the queue by {user}", "user", by)
	})
	svc.serveQueue(tx)
	return s, nil
}

func mustWait(s *store.Session, verb string) error {
	if s.In(store.Waiting) {
		return nil
	}
	state := string(s.Phase)
	if s.In(store.Executing) {
		state = "with its executor"
	}
	return problem.New(problem.CodeConflict, "only a waiting job can be %s, but this one is %s", verb, state)
}

// Scheduler returns the scheduler's state, to read forecasts and shares and to ask for offers. Only this package
// changes it.
func (svc *Service) Scheduler(tx *engine.Tx) *scheduling.Site { return svc.state(tx).site }

// WithEstimates replaces the sessions of a list that have no slot by copies with today's estimates. The stored ones have the
// estimate of their offer: writing each new one would cost a write per queued session. It takes the engine's lock.
func (svc *Service) WithEstimates(sessions []*store.Session) {
	if !slices.ContainsFunc(sessions, func(s *store.Session) bool { return s.In(store.Waiting) }) {
		return
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		forecast := svc.state(tx).site.Forecast(tx.Now())
		for i, s := range sessions {
			switch {
			case !s.In(store.Waiting):
			case s.Plan.Queued:
				sessions[i] = Forecasted(s, forecast)
			case svc.WaitOf(tx, s).Cause == Parked:
				sessions[i] = WithEstimate(s, scheduling.Estimate{Reason: scheduling.NoExecutor})
			}
		}
	})
}

// WithEstimate returns a copy of a queued session that shows an estimate.
func WithEstimate(s *store.Session, e scheduling.Estimate) *store.Session {
	c := *s
	c.Outlook = &store.Outlook{Ahead: e.Ahead, Reason: e.Reason}
	if e.Start != 0 {
		c.Plan = c.Plan.StartingAt(e.Start)
	}
	return &c
}
