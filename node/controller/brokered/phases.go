package brokered

import (
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
)

// reported takes in what the broker says.
func (f *follower) reported(tx *engine.Tx, s *store.Session, r foreign.Report) {
	now, before := tx.Now(), f.heard
	f.heard = now
	if s.Remote.SilentSince != 0 || says(s, silenceTemplate) {
		f.returned = now
		if now.Sub(before) >= doubtFor {
			f.overdue = 0
		}
		s = change(tx, s, func(s *store.Session) {
			s.Remote.SilentSince, s.Messages = 0, store.WithoutMessage(s.Messages, silenceTemplate)
		})
	}
	if r.Phase != ivoa.SessionOffered {
		f.doubted = 0
	}
	switch {
	case store.Terminal(s.Phase) && store.Terminal(r.Phase):
		s = change(tx, s, func(s *store.Session) {
			passOnWarnings(s, r, now)
			if f.lacksOutput(s) {
				tellUncopied(s, now, ivoa.LevelWarn, f.uncopied.Error())
			}
		})
		f.close(tx, f.noteUncancelled(tx, s, r))
	case store.Terminal(s.Phase) && r.Phase == ivoa.SessionOffered && now.Sub(f.changed) >= doubtFor:
		f.close(tx, s) // no acceptance is on its way any more, so nothing will run
	case store.Terminal(s.Phase):
		f.keepCancelling(tx, s)
	case r.Phase == ivoa.SessionOffered:
		if f.doubtEnds(now) {
			f.fail(tx, s, "{site} hasn't acted on the acceptance of its offer; request new offers")
		}
	case s.Attempt.Ref.IsZero() && (r.Phase == ivoa.SessionRejected || r.Phase == ivoa.SessionExpired):
		f.close(tx, f.fail(tx, s, "the offer from {site} was {phase} there before the acceptance arrived; ask again", "phase", string(r.Phase)))
	case store.Terminal(r.Phase):
		f.close(tx, f.finish(tx, s, r, before))
	default:
		f.enforceLimit(tx, f.progress(tx, s, r), r)
	}
}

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
	return change(tx, s, func(s *store.Session) {
		store.Advance(s, phase, now)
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
