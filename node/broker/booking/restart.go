package booking

import (
	"context"
	"sync"
	"time"

	"starling/accounting"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Each start of a job that this site has passes the gate (promise 26). A job that meets an obstacle there is set aside: it
// has no slot and takes nothing of a quota, and is judged again until the obstacle has gone.

// Restart places another attempt of a job, at from or later, and returns the job.
func (svc *Service) Restart(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	return svc.review(tx, svc.Place(tx, tx.Change(s, awaitFunds), from))
}

// awaitFunds keeps a job from starting before reconsider has looked at its hold.
func awaitFunds(s *store.Session) { s.Times.Unweighed = !s.Times.Unpaid }

// review judges a further start that has just got its time. The record isn't read in a transaction, so funds are judged
// a moment later, by reconsider.
func (svc *Service) review(tx *engine.Tx, s *store.Session) *store.Session {
	if !s.In(store.Waiting) {
		return s
	}
	if v := svc.judgeStart(tx, s, s.Plan.Start, FurtherStart); !v.IsPlaced() {
		return svc.SetAside(tx, s, v)
	}
	if s.Times.Unpaid {
		svc.Reconsider(s.ID)
	} else {
		svc.reweigher.Add(s.ID)
	}
	return s
}

// mayStart reports whether a job may start that has its turn at an executor. If not, it is set aside.
func (svc *Service) mayStart(tx *engine.Tx, s *store.Session, e *Executor) bool {
	if store.IsQuarantined(s) { // its turn has come before its hold
		svc.holdIfQuarantined(tx, s.ID)
		return false
	}
	occasion := PromisedStart
	switch {
	case s.Attempt.Number > 0: // the rules may have changed since it was booked
		occasion = FurtherStart
	case s.Plan.Unreserved || tx.Now().Sub(store.NotBefore(s)) > svc.Lease():
		occasion = FirstStart
	}
	if v := svc.judgeStart(tx, s, s.Plan.Start, occasion); !v.IsPlaced() {
		svc.SetAside(tx, s, v)
		return false
	}
	return svc.hasRoom(tx, s, e)
}

// SetAside has a job of this site wait for an obstacle, and returns it. One that no site has been fit for too long ends.
func (svc *Service) SetAside(tx *engine.Tx, s *store.Session, v verdict.Verdict) *store.Session {
	now := tx.Now()
	lapse := svc.executorTimeout() + max(0, store.NotBefore(s).Sub(now)) // it begins when the job is due
	if last := s.Obstacle; last != nil && last.Cause == v.Cause {        // and a series' missed windows don't put it off
		lapse = max(svc.executorTimeout(), last.Until.Sub(last.Since))
	}
	o := verdict.Meet(s.Obstacle, v, now, lapse)
	if o.Outcome == verdict.Never {
		return svc.abandon(tx, s, "the job couldn't start for {time}, and is given up: {reason}", "time", text.Duration(svc.Sessions.Lapse), "reason", o.Reason)
	}
	if !s.Plan.Queued {
		svc.Unbook(tx, s)
		s = svc.enqueue(tx, s, max(now, s.Plan.Start))
	}
	if s.Obstacle == nil || *s.Obstacle != o {
		s = tx.Change(s, func(s *store.Session) { store.Obstruct(s, o, "", now) })
	}
	svc.reconsiderer.AddAfter(s.ID, o.NextTry(now).Sub(now).Duration())
	return s
}

// Reconsider has a job judged again that is set aside, or that has no hold for its next start.
func (svc *Service) Reconsider(id identity.UUID) { svc.reconsiderer.Add(id) }

// RunReconsiderer does that until ctx ends.
func (svc *Service) RunReconsiderer(ctx context.Context) {
	var reweighing sync.WaitGroup
	defer reweighing.Wait()
	reweighing.Go(func() { svc.reweigher.Run(ctx) })
	svc.reconsiderer.Run(ctx)
}

// AwaitsVerdict reports whether a job, which may be nil, is one for Reconsider.
func AwaitsVerdict(s *store.Session) bool {
	return s.In(store.Waiting) && !s.Held && (s.Times.AwaitsFunds() || s.Obstacle != nil)
}

// storePause is when a job is judged again after the store has failed.
const storePause = 10 * time.Second

func (svc *Service) reconsider(ctx context.Context, id identity.UUID) error {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = tx.Session(id) })
	if !AwaitsVerdict(s) {
		return nil
	}
	owners := s.Owners
	if s.Times.Unpaid {
		if err := svc.Engine.Settle(ctx); err != nil { // what the last attempt held and didn't need can pay for this one
			return err
		}
		owners.Programme, owners.TAG = accounting.Party{}, accounting.Party{} // its proposal may be in another programme by now
		owners = audit.Lineage(ctx, svc.Node, owners)
	}
	timeout := site.RecordPatience
	if svc.Record.Status().Leader == "" { // other jobs may not need the record, and must not wait behind this one
		timeout = 0
	}
	err := svc.billing.FundedWithin(ctx, timeout, owners, func(f billing.Funds) (err error) {
		svc.Engine.Decide(func(tx *engine.Tx) {
			if current := tx.Session(id); AwaitsVerdict(current) && current.Times.Unpaid == s.Times.Unpaid { // else another call follows
				err = svc.resume(tx, current, f)
			}
		})
		return err
	})
	v := problem.VerdictOf(err)
	if v.IsPlaced() || ctx.Err() != nil {
		return nil
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); AwaitsVerdict(s) {
			svc.SetAside(tx, s, v)
		}
	})
	return nil
}

