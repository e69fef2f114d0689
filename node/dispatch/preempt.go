package dispatch

import (
	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// preempt stops a running session for an urgent one. The scheduler has cut its booking at the deadline.
func (svc *Service) preempt(tx *engine.Tx, s *store.Session, deadline scheduling.Instant) {
	a := svc.state(tx).attempts[s.Attempt.Ref]
	tx.Change(s, func(s *store.Session) {
		s.Attempt.Stop, s.Plan.End = despatch.StopPreempted, min(s.Plan.End, deadline)
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "an urgent job needs the machine: this one is stopped, and will run again")
	})
	svc.Counts.Preemptions.WithLabelValues(s.Priority.String()).Inc()
	// After a crash, an executor that had the order first would seem to have failed.
	tx.OnDurable(func() {
		svc.Engine.Decide(func(tx *engine.Tx) {
			if svc.state(tx).attempts[a.Ref] == a {
				a.Order(tx, despatch.Stop{Reason: despatch.StopPreempted, Message: "an urgent job needs the machine", Deadline: deadline.Time()})
			}
		})
	})
}

// wasPreempted reports whether a session's attempt was stopped for an urgent job, and not cancelled since.
func wasPreempted(s *store.Session) bool {
	return s.Attempt.Stop == despatch.StopPreempted && !store.Terminal(s.Phase)
}

// waive records a preempted attempt without usage or charges, and returns the note that says so.
func waive(c *accounting.CompleteAttempt, lost scheduling.Span) accounting.Command {
	c.Resources = nil
	return accounting.AddNote{
		Ref: c.Ref, Key: "preempted", Time: c.Recorded,
		Text: "preempted by an urgent job after " + text.Duration(lost.Duration()) + "; not charged",
	}
}
