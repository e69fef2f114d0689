package brokered

import (
	"cmp"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
	"starling/scheduling"
)

// noteRestart moves a session's start to that of a second run, which has begun without a wait that a poll has seen.
func noteRestart(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	earliest := s.Attempt.Running.Add(doubtFor) // a smaller difference may be that of the clocks
	started := plausible(r.Started, earliest, tx.Now(), tx.Now())
	if s.Attempt.Running == 0 || r.Started.Before(earliest.Time()) || started < earliest || len(s.Trail) >= store.MaxSteps {
		return s
	}
	return change(tx, s, func(s *store.Session) {
		s.Attempt.Running, s.Remote.Ended, s.Plan = started, 0, s.Plan.StartingAt(started.Add(-s.Plan.Preparing))
		tell(s, tx.Now(), ivoa.LevelWarn, "{site} has restarted the program")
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
	return change(tx, s, func(s *store.Session) { s.Remote.Ended = ended })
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