// resume pays for the next start of a job, and lets one that is set aside go on. The error says what is in its way.
func (svc *Service) resume(tx *engine.Tx, s *store.Session, f billing.Funds) error {
	start, v := svc.outlook(tx, s)
	if !v.IsPlaced() {
		return v
	}
	planned, wasAside := svc.plannedAt(tx, s, start), s.Obstacle != nil
	var payment Payment
	switch {
	case s.Times.Unpaid:
		planned.Owners = f.Owners
		var err error
		if payment, err = svc.Pay(tx, s, &planned, f, FurtherStart); err != nil {
			return err
		}
	case !svc.billing.HoldLasts(tx, f, &planned):
		svc.Reconsider(svc.DropHold(tx, s, s.Times.Paid).ID) // once the record has that money back
		return nil
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Times.Unweighed = false
		payment.Apply(s, tx.Now())
		store.ClearObstacle(s)
	})
	payment.Record(tx, s)
	if wasAside && store.Repeats(s) {
		svc.bookNext(tx, s, max(tx.Now(), s.NotBefore), news{template: "the series continues"})
		return nil
	}
	svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	return nil
}

// outlook returns when a job that awaits a verdict could start, and the verdict on that start.
func (svc *Service) outlook(tx *engine.Tx, s *store.Session) (start scheduling.Instant, v verdict.Verdict) {
	if s.Obstacle == nil { // it was judged as it got its time
		return max(tx.Now(), s.Plan.Start), v
	}
	start = max(tx.Now(), s.NotBefore)
	if o := s.Obstacle; o.Cause == verdict.InputDown && tx.Now() < o.Until { // only an attempt can tell whether it has returned
		return start, o.Verdict
	}
	if store.Repeats(s) {
		_, slot, v := svc.nextSlot(tx, s, start)
		if !v.IsPlaced() {
			return start, v
		}
		start = slot.Start
	}
	return start, svc.judgeStart(tx, s, start, FurtherStart)
}

func (svc *Service) trackAside(tx *engine.Tx, s *store.Session) {
	if s.In(store.Waiting) && store.ObstacleOf(s) != nil {
		svc.state(tx).aside[s.ID] = true
	} else {
		delete(svc.state(tx).aside, s.ID)
	}
}

// reconsiderAll is called when the rules, the executors or their hours have changed.
func (svc *Service) reconsiderAll(tx *engine.Tx) {
	for id := range svc.state(tx).aside {
		svc.Reconsider(id)
	}
}

// SetAsideJobs counts the jobs that wait for an obstacle or for room. The scheduler has them as held.
func (svc *Service) SetAsideJobs(tx *engine.Tx) int {
	return len(svc.state(tx).aside) + svc.AwaitingRoom(tx)
}
