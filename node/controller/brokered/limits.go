package brokered

import (
	"cmp"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// overrunGrace is how long a broker has to end a program whose time is up. The reference never does.
	overrunGrace = 10 * scheduling.Minute
	// queueGrace is how long a job may wait beyond its offered start. A healthy queue can be days late.
	queueGrace = 7 * scheduling.Day
)

// enforceLimit fails a session that has been in its phase for too long. The limits count from
// stored times, so a restart of this node extends them by doubtFor at most.
func (f *follower) enforceLimit(tx *engine.Tx, s *store.Session, r foreign.Report) {
	now := tx.Now()
	due, grace := s.Plan.RunStart(), scheduling.SpanOf(f.Sessions.Lapse)
	switch {
	case s.Phase == ivoa.SessionRunning:
		if f.isOverdue(s.Attempt.Running.Add(s.Plan.Duration+overrunGrace), now) {
			f.fail(tx, s, "stopped: it ran at {site} for longer than the {booked} that were offered",
				"booked", text.Duration(s.Plan.Duration.Duration()))
		}
		return
	case s.Phase == ivoa.SessionReleasing:
		due = cmp.Or(s.Remote.Ended, s.Plan.End) // older releases didn't store the program's end
	case r.Phase == ivoa.SessionWaiting:
		grace = max(grace, queueGrace)
	default:
		due = max(due, enteredAt(s, ivoa.SessionPreparing)) // older releases didn't move the plan of a late job
	}
	if f.isOverdue(due.Add(grace), now) {
		f.fail(tx, s, "the job is stuck at {site}: it is still {phase}, {time} late. The delay isn't charged; try another site",
			"phase", string(r.Phase), "time", text.Duration(grace.Duration()))
	}
}

// isOverdue gives a broker that has been silent some time to hear from its own machines. Short silences put no limit off for ever.
func (f *follower) isOverdue(limit, now scheduling.Instant) bool {
	if now <= limit {
		f.overdue = 0
		return false
	}
	f.overdue = cmp.Or(f.overdue, now)
	return now.Sub(min(f.returned, f.overdue)) >= doubtFor
}
