package dispatch

import (
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// An executor may hand its work on to a batch system, in whose queue it waits for a machine.
// That takes none of the time that the session's program was booked for, costs nothing, and
// takes no room from others: the booking moves to when the program is expected to begin.

// Bounds of what a batch system expects.
const (
	// furthestStart is how far ahead a start is believed.
	furthestStart = 365 * scheduling.Day
	// leastDelay is how much later a program is booked at least that hasn't begun when it was
	// to; the longer it has waited, the more, so that others' bookings seldom move.
	leastDelay = scheduling.Minute
)

// mostReason is how much is kept of what a program waits for, in bytes.
const mostReason = 300

// queue notes that a program of a session waits, and why, by what its executor says of an action
// that hasn't begun.
func (svc *Service) queue(s *store.Session, u despatch.Update, at scheduling.Instant) {
	now := afterTrail(s, at)
	main, _ := request.IsMain(s, u.Action)
	began := s.Attempt.Queued == 0
	if !main || u.Progress != nil || store.Terminal(s.Phase) || began && s.Attempt.Running != 0 && !betweenSteps(s) && !afterInstallation(s, at) {
		return
	}
	if began {
		s.Attempt.Queued, s.Attempt.Begins = now, now
	}
	s.Attempt.Why = strings.TrimSuffix(text.Line(u.Message, mostReason), ".")
	start := scheduling.Instant(0)
	if expected := scheduling.InstantOf(u.Start); !u.Start.IsZero() && expected > now && expected < now.Add(furthestStart) {
		start = expected
	}
	if start != 0 || began {
		postpone(s, max(start, now))
	}
	template, pairs := "{site}: it waits in the queue of a batch system", []string{"site", string(svc.Name)}
	if s.Attempt.Why != "" {
		template, pairs = template+": {reason}", append(pairs, "reason", s.Attempt.Why)
	}
	if start != 0 {
		template, pairs = template+"; it is expected to start at {start}", append(pairs, "start", ivoa.FormatInstant(start.Time()))
	}
	s.Messages = store.AppendMessage(withoutQueue(s.Messages), ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageQueued, template, pairs...))
}

// withoutQueue leaves out why a session waits, which holds only while it does.
func withoutQueue(messages []ivoa.Message) []ivoa.Message {
	return slices.DeleteFunc(slices.Clone(messages), func(m ivoa.Message) bool { return m.Kind == store.MessageQueued })
}

// betweenSteps reports whether a step of a session's task has ended and the next not begun.
func betweenSteps(s *store.Session) bool {
	n := len(s.Attempt.Steps)
	return n > 0 && !s.Attempt.Steps[n-1].End.IsZero()
}

// afterInstallation reports whether a job with requirements has had one start before an instant, which may be its installer's.
func afterInstallation(s *store.Session, at scheduling.Instant) bool {
	return slices.Contains(s.Data, despatch.KindRequirements) && s.Attempt.LastStart == s.Attempt.Running && at > s.Attempt.LastStart
}

// postpone has a session's program begin at an instant, with all of its time.
func postpone(s *store.Session, at scheduling.Instant) {
	if s.Attempt.Running == 0 {
		s.Plan.Start = at.Add(-s.Plan.Preparing)
		s.Plan.Latest, s.Plan.End = s.Plan.Start, at.Add(s.Plan.Duration).Add(s.Plan.Releasing)
	} else { // a later step of a task, or the program after its installation, which has what the others left
		s.Plan.End = max(s.Plan.End.Add(at.Sub(s.Attempt.Begins)), at.Add(s.Plan.Releasing))
	}
	s.Attempt.Begins = at
}

// dequeue notes that the program of a session begins that has waited, or never will.
func dequeue(s *store.Session, now scheduling.Instant) {
	if s.Attempt.Queued == 0 {
		return
	}
	s.Waits(store.Wait{At: now, From: s.Attempt.Queued, Until: now, Cause: store.Queued, Why: s.Attempt.Why})
	s.Messages = withoutQueue(s.Messages)
	s.Attempt.Queued, s.Attempt.Begins, s.Attempt.Why = 0, 0, ""
}

// follow has the booking of an attempt be where its session's plan is, when that waits in a
// queue or has begun after it did.
func (a *Attempt) follow(tx *engine.Tx, was, s *store.Session) {
	if was.Attempt.Queued == 0 && s.Attempt.Queued == 0 || was.Attempt.Queued == s.Attempt.Queued && was.Plan == s.Plan {
		return
	}
	a.occupy(tx, s, inUse(s))
	p := a.svc.booking.Pools(tx)[s.Plan.Pool]
	booking.ForceBook(p, tx, s, max(tx.Now(), s.Attempt.Begins))
	a.svc.serve(tx, p)
}

// delay books a session anew that hasn't begun when it was expected to.
func (a *Attempt) delay(tx *engine.Tx, s *store.Session) {
	now := tx.Now()
	if s.Attempt.Begins > now || a.Stop != nil {
		return
	}
	later := tx.Change(s, func(s *store.Session) { postpone(s, now.Add(max(leastDelay, now.Sub(s.Attempt.Queued)/4))) })
	a.follow(tx, s, later)
}
