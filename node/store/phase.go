package store

import (
	"slices"

	"starling/api/ivoa"
	"starling/scheduling"
)

// Transitions is the one table of the phases that may follow a phase. The first
// that is named is the usual one: advance walks along it.
var Transitions = map[ivoa.SessionPhase][]ivoa.SessionPhase{
	ivoa.SessionOffered:   {ivoa.SessionAccepted, ivoa.SessionRejected, ivoa.SessionExpired},
	ivoa.SessionAccepted:  {ivoa.SessionWaiting, ivoa.SessionFailed, ivoa.SessionCancelled},
	ivoa.SessionWaiting:   {ivoa.SessionPreparing, ivoa.SessionFailed, ivoa.SessionCancelled},
	ivoa.SessionPreparing: {ivoa.SessionAvailable, ivoa.SessionWaiting, ivoa.SessionFailed, ivoa.SessionCancelled},
	ivoa.SessionAvailable: {ivoa.SessionRunning, ivoa.SessionWaiting, ivoa.SessionFailed, ivoa.SessionCancelled},
	ivoa.SessionRunning:   {ivoa.SessionReleasing, ivoa.SessionWaiting, ivoa.SessionFailed, ivoa.SessionCancelled},
	ivoa.SessionReleasing: {ivoa.SessionCompleted, ivoa.SessionWaiting, ivoa.SessionFailed, ivoa.SessionCancelled},
}

// MayFollow reports whether a session may go from one phase straight to another.
func MayFollow(from, to ivoa.SessionPhase) bool { return slices.Contains(Transitions[from], to) }

// Advance brings a session to a phase, through the phases that lie between: a
// report that comes later implies the earlier ones. A session that is there
// already, or beyond, stays as it is. It reports whether the phase is reached.
func Advance(s *Session, to ivoa.SessionPhase, at scheduling.Instant) bool {
	for s.Phase != to {
		next := to
		if !MayFollow(s.Phase, to) {
			usual := Transitions[s.Phase]
			if len(usual) == 0 || !leadsTo(usual[0], to) {
				return false
			}
			next = usual[0]
		}
		Enter(s, next, at)
	}
	return true
}

// leadsTo reports whether the usual way from a phase comes to another.
func leadsTo(from, to ivoa.SessionPhase) bool {
	for {
		if from == to || MayFollow(from, to) {
			return true
		}
		usual := Transitions[from]
		if len(usual) == 0 {
			return false
		}
		from = usual[0]
	}
}

// Enter puts a session into a phase and notes it in its trail.
func Enter(s *Session, phase ivoa.SessionPhase, at scheduling.Instant) {
	s.Phase, s.Modified = phase, at
	if phase != ivoa.SessionOffered {
		s.Expires = 0
	}
	if Terminal(phase) {
		s.Checkpoint = ""
	}
	Note(s, Step{At: at, Phase: phase})
}

// CancelledAt is when a session was cancelled; 0: it was not.
func CancelledAt(s *Session) scheduling.Instant {
	if s.Phase != ivoa.SessionCancelled {
		return 0
	}
	for _, step := range slices.Backward(s.Trail) {
		if step.Phase == ivoa.SessionCancelled {
			return step.At
		}
	}
	return 0
}

// MaxSteps bounds a session's trail; further messages are left out, phases never.
const MaxSteps = 256

// Note adds a step to a session's trail.
func Note(s *Session, step Step) {
	if len(s.Trail) >= MaxSteps && step.Phase == "" {
		return
	}
	step.Seq = 1
	if n := len(s.Trail); n > 0 {
		step.Seq = s.Trail[n-1].Seq + 1
	}
	s.Trail = append(s.Trail, step)
}
