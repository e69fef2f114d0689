package dispatch

import (
	"context"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// A job that waits in a batch system is taken back to be held, changed or moved, and for a drain. To its executor that is
// a preemption, which executors of every release obey.

const (
	// withdrawTimeout allows the batch system to cancel a job and to list it once more.
	withdrawTimeout = 8 * time.Second
	// withdrawnPause is how long the job then waits here at least, so that whoever took it back can act.
	withdrawnPause = 5 * scheduling.Second
	pollInterval   = 100 * time.Millisecond
)

// Withdraw takes a session back if it is [store.Withdrawable], and waits until its attempt has ended. Any other is left alone.
func (svc *Service) Withdraw(ctx context.Context, job *store.Session) error {
	ctx, cancel := context.WithTimeout(ctx, withdrawTimeout)
	defer cancel()
	for {
		var leaving bool
		svc.Engine.Decide(func(tx *engine.Tx) {
			s := svc.withdraw(tx, tx.Session(job.ID))
			leaving = s.In(store.StageStopping) && s.Attempt.Withdrawn || svc.isBeingSubmitted(tx, s)
		})
		if !leaving {
			return nil
		}
		if !backoff.Sleep(ctx, pollInterval) {
			return problem.New(problem.CodeUnavailable, "the job is waiting in a batch system, which hasn't released it yet; try again")
		}
	}
}

// AwaitFirstReport waits while a job is with an executor that hasn't said yet whether it starts the job or queues it in a
// batch system. It reports whether it has waited.
func (svc *Service) AwaitFirstReport(ctx context.Context, job identity.UUID) (waited bool) {
	for {
		var unreported bool
		svc.Engine.Decide(func(tx *engine.Tx) {
			s := tx.Session(job)
			unreported = isJustDespatched(s, tx.Now()) && store.Precedes(s.Phase, ivoa.SessionPreparing)
		})
		if !unreported || !backoff.Sleep(ctx, pollInterval) {
			return waited
		}
		waited = true
	}
}

func isJustDespatched(s *store.Session, now scheduling.Instant) bool {
	return s.In(store.StageRunning) && s.Attempt.Queued == 0 && s.Attempt.Running == 0 && now.Sub(s.Attempt.Started) < scheduling.SpanOf(withdrawTimeout/2)
}

// isBeingSubmitted reports whether a batch system has just been given a session, and hasn't said yet whether it waits there.
func (svc *Service) isBeingSubmitted(tx *engine.Tx, s *store.Session) bool {
	if !isJustDespatched(s, tx.Now()) {
		return false
	}
	e := svc.booking.Executors(tx)[s.Attempt.Executor]
	return e != nil && e.Registration.Elsewhere
}

// withdraw orders the stop of a session that is [store.Withdrawable], and returns it as it is then.
func (svc *Service) withdraw(tx *engine.Tx, s *store.Session) *store.Session {
	if !store.Withdrawable(s) {
		return s
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Attempt.Stop, s.Attempt.Withdrawn = despatch.StopPreempted, true
		store.Fire(s, store.EventStop, tx.Now())
	})
	a := svc.state(tx).attempts[s.Attempt.Ref]
	a.orderDurably(tx, despatch.Stop{Reason: despatch.StopPreempted, Message: "the node is withdrawing the job", Deadline: a.StopBy(s)})
	return s
}

// withdrawIfDrained takes a session back whose executor takes no new work.
func (svc *Service) withdrawIfDrained(tx *engine.Tx, s *store.Session) {
	for _, c := range svc.booking.Closures(tx) {
		if c.Covers(tx.Now()) && appliesTo(c, s) {
			s = svc.withdraw(tx, s)
		}
	}
}

func appliesTo(c store.Closure, s *store.Session) bool {
	return c.Executor.IsZero() || s.Attempt.RunsOn(c.Executor)
}
