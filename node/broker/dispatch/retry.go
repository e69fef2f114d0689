package dispatch

import (
	"slices"
	"strconv"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Whether an attempt that came to nothing is followed by another is decided in this file
// alone: sessions.attempts says how many there may be, an executor that was lost asks for
// another by being lost, and one that reports asks for it, or not. One that has reached a
// limit of its job is the subject of requeue.go and more.go.

// triesLeft reports whether a session may be despatched once more.
func (svc *Service) triesLeft(s *store.Session) bool {
	return !store.Terminal(s.Phase) && !s.NoRestart && (s.Tries < svc.Sessions.Attempts || wasPreempted(s))
}

// mayTryAgain decides whether a session that its executor gave up is to be
// despatched again.
func (a *Attempt) mayTryAgain(s *store.Session, c despatch.Completion) bool {
	if wasPreempted(s) {
		return !achieved(c) && !s.NoRestart
	}
	return c.Failure != nil && (c.Failure.Retry || a.wasCutOff(s)) && (c.Outcome == despatch.Failed || c.Outcome == despatch.Abandoned) &&
		(a.Stop == nil || a.Stop.Reason == despatch.StopMachineFailed) &&
		(a.svc.triesLeft(s) || c.ExitCode == nil && leftUntouched(s, c.Failure) && s.Tries < a.svc.Sessions.Attempts)
}

// leftUntouched reports whether an attempt has certainly failed before its program could change the directory that it
// mounts live. Such a job may be tried again despite NoRestart, which it has by default. Nobody can be certain of an
// attempt that is lost, that a batch system has had, or that has other machines.
func leftUntouched(s *store.Session, f *despatch.Failure) bool {
	mountsLive := slices.ContainsFunc(s.Staging, func(data store.Staging) bool { return data.Live && data.Location != "" })
	return mountsLive && !store.Terminal(s.Phase) &&
		s.Attempt.Running == 0 && s.Attempt.Queued == 0 && s.Plan.Machines <= 1 && f.Code != despatch.CodeLost
}

// NoteUnreachableInput notes that a session's attempt has asked for a file at a node that is down. A request that an
// order to stop has cut short shows nothing of that node.
func (svc *Service) NoteUnreachableInput(s *store.Session) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a := svc.state(tx).attempts[s.Attempt.Ref]; a != nil && a.Stop == nil && !a.membersStopped {
			a.inputUnreachable = true
		}
	})
}

// awaitsInput reports whether an attempt has failed before its program started, for want of such a
// file. It is then neither counted nor charged: the session waits for that node, without its cores.
func (a *Attempt) awaitsInput(s *store.Session, c despatch.Completion) bool {
	return a.inputUnreachable && s.Attempt.Running == 0 && !achieved(c) && c.Failure != nil && c.Failure.Retry &&
		(a.Stop == nil || a.Stop.Reason == despatch.StopMachineFailed) && !store.Terminal(s.Phase) && !wasPreempted(s) && s.Unheard < maxUnheard
}

// awaitInput books such a session anew. The pauses grow slowly, so that it starts soon after
// the node's return; all of them together are seven hours.
func (svc *Service) awaitInput(tx *engine.Tx, s *store.Session, why string) {
	s = tx.Change(s, func(s *store.Session) {
		s.Tries--
		s.Unheard++
	})
	svc.tryAgain(tx, s, why+", and is neither counted nor charged", firstPause*scheduling.Span(s.Unheard))
}

// wasCutOff reports whether the node was restarted while the engine of a workflow was at work:
// it may have failed for want of it, and goes on where it was when it is started again.
func (a *Attempt) wasCutOff(s *store.Session) bool {
	return s.For != nil && s.Attempt.Started < a.svc.began
}

// Bounds of the pause after a failure for which the executor wants none in particular.
// It grows with each: what was away for a moment mustn't cost a session all
// its attempts.
const (
	firstPause = 5 * scheduling.Second
	mostPause  = 10 * scheduling.Minute
)

// veto is how long after a failed attempt a session isn't tried again.
func veto(s *store.Session, c despatch.Completion) scheduling.Span {
	switch {
	case c.Failure == nil:
		return 0
	case c.Failure.VetoSeconds > 0:
		return scheduling.Span(c.Failure.VetoSeconds) * scheduling.Second
	case !c.Failure.Retry:
		return 0
	}
	return backoff.Delay(firstPause, mostPause, 2*(max(s.Tries, 1)-1))
}

// excusedPause is the veto after an excused attempt: none if another executor is likely to do better. Otherwise it
// leaves time to move the session to another site.
func (svc *Service) excusedPause(tx *engine.Tx, s *store.Session) scheduling.Span {
	if s.Failures.AtSite == 1 && svc.booking.AlternativesFor(tx, s).Untried > 0 {
		return 0
	}
	return min(firstPause*scheduling.Span(s.Failures.AtSite), 30*scheduling.Second)
}

// tryAgain books a session anew, after a veto, and tells those who watch it why,
// and when it is tried next. One that can't begin as late as that has failed.
func (svc *Service) tryAgain(tx *engine.Tx, s *store.Session, why string, veto scheduling.Span) *store.Session {
	now := tx.Now()
	preempted := wasPreempted(s)
	if preempted {
		why, veto = "was "+preemptionOf(s)+", and is neither counted nor charged", 0
	}
	if preempted && s.Attempt.Withdrawn {
		veto = withdrawnPause
	}
	s = tx.Change(s, func(s *store.Session) {
		if s.NotBefore = now.Add(veto); preempted {
			s.Tries--
		} else if m := s.Attempt.FailedMember(); m != nil {
			s.Avoid = m.Executor
		} else {
			s.Avoid = s.Attempt.Executor
		}
	})
	s = svc.booking.Place(tx, s, now.Add(veto))
	if store.Terminal(s.Phase) {
		return tx.Change(s, func(s *store.Session) {
			s.Messages = store.AppendMessage(s.Messages, store.AttemptMessage(s, ivoa.LevelWarn, why, now))
		})
	}
	next := "next try at {start}"
	if s.Plan.Queued && veto == 0 || preempted && (s.Plan.Start < now || s.Attempt.Withdrawn) { // a start in the past: no executor takes work
		next = "it is back in the queue"
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, now, ivoa.LevelWarn, "attempt {attempt} {reason}; "+next, "attempt", strconv.Itoa(s.Attempt.Number), "reason", why,
			"start", ivoa.FormatInstant(s.Plan.Start.Time()))
	})
}
