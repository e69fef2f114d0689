package store

import (
	"slices"

	"starling/api/ivoa"
	"starling/scheduling"
)

// ActivePhases returns the phases between an offer and the end, in their order.
func ActivePhases() []ivoa.SessionPhase {
	return []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning, ivoa.SessionReleasing}
}

// Precedes reports whether two phases are active ones, and the first comes before the second.
func Precedes(first, second ivoa.SessionPhase) bool {
	i := slices.Index(ActivePhases(), first)
	return i >= 0 && i < slices.Index(ActivePhases(), second)
}

// MayRequest reports whether a user may ask for a phase, of a session that is in another.
func MayRequest(from, to ivoa.SessionPhase) bool {
	if from == ivoa.SessionOffered {
		return to == ivoa.SessionAccepted || to == ivoa.SessionRejected
	}
	return to == ivoa.SessionCancelled && slices.Contains(ActivePhases(), from)
}

// ShowAs sets the phase of a copy that is only shown. It is no event, so the engine reports an attempt to store the copy.
func ShowAs(s *Session, phase ivoa.SessionPhase) { s.Phase = phase }

// resume makes the copy of an offer continue the phase and the trail of the session that takes the offer.
func resume(offer, s *Session) { offer.Phase, offer.Trail, offer.Expires = s.Phase, s.Trail, 0 }

// walk enters each active phase up to one, since clients expect to see them all.
func walk(s *Session, to ivoa.SessionPhase, at scheduling.Instant) {
	for phases := ActivePhases(); Precedes(s.Phase, to); {
		enter(s, phases[slices.Index(phases, s.Phase)+1], at)
	}
}

// enter puts a session into a phase and notes it in its trail.
func enter(s *Session, phase ivoa.SessionPhase, at scheduling.Instant) {
	s.Phase, s.Modified = phase, at
	if phase != ivoa.SessionOffered {
		s.Expires = 0
	}
	if Terminal(phase) {
		s.Checkpoint = ivoa.Location{}
	}
	Note(s, Step{At: at, Phase: phase})
}

// CancelledAt is when a session was cancelled; 0: it was not.
func CancelledAt(s *Session) scheduling.Instant {
	if s.Phase != ivoa.SessionCancelled {
		return 0
	}
	return PhaseSince(s)
}

// PhaseSince returns when a session entered its phase.
func PhaseSince(s *Session) scheduling.Instant {
	for _, step := range slices.Backward(s.Trail) {
		if step.Phase == s.Phase {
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
