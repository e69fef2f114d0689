package store

import (
	"slices"
	"strconv"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

// AttemptMessage says what became of a session's attempt.
func AttemptMessage(s *Session, level ivoa.Level, why string, now scheduling.Instant) ivoa.Message {
	return ivoa.NewMessage(now.Time(), level, MessageAttempt, "attempt {attempt} {reason}", "attempt", strconv.Itoa(s.Attempt.Number), "reason", why)
}

// Tell adds a message to a session, for those who read it and those who watch.
func Tell(s *Session, now scheduling.Instant, level ivoa.Level, template string, pairs ...string) {
	m := ivoa.NewMessage(now.Time(), level, MessageAttempt, template, pairs...)
	s.Messages = AppendMessage(s.Messages, m)
	Note(s, Step{At: now, Message: m.Text, RunFailed: m.FailedRun() != ""})
}

// Retell tells something in place of what was told with earlier values.
func Retell(s *Session, now scheduling.Instant, level ivoa.Level, template string, pairs ...string) {
	before, told := s.Messages, len(s.Trail)
	Tell(s, now, level, template, pairs...)
	m := s.Messages[len(s.Messages)-1]
	s.Messages = RestateMessage(before, m)
	earlier := slices.DeleteFunc(slices.Clone(s.Trail[:told]), func(step Step) bool {
		return slices.ContainsFunc(before, func(old ivoa.Message) bool { return restates(m, old) && old.Text == step.Message })
	})
	s.Trail = append(earlier, s.Trail[told:]...)
}

// LatestStart is the last instant at which a session may begin.
func LatestStart(s *Session) scheduling.Instant {
	if s.Plan.NotAfter > 0 {
		return s.Plan.NotAfter
	}
	return scheduling.Forever.Add(-2 * SpanOf(s))
}

// SpanOf is how long a session's slot is.
func SpanOf(s *Session) scheduling.Span {
	return s.Plan.Preparing + s.Plan.Duration + s.Plan.Releasing
}

// WantsToken reports whether data of a session want a token, or a service that is to run it.
func WantsToken(s *Session) bool {
	return slices.Contains(s.Data, despatch.KindDataToken) || len(RunTokens(s)) > 0
}

// RunTokens are the URLs of the services that run a session as its user, with a token.
func RunTokens(s *Session) (services []string) {
	for _, kind := range s.Data {
		if service, is := despatch.RunTokenOf(kind); is {
			services = append(services, service)
		}
	}
	return services
}

// Dormant reports whether a session waits in the queue, and nothing but the scheduler has to find
// it there. It has no uploads, checkpoint or recalled data to protect, no storage that outlives a session,
// and no budget hold but its own. The engine doesn't keep such a session in memory.
func Dormant(s *Session) bool {
	if !s.In(Waiting) || !s.Plan.Queued || s.Phase != ivoa.SessionWaiting {
		return false
	}
	uploaded := func(st Staging) bool { return st.Location.IsHeld() }
	kept := func(st Storage) bool { return st.Existing || st.Lasts(0) > 0 }
	return !slices.ContainsFunc(s.Staging, uploaded) && s.Checkpoint.IsZero() && len(s.Bringing) == 0 && !slices.ContainsFunc(s.Storage, kept) &&
		s.Times.Hold.IsZero() && !s.Times.AwaitsFunds() && s.Obstacle == nil
}

// NotBefore is how far a session's booking may be moved forward.
func NotBefore(s *Session) scheduling.Instant {
	return max(s.Plan.Earliest, s.NotBefore)
}

// Accepted reports whether a session has ever been.
func Accepted(s *Session) bool {
	switch s.Phase {
	case ivoa.SessionOffered, ivoa.SessionRejected, ivoa.SessionExpired:
		return false
	}
	return true
}

// InProgress reports whether an executor has an attempt at a session that has not been seen to end.
func InProgress(s *Session) bool {
	return s.Remote == nil && !s.Attempt.Ref.IsZero() && !s.Attempt.Ended
}

// ProgramEnded reports whether only the results of an attempt are still to come. The phase shows that only after a success.
func ProgramEnded(s *Session) bool { return s.Phase == ivoa.SessionReleasing || s.Attempt.Saving != 0 }

// Repeats reports whether a session is executed again and again.
func Repeats(s *Session) bool { return s.Times.Timing.Repeats() }

// HoldOf is the hold of the execution that is under way, or comes next: that of
// the first is the session's. Once that is charged, it is the one of its results.
func HoldOf(s *Session) accounting.HoldID {
	if s.Delivery != nil && !s.Delivery.Hold.IsZero() {
		return accounting.HoldID(s.Delivery.Hold.String())
	}
	if s.Delivery != nil {
		return ResultsHold(ExecutionOf(s))
	}
	return accounting.HoldID(ExecutionOf(s).String())
}

// ExecutionOf is the UUID by which the record knows an execution of a session.
func ExecutionOf(s *Session) identity.UUID {
	if s.Times.Hold.IsZero() {
		return s.ID
	}
	return s.Times.Hold
}

// HoldsOf are all holds of a session: beside HoldOf those of the time that was added, which
// the end of its attempt has given back.
func HoldsOf(s *Session) []accounting.HoldID {
	holds := []accounting.HoldID{HoldOf(s)}
	if s.Delivery != nil {
		return holds
	}
	for _, id := range s.Added {
		holds = append(holds, accounting.HoldID(id.String()))
	}
	return holds
}

// MostOf is how many executions of a session there can be in all, those that
// were and those to come; 0 where there is no limit.
func MostOf(s *Session, now scheduling.Instant) int64 {
	left, limited := s.Times.Timing.Most(max(now, s.NotBefore), SpanOf(s), s.Times.Done)
	if !limited {
		return 0
	}
	return int64(s.Times.Done.Count) + left
}

// NumberOf is which execution has ended last: "3 of 10".
func NumberOf(s *Session, now scheduling.Instant) string {
	number := strconv.Itoa(s.Times.Done.Count)
	if most := MostOf(s, now); most > 0 {
		number += " of " + strconv.FormatInt(most, 10)
	}
	return number
}

// KeptFrom is a session's storage as an attempt at it begins. What is kept for a
// while from the session's beginning is so whether that takes all of its time or
// not.
func KeptFrom(s *Session, now scheduling.Instant) []Storage {
	all := slices.Clone(s.Storage)
	for i := range all {
		if all[i].Keep > 0 {
			all[i].KeepUntil = all[i].Lasts(now.Add(s.Plan.Preparing).Add(s.Plan.Duration))
		}
	}
	return all
}
