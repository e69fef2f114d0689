package store

import (
	"slices"

	"starling/accounting"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/scheduling"
)

// Member is the part of an attempt that another executor has: one machine of a session that has several.
type Member struct {
	Ref      identity.UUID `json:"ref"` // under which it reports; the history doesn't know it
	Executor identity.UUID `json:"executor"`
	Ended    bool          `json:"ended,omitzero"`
	// CPU is the processor time that it has reported, in seconds.
	CPU accounting.Amount `json:"cpu,omitzero"`
	// Failure is set for the first member that has failed, unless the attempt was being stopped by then.
	Failure *despatch.Failure `json:"failure,omitempty"`
	Cause   despatch.Cause    `json:"cause,omitempty"` // of that failure
}

// PerMachine is what the plan has on each of its machines.
func (p Plan) PerMachine() scheduling.Resources { return p.Resources.Per(p.Machines) }

// PerPool is what a session books in each of its pools.
func PerPool(s *Session) scheduling.Resources { return s.Plan.Resources.Per(1 + len(s.OtherPools)) }

// BookingOf is a session's booking in each of its pools. That of several machines never moves.
func BookingOf(s *Session) scheduling.Booking {
	return scheduling.Booking{
		ID: EntryID(s.ID), Slot: scheduling.Slot{Window: SlotOf(s.Plan).Window, Resources: PerPool(s)},
		NotBefore: NotBefore(s), Movable: !InProgress(s) && s.Plan.Machines <= 1, Machines: s.Plan.Machines / (1 + len(s.OtherPools)),
	}
}

// RunsOn reports whether an executor has a part of the attempt.
func (a Attempt) RunsOn(executor identity.UUID) bool {
	return a.Executor == executor || slices.ContainsFunc(a.Members, func(m Member) bool { return m.Executor == executor })
}

// FailedMember returns the member whose failure has ended the attempt, or nil.
func (a Attempt) FailedMember() *Member {
	if i := slices.IndexFunc(a.Members, func(m Member) bool { return m.Failure != nil }); i >= 0 {
		return &a.Members[i]
	}
	return nil
}
