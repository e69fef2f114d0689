package brokered

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
	"starling/scheduling"
)

// progress copies a phase before the end.
func (f *follower) progress(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	now, phase := tx.Now(), r.Phase
	switch phase {
	case ivoa.SessionAccepted, ivoa.SessionPreparing:
		if s.Attempt.Running != 0 { // the wait for another try fell between two polls
			phase = ivoa.SessionWaiting
		} else if phase == ivoa.SessionAccepted {
			return s
		}
	case ivoa.SessionAvailable, ivoa.SessionRunning: // the reference stays AVAILABLE while the program runs
		phase = ivoa.SessionRunning
		if s.Phase == ivoa.SessionReleasing {
			phase = ivoa.SessionWaiting
		}
	}
	// The bound keeps a broker that goes back and forth from filling the store.
	if s.Phase == phase || len(s.Trail) >= store.MaxSteps || phase != ivoa.SessionWaiting && !store.Precedes(s.Phase, phase) {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		store.Advance(s, phase, now)
		s.Remote = new(*s.Remote)
		switch {
		case phase == ivoa.SessionWaiting: // the broker tries it again
			s.Attempt.Running, s.Remote.Ended = 0, 0
			store.Fire(s, store.EventWait, now)
			fallthrough
		case phase == ivoa.SessionPreparing: // the phase's time limit counts from the plan
			s.Plan = s.Plan.StartingAt(max(s.Plan.Start, now))
		case s.Attempt.Running == 0:
			s.Attempt.Running = startOf(s, r, now, now)
			s.Plan = s.Plan.StartingAt(s.Attempt.Running.Add(-s.Plan.Preparing))
		}
	})
}

// noteRestart moves a session's start to that of a second run, which has begun without a wait that a poll has seen.
func noteRestart(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	earliest := s.Attempt.Running.Add(doubtFor) // a smaller difference may be that of the clocks
	started := plausible(r.Started, earliest, tx.Now(), tx.Now())
	if s.Attempt.Running == 0 || r.Started.Before(earliest.Time()) || started < earliest || len(s.Trail) >= store.MaxSteps {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		s.Remote = new(*s.Remote)
		s.Attempt.Running, s.Remote.Ended, s.Plan = started, 0, s.Plan.StartingAt(started.Add(-s.Plan.Preparing))
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "{site} has started the program again", "site", string(s.Remote.Broker))
	})
}

// noteEnd stops the bill at the first report that the program has ended. A cancel or a restart may come before the output.
func (f *follower) noteEnd(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	if s.Remote.Ended != 0 || r.Phase != ivoa.SessionReleasing && !store.Terminal(r.Phase) {
		return s
	}
	seen := tx.Now()
	if f.last.Phase != "" && s.Remote.SilentSince == 0 { // the poll may have waited behind the downloads of other sessions
		seen = min(seen, f.heard.Add(scheduling.SpanOf(maxPoll)))
	}
	ended := plausible(r.Ended, cmp.Or(s.Attempt.Running, earliestStart(s)).Add(-doubtFor), tx.Now(), seen) // its clock may be slow
	return tx.Change(s, func(s *store.Session) { chargeUntil(s, ended) })
}

// chargeUntil stops a session's bill at an instant, unless it has stopped earlier.
func chargeUntil(s *store.Session, until scheduling.Instant) {
	s.Remote = new(*s.Remote)
	s.Remote.Ended = min(cmp.Or(s.Remote.Ended, until), until)
}

// finish copies the end of a session. It was last seen alive at an instant.
func (f *follower) finish(tx *engine.Tx, s *store.Session, r foreign.Report, seen scheduling.Instant) *store.Session {
	now := tx.Now()
	began := s.Attempt.Running
	if began == 0 && (r.Phase == ivoa.SessionCompleted || !r.Started.IsZero()) { // between two polls, or while this node was down
		// Neither the planned start nor an answer before a silence is evidence: the broker may have been jammed until now.
		seen = max(seen, cmp.Or(s.Remote.Ended, now).Add(-scheduling.SpanOf(maxPoll)))
		began = startOf(s, r, now, seen)
	}
	return tx.Change(s, func(s *store.Session) {
		s.Attempt.Running, s.ExitCode = began, r.ExitCode
		end := store.EventFail
		switch r.Phase {
		case ivoa.SessionCompleted:
			end = store.EventComplete
		case ivoa.SessionCancelled:
			end = store.EventCancel
		}
		if r.Phase == ivoa.SessionCompleted {
			passOnWarnings(s, r, now)
		}
		if f.lacksOutput(s) {
			level := ivoa.LevelWarn
			if errors.As(f.uncopied, new(errPartial)) && end == store.EventComplete {
				level, end = ivoa.LevelError, store.EventFail
			}
			f.tellUncopied(s, now, level)
		}
		chargeUntil(s, plausible(r.Ended, began, now, now))
		if r.Phase != ivoa.SessionCompleted {
			store.Tell(s, now, ivoa.LevelError, "{site} reports that it is {phase}: {reason}",
				"site", string(s.Remote.Broker), "phase", string(r.Phase), "reason", cmp.Or(r.Complaint, "it doesn't say why"))
		}
		store.Fire(s, end, now)
	})
}

// plausible is a time that a broker reports, if it lies within bounds, and otherwise a fallback.
func plausible(reported time.Time, from, to, fallback scheduling.Instant) scheduling.Instant {
	if reported.Before(from.Time()) || reported.After(to.Time()) {
		return fallback
	}
	return scheduling.InstantOf(reported)
}

// startOf is the start that a broker reports, if that is plausible. A slow clock may put a first run before its acceptance.
func startOf(s *store.Session, r foreign.Report, now, fallback scheduling.Instant) scheduling.Instant {
	earliest := earliestStart(s)
	if slices.ContainsFunc(s.Trail, func(step store.Step) bool { return step.Phase == ivoa.SessionRunning }) {
		return plausible(r.Started, earliest, now, fallback)
	}
	return max(earliest, plausible(r.Started, earliest.Add(-doubtFor), now, fallback))
}

// earliestStart is when a session was accepted, or last began to wait. A broker may go on reporting the start of an earlier run.
func earliestStart(s *store.Session) scheduling.Instant {
	for _, step := range slices.Backward(s.Trail) {
		if step.Phase == ivoa.SessionWaiting {
			return step.At
		}
	}
	return enteredAt(s, ivoa.SessionAccepted)
}

// enteredAt is when a session first had a phase, or else when it was created.
func enteredAt(s *store.Session, phase ivoa.SessionPhase) scheduling.Instant {
	for _, step := range s.Trail {
		if step.Phase == phase {
			return step.At
		}
	}
	return s.Created
}
