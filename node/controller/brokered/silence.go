package brokered

import (
	"cmp"
	"errors"
	"net/http"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
	"starling/scheduling"
)

const silenceTemplate = "{site} gives no news of the session: {reason}. It is asked again"

// failed handles a round without an answer. A broker that is only silent may well be running the
// program, so the session waits for it at least until its planned end.
func (f *follower) failed(tx *engine.Tx, s *store.Session, why error) {
	now, denied := tx.Now(), foreign.HasStatus(why, http.StatusNotFound) || foreign.HasStatus(why, http.StatusGone)
	if !denied {
		f.doubted = 0 // an outage between two denials confirms neither
	}
	isForgotten := denied && f.doubtEnds(now)
	isLost := now > s.Plan.End && now.Sub(max(f.heard, f.ended)) > scheduling.SpanOf(f.Sessions.Lapse)
	switch {
	case (isForgotten || isLost) && store.Terminal(f.last.Phase): // during the wait for its output
		f.reported(tx, s, f.last)
	case isForgotten:
		f.giveUp(tx, f.fail(tx, s, "{site} no longer has a record of the job"))
	case store.Terminal(s.Phase):
		f.keepCancelling(tx, s)
	case errors.As(why, new(errRefused)):
		f.fail(tx, s, "{site} refused the acceptance of its offer: {reason}; ask again", "reason", why.Error())
	case isLost:
		f.fail(tx, s, "{site} hasn't answered for {time}, and the job's planned end has passed: {reason}",
			"time", text.Duration(f.Sessions.Lapse), "reason", why.Error())
	case !says(s, silenceTemplate) || f.silence != why.Error():
		f.silence = why.Error()
		f.Log.Warn("another broker gives no news of a session", "broker", s.Remote.Broker, "session", s.ID.String(), "error", why)
		change(tx, s, func(s *store.Session) {
			s.Remote.SilentSince = cmp.Or(s.Remote.SilentSince, f.lastSeen(s))
			store.Retell(s, now, ivoa.LevelWarn, silenceTemplate, "site", string(s.Remote.Broker), "reason", why.Error())
		})
	}
}

// lastSeen is until when a session is known to have run. Answers aren't stored, so after a restart of this node only its start is known.
func (f *follower) lastSeen(s *store.Session) scheduling.Instant {
	if f.last.Phase == "" {
		return s.Attempt.Running
	}
	return f.heard
}

// doubtEnds notes an answer that may be a passing mistake, and reports whether such answers have lasted too long for that.
func (f *follower) doubtEnds(now scheduling.Instant) bool {
	f.doubted = cmp.Or(f.doubted, now)
	return now.Sub(f.doubted) >= doubtFor
}
