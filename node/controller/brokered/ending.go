package brokered

import (
	"cmp"
	"errors"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
	"starling/scheduling"
)

// finish copies the end of a session. It was last seen alive at an instant.
func (f *follower) finish(tx *engine.Tx, s *store.Session, r foreign.Report, seen scheduling.Instant) *store.Session {
	now := tx.Now()
	began := s.Attempt.Running
	if began == 0 && (r.Phase == ivoa.SessionCompleted || !r.Started.IsZero()) { // between two polls, or while this node was down
		// Neither the planned start nor an answer before a silence is evidence: the broker may have been jammed until now.
		seen = max(seen, cmp.Or(s.Remote.Ended, now).Add(-scheduling.SpanOf(maxPoll)))
		began = startOf(s, r, now, seen)
	}
	return change(tx, s, func(s *store.Session) {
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
			tellUncopied(s, now, level, f.uncopied.Error())
		}
		ended := plausible(r.Ended, began, now, now)
		s.Remote.Ended = min(cmp.Or(s.Remote.Ended, ended), ended)
		if r.Phase != ivoa.SessionCompleted {
			tell(s, now, ivoa.LevelError, "{site} reports that it is {phase}: {reason}", "phase", string(r.Phase), "reason", cmp.Or(r.Complaint, "no reason was given"))
		}
		store.Fire(s, end, now)
	})
}

// fail ends a session that the broker hasn't ended.
func (f *follower) fail(tx *engine.Tx, s *store.Session, template string, pairs ...string) *store.Session {
	if store.Terminal(s.Phase) {
		return s
	}
	return change(tx, s, func(s *store.Session) {
		s.Messages = store.WithoutMessage(s.Messages, silenceTemplate)
		tell(s, tx.Now(), ivoa.LevelError, template, pairs...)
		store.Fire(s, store.EventFail, tx.Now())
	})
}

const cancelTemplate = "{site} hasn't confirmed the end yet, and the program may still run there. It is told again"

// keepCancelling handles a session that has ended here, and isn't known to have at the broker.
func (f *follower) keepCancelling(tx *engine.Tx, s *store.Session) {
	switch now := tx.Now(); {
	case now > max(s.Plan.End, s.Modified).Add(cancelFor):
		f.Log.Error("another broker never confirmed the end of a session", "broker", s.Remote.Broker, "session", s.ID.String(), "remote", s.Remote.ID.String())
		f.giveUp(tx, change(tx, s, func(s *store.Session) {
			tell(s, now, ivoa.LevelWarn, "{site} never confirmed the end of the job")
		}))
	case !says(s, cancelTemplate):
		change(tx, s, func(s *store.Session) {
			tell(s, now, ivoa.LevelWarn, cancelTemplate)
		})
	}
}

// noteUncancelled warns of a session that has ended here, and that the broker has run to its own end.
func (f *follower) noteUncancelled(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	if r.Phase != ivoa.SessionCompleted && r.Phase != ivoa.SessionFailed {
		return s
	}
	return change(tx, s, func(s *store.Session) {
		tell(s, tx.Now(), ivoa.LevelWarn, "{site} didn't cancel the job, which ended there as {phase}", "phase", string(r.Phase))
		if s.Attempt.Ref.IsZero() {
			tellUncopied(s, tx.Now(), ivoa.LevelWarn, "the job had ended here before it was seen to start")
		}
	})
}

func passOnWarnings(s *store.Session, r foreign.Report, now scheduling.Instant) {
	if r.Complaint != "" {
		tell(s, now, ivoa.LevelWarn, "{site} warns: {reason}", "reason", r.Complaint)
	}
}

// lacksOutput reports whether the last copy has failed for a program that is known to have run.
func (f *follower) lacksOutput(s *store.Session) bool {
	return errors.As(f.uncopied, new(errPartial)) || f.uncopied != nil && s.Attempt.Running != 0
}

func tellUncopied(s *store.Session, now scheduling.Instant, level ivoa.Level, reason string) {
	tell(s, now, level, "the output of {site} is missing or incomplete: {reason}", "reason", reason)
}

// giveUp is close for a session whose end the broker hasn't shown.
func (f *follower) giveUp(tx *engine.Tx, s *store.Session) {
	if s.Attempt.Running != 0 {
		s = change(tx, s, func(s *store.Session) {
			tellUncopied(s, tx.Now(), ivoa.LevelWarn, "the program may have printed more than was copied")
		})
	}
	f.close(tx, s)
}

// close stops following a session that has ended.
func (f *follower) close(tx *engine.Tx, s *store.Session) {
	change(tx, s, func(s *store.Session) {
		s.Remote.Closed = true
		s.Messages = store.WithoutMessage(store.WithoutMessage(s.Messages, silenceTemplate), cancelTemplate)
	})
}
