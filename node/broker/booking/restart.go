package booking

import (
	"context"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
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

// A retry, a requeue and the next execution of a series are further starts of a job that this site has. The rules, the
// quotas and the funds of the moment bind them as they bind the first (promise 26). A job that meets an obstacle is set
// aside: it has no slot and takes nothing of a quota, and is judged again until the obstacle has gone.

// Restart places another attempt of a job, at from or later, and returns the job.
func (svc *Service) Restart(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	return svc.review(tx, svc.Place(tx, s, from))
}

// review judges a further start that has just got its time. The record isn't read in a transaction, so funds are judged
// a moment later, by reconsider.
func (svc *Service) review(tx *engine.Tx, s *store.Session) *store.Session {
	if !s.In(store.Waiting) {
		return s
	}
	if v := svc.judge(tx, s, s.Plan.Start); !v.IsPlaced() {
		return svc.SetAside(tx, s, v)
	}
	if s.Times.Unpaid {
		svc.Reconsider(s.ID)
	}
	return s
}

// judge applies the site's rules and quotas, and the user's cost limits, to a job that is to start at an instant, or now if
// that has passed.
func (svc *Service) judge(tx *engine.Tx, s *store.Session, start scheduling.Instant) verdict.Verdict {
	planned := svc.plannedAt(tx, s, max(start, tx.Now()))
	var v verdict.Verdict
	// An earlier release has kept no roles, without which the rules might deny what they have allowed.
	d, no := svc.RulesOn(tx, &planned)
	if no != nil && s.Admission != nil {
		v = no.Verdict
	}
	if v.Cause == verdict.Unfit && svc.priceVaries(s, start) && svc.allowedAtLaterPrice(tx, d, &planned) {
		v.Cause = verdict.Hours
	}
	v = v.And(svc.withinLimit(tx, &planned))
	return v.And(problem.VerdictOf(svc.OverQuota(tx, s, planned.Plan)))
}

// mayStart reports whether a job may start that has its turn at an executor. If not, it is set aside. A further start
// is judged again here, since the rules may have changed. So is a first one whose time nobody knew.
func (svc *Service) mayStart(tx *engine.Tx, s *store.Session, e *Executor) bool {
	isUnforeseen := s.Plan.Unreserved || tx.Now().Sub(store.NotBefore(s)) > svc.Lease()
	isJudged := s.Attempt.Number > 0 || isUnforeseen && s.TimeBound
	if isJudged || isUnforeseen && svc.Policy().JudgesTimes() { // TimeBound can miss a ban of less than an hour
		v := svc.judge(tx, s, s.Plan.Start)
		if v.Cause == verdict.Hours || isJudged && !v.IsPlaced() {
			svc.SetAside(tx, s, v)
			return false
		}
	}
	// With an expression, a delay of seconds can change the price of the whole run.
	if !isJudged && (isUnforeseen || svc.billing.TariffOf(s).ByTime()) {
		if v := svc.withinLimit(tx, new(svc.plannedAt(tx, s, tx.Now()))); !v.IsPlaced() {
			svc.SetAside(tx, s, v)
			return false
		}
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
func (svc *Service) RunReconsiderer(ctx context.Context) { svc.reconsiderer.Run(ctx) }

// AwaitsVerdict reports whether a job, which may be nil, is one for Reconsider.
func AwaitsVerdict(s *store.Session) bool {
	return s.In(store.Waiting) && !s.Held && (s.Times.Unpaid || s.Obstacle != nil)
}

// storePause is when a job is judged again after the store has failed.
const storePause = 10 * time.Second

func (svc *Service) reconsider(ctx context.Context, id identity.UUID) error {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = tx.Session(id) })
	if !AwaitsVerdict(s) {
		return nil
	}
	if err := svc.Engine.Settle(ctx); err != nil { // what the last attempt held and didn't need can pay for this one
		return err
	}
	owners := s.Owners
	if s.Times.Unpaid { // its proposal may be in another programme by now
		owners.Programme, owners.TAG = accounting.Party{}, accounting.Party{}
		owners = audit.Lineage(ctx, svc.Record, owners)
	}
	timeout := site.RecordPatience
	if svc.Record.Status().Leader == "" { // other jobs may not need the record, and must not wait behind this one
		timeout = 0
	}
	err := svc.billing.FundedWithin(ctx, timeout, owners, func(f billing.Funds) (err error) {
		svc.Engine.Decide(func(tx *engine.Tx) { err = svc.resume(tx, tx.Session(id), f) })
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
	if !AwaitsVerdict(s) {
		return nil
	}
	start, o := s.Plan.Start, s.Obstacle
	if o != nil {
		var v verdict.Verdict
		if start, v = svc.outlook(tx, s); !v.IsPlaced() {
			return v
		}
	}
	if s.Times.Unpaid {
		var err error
		if s, err = svc.pay(tx, s, f, start); err != nil {
			return err
		}
	}
	if o != nil {
		s = tx.Change(s, store.ClearObstacle)
	}
	if o != nil && store.Repeats(s) {
		svc.bookNext(tx, s, max(tx.Now(), s.NotBefore), news{template: "the series continues"})
		return nil
	}
	svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	return nil
}

// outlook returns when a job that is set aside could start, and the verdict on that start.
func (svc *Service) outlook(tx *engine.Tx, s *store.Session) (start scheduling.Instant, v verdict.Verdict) {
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
	return start, svc.judge(tx, s, start)
}

// pay places the hold of a job's next start. The error is a *billing.Lacking, or says which limit forbids it.
func (svc *Service) pay(tx *engine.Tx, s *store.Session, f billing.Funds, start scheduling.Instant) (*store.Session, error) {
	now, planned := tx.Now(), svc.plannedAt(tx, s, start)
	planned.Owners = f.Owners
	if v := svc.withinLimit(tx, &planned); !v.IsPlaced() {
		return nil, v
	}
	v := svc.billing.Weigh(tx, f, &planned)
	draws, spent, err := svc.billing.Draw(tx, f, v)
	if err != nil {
		return nil, err
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Times.Unpaid, s.Times.Hold, s.Period, s.Billing = false, svc.Mint.New(now), v.Period, v.Terms
		s.Tariff = planned.Tariff
		s.Owners.Programme, s.Owners.TAG = f.Owners.Programme, f.Owners.TAG
		if v.Overdrawn != nil {
			s.Messages = store.AppendMessage(s.Messages, v.Overdrawn.Message(now, ivoa.LevelWarn))
		}
	})
	svc.billing.KeepAllowances(tx, spent...)
	svc.billing.KeepTariff(tx)
	tx.Record(svc.billing.PlaceHold(s, v.Estimate, draws, f, now))
	return s, nil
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
