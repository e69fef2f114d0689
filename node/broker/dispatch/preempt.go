package dispatch

import (
	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// preempt stops a running session for an urgent one. The scheduler has cut its booking at the deadline.
func (svc *Service) preempt(tx *engine.Tx, s *store.Session, deadline scheduling.Instant) {
	a := svc.state(tx).attempts[s.Attempt.Ref]
	if canVacate(s) {
		a.vacate(tx, s)
		return
	}
	tx.Change(s, func(s *store.Session) {
		s.Attempt.Stop, s.Plan.End = despatch.StopPreempted, min(s.Plan.End, deadline)
		store.Fire(s, store.EventStop, tx.Now())
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "an urgent job needs the machine: this job is stopped, and "+afterStop(s))
	})
	svc.Counts.Preemptions.WithLabelValues(s.Priority.String()).Inc()
	a.orderDurably(tx, despatch.Stop{Reason: despatch.StopPreempted, Message: "an urgent job needs the machine", Deadline: deadline.Time()})
}

// drain takes back the sessions that wait in a batch system where a closure applies, and preempts those that run once the
// closure says so. Those whose programs have ended may send their results.
func (svc *Service) drain(tx *engine.Tx, c store.Closure) {
	why := string(svc.Name) + " is drained for maintenance" + booking.Because(c)
	if !c.Executor.IsZero() {
		why = "its executor is drained for maintenance" + booking.Because(c)
	}
	for _, a := range svc.state(tx).attempts {
		s := tx.Session(a.Session)
		if !appliesTo(c, s) {
			continue
		}
		if s = svc.withdraw(tx, s); c.StopAt == 0 || c.StopAt > tx.Now() || !s.In(store.StageRunning) || store.ProgramEnded(s) {
			continue
		}
		tx.Change(s, func(s *store.Session) {
			s.Attempt.Stop, s.Attempt.Drained = despatch.StopPreempted, true
			store.Fire(s, store.EventStop, tx.Now())
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "{reason}: this job is stopped, and "+afterStop(s), "reason", why)
		})
		a.orderDurably(tx, despatch.Stop{Reason: despatch.StopPreempted, Message: why, Deadline: a.StopBy(s)})
	}
}

func afterStop(s *store.Session) string {
	if s.NoRestart {
		return "fails, since it must not run twice"
	}
	begun := *s
	store.Begin(&begun)
	if s.Plan.NotAfter != 0 && (s.Attempt.Running == 0 || !begun.Terms.Begun) && !store.Repeats(s) {
		return "will run again unless the latest start in its request prevents that"
	}
	return "will run again"
}

// orderDurably orders a stop once the transaction is durable. After a crash, an executor that had the order first would
// seem to have failed.
func (a *Attempt) orderDurably(tx *engine.Tx, stop despatch.Stop) {
	tx.OnDurable(func() {
		a.svc.Engine.Decide(func(tx *engine.Tx) {
			if a.svc.state(tx).attempts[a.Ref] == a {
				a.Order(tx, stop)
			}
		})
	})
}

// preemptionOf says why a session's attempt was preempted.
func preemptionOf(s *store.Session) string {
	if s.Attempt.Withdrawn {
		return "taken back from its batch system"
	}
	if s.Attempt.Drained {
		return "stopped for a drain"
	}
	return "preempted by an urgent job"
}

// wasPreempted reports whether a session's attempt was stopped for an urgent job or a drain, and not cancelled since.
func wasPreempted(s *store.Session) bool {
	return s.Attempt.Stop == despatch.StopPreempted && !store.Terminal(s.Phase)
}

// waive records a preempted attempt without usage or charges, and returns the note that says so.
func waive(s *store.Session, c *accounting.CompleteAttempt) accounting.Command {
	lost := c.Basis.End.Time().Sub(c.Basis.Start.Time())
	c.Resources = nil
	return accounting.AddNote{
		Ref: c.Ref, Key: "preempted", Time: c.Recorded,
		Text: preemptionOf(s) + " after " + text.Duration(lost) + "; not charged",
	}
}
