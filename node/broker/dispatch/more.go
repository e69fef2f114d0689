package dispatch

import (
	"fmt"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A session with the option RetryWithMore is requeued with twice the memory or time that it ran out of. It is placed
// again, so the sites judge and price its new size.

// more returns what a session asks for after an attempt; zero if it isn't tried again with more. Its user is told if
// something forbids that.
func (a *Attempt) more(tx *engine.Tx, s *store.Session, c despatch.Completion) (_ *store.Session, more wire.Change) {
	switch {
	case s.RetryFor == nil || s.NoRestart || store.Terminal(s.Phase) || achieved(c):
		return s, more
	case a.timedOut(c):
		more.Duration = store.Duration(2 * s.Plan.Duration)
	case c.Failure.IsOutOfMemory():
		more.Memory = ivoa.Exactly(2 * max(1, s.Plan.PerMachine().Memory))
	default:
		return s, more
	}
	obstacle := store.WhyUnchangeable(s)
	if s.Revision.Retries >= s.RetryWithMore {
		obstacle = fmt.Sprintf("--retry-with-more %d is used up", s.RetryWithMore)
	}
	if obstacle == "" {
		return s, more
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "it is not tried again with more: {reason}", "reason", obstacle)
	}), wire.Change{}
}

// tryWithMore has a session placed again after an attempt that ran for so long.
func (svc *Service) tryWithMore(tx *engine.Tx, s *store.Session, more wire.Change, ran scheduling.Span) {
	lacked := "time"
	if more.Memory != nil {
		lacked = "memory"
	}
	tx.Change(s, func(s *store.Session) {
		s.Tries--
		s.Revision.Retries++
		s.Requeued = requeuedAfter(s, ran)
		store.Defer(s, *s.RetryFor, svc.Mint.New(tx.Now()), tx.Now())
		store.Revise(s, more, fmt.Sprintf("attempt %d ran out of %s; the next asks for %s", s.Attempt.Number, lacked, more), tx.Now())
		s.Deferred.RanOutOf, s.Deferred.ByOperator = lacked, s.Priority == scheduling.Urgent // this site has allowed that
	})
	tx.Record(svc.billing.VoidHold(s, tx.Now())...)
}
