package store

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

// Deferred is a request that the node submits later on its user's behalf: that of a job which waits for others, or
// those of an array's runs.
type Deferred struct {
	After []identity.JobID `json:"after,omitempty"` // the predecessors that haven't been seen to end
	// AfterAny are the predecessors that may end in any phase. None is taken out.
	AfterAny []identity.JobID `json:"afterAny,omitempty"`
	For      Subject          `json:"for"`
	// ByOperator says that an operator submitted it, so it may be urgent. For has no such role. Both are
	// for the record and for earlier releases: this site goes by Session.Admission.
	ByOperator bool `json:"byOperator,omitzero"`
	// Bid is the offer set of the node that has moved the job here, because this site's offer was the best.
	Bid identity.UUID `json:"bid,omitzero"`
}

// DeferredOf returns that of an array, or of a job that hasn't been placed. Such sessions book nothing. Others have nil.
func DeferredOf(s *Session) *Deferred {
	if s.Array != nil {
		return &s.Array.Deferred
	}
	return s.Deferred
}

// EditDeferred is DeferredOf for the session that a transaction changes: it gives that a shallow copy of its own.
func EditDeferred(s *Session) *Deferred {
	if s.Array != nil {
		s.Array = new(*s.Array)
	} else {
		s.Deferred = new(*s.Deferred)
	}
	return DeferredOf(s)
}

// Predecessor is a session after which another starts.
type Predecessor struct {
	ID    identity.JobID     `json:"id"`
	Phase ivoa.SessionPhase  `json:"phase,omitzero"` // in which it has ended
	Ended scheduling.Instant `json:"ended,omitzero"` // when that was noticed
}

// Wait is the time that a session has waited for it.
func (p Predecessor) Wait(s *Session) Wait {
	return Wait{At: p.Ended, From: s.Created, Until: p.Ended, Cause: After, Why: p.ID.String()}
}

// Warning is for a session that starts although this predecessor hasn't completed.
func (p Predecessor) Warning() ivoa.Message {
	return ivoa.NewMessage(p.Ended.Time(), ivoa.LevelWarn, MessageAttempt,
		"job {session} is {phase}, and this one starts anyway; from an array it gets only the results of completed runs", "session", p.ID.String(), "phase", string(p.Phase))
}

// RestoreWaits gives a session that has moved the waits and warnings of its predecessors again.
func RestoreWaits(s *Session) {
	for _, p := range s.Predecessors {
		if p.Phase == "" {
			continue
		}
		if s.Waits(p.Wait(s)); p.Phase != ivoa.SessionCompleted {
			s.Messages = AppendMessage(s.Messages, p.Warning())
		}
	}
}

// Placeable reports whether a session, which may be nil, is a deferred job that has nothing more to wait for.
func Placeable(s *Session) bool {
	return s.In(StageDeferred) && len(s.Deferred.After) == 0 && !s.Held
}

// FailUnstarted ends a job that hasn't been placed, or an array that has no runs yet.
func FailUnstarted(s *Session, now scheduling.Instant, template string, pairs ...string) {
	Tell(s, now, ivoa.LevelError, template, pairs...)
	if a := s.Array; a != nil {
		a.GiveUp(a.Pending())
	}
	Fire(s, EventFail, now)
}

// NotPlacedYet is the message that marks a deferred job.
func NotPlacedYet(s *Session, now scheduling.Instant) ivoa.Message {
	template := "it is placed when the jobs before it have ended"
	switch {
	case len(s.Deferred.After) > 0:
	case AwaitsMore(s):
		template = "it is placed again, with more " + s.Terms.RanOutOf
	case s.Terms.News != "":
		template = "it is placed again, since it was changed"
	case !s.Part.During.IsZero():
		template = "it is placed when a site can take it"
	case len(s.Predecessors) == 0:
		template = "it is placed when it is released"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageDeferred, template)
}
