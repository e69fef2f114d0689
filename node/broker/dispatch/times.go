package dispatch

import (
	"cmp"
	"time"

	"starling/api/despatch"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// noteClockLag learns from times before the despatch that an executor's clock is behind.
func (a *Attempt) noteClockLag(tx *engine.Tx, updates []despatch.Update) {
	s := tx.Session(a.Session)
	lag := s.Attempt.ClockLag
	for _, u := range updates {
		if !u.Time.IsZero() {
			lag = max(lag, s.Attempt.Started.Sub(scheduling.InstantOf(u.Time)))
		}
	}
	if lag > s.Attempt.ClockLag {
		tx.Change(s, func(s *store.Session) { s.Attempt.ClockLag = lag })
	}
}

// timeOf returns when something has happened that an executor reports, however late. A clock that is behind by more than
// a lease is ignored.
func (a *Attempt) timeOf(s *store.Session, reported time.Time, now scheduling.Instant) scheduling.Instant {
	if reported.IsZero() || s.Attempt.ClockLag > a.Span {
		return now
	}
	return min(scheduling.InstantOf(reported).Add(s.Attempt.ClockLag), now)
}

// endOf is timeOf for a completion, which can't precede the start.
func (a *Attempt) endOf(s *store.Session, reported time.Time, now scheduling.Instant) scheduling.Instant {
	ended := a.timeOf(s, reported, now)
	if ended < max(s.Attempt.Started, s.Attempt.Running) {
		return now
	}
	return ended
}

// chargedTime returns the part of an attempt that is charged.
func chargedTime(s *store.Session, ended scheduling.Instant) (from, until scheduling.Instant) {
	// The results may take hours to arrive, and a cancel stops the bill (promise 7).
	until = min(ended, cmp.Or(s.Attempt.Saving, ended), cmp.Or(store.CancelledAt(s), ended))
	if s.Attempt.Running == 0 && s.Attempt.Queued != 0 { // it never left the batch system's queue
		return until, until
	}
	from = cmp.Or(s.Attempt.Running, s.Attempt.Started)
	return from, max(from, until) // the node may have restarted with its clock set back
}
