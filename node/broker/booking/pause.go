package booking

import (
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A Setback is why a job's next attempt can't start at once, or has to be booked again.
type Setback int

// The setbacks.
const (
	// Delayed: its program has failed, or an executor wants it later.
	Delayed Setback = iota
	// FailedBySite: its attempt has failed for what may be the site's reasons.
	FailedBySite
	// Interrupted: it was requeued or preempted, or has lost its machine.
	Interrupted
)

// Pause keeps the caller's own copy of a job from starting before an instant. A slot behind the pause would keep its cores
// from all others, so the job gives up its promised start, unless it was only interrupted or can't wait in the queue.
func Pause(s *store.Session, why Setback, until, now scheduling.Instant) {
	s.NotBefore = until
	if mayQueue(s) && (why == FailedBySite || why == Delayed && until > now) {
		s.Plan.Unreserved = true
	}
}

// ResumePause continues the pause of a job that has come from another site. One that can't queue takes its offer's slot.
func ResumePause(s *store.Session, now scheduling.Instant) {
	if s.Failures.Resume > now && mayQueue(s) {
		Pause(s, FailedBySite, s.Failures.Resume, now)
		s.Plan.Queued = true
	}
}

// mayQueue reports whether a job can wait in the queue instead of a slot of its own.
func mayQueue(s *store.Session) bool {
	return !s.TimeBound && s.Plan.NotAfter == 0 && s.Times.Timing.Kind == ""
}

// postpone puts a booked job back into the queue, if it can wait there.
func (svc *Service) postpone(tx *engine.Tx, j *scheduling.Job, until scheduling.Instant) {
	if s := tx.Session(identity.UUID(j.ID)); s.In(store.StageBooked) && mayQueue(s) {
		svc.Place(tx, tx.Change(s, func(s *store.Session) { Pause(s, Delayed, until, tx.Now()) }), until)
	}
}
