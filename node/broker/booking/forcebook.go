package booking

import (
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// ForceBook books a session that was despatched for as long as its plan says, from an instant on,
// whoever has booked that: its batch system decides when it begins, and others come after it.
func ForceBook(p *Pool, tx *engine.Tx, s *store.Session, from scheduling.Instant) {
	slot := store.SlotOf(s.Plan)
	slot.Start = max(slot.Start, from)
	if err := scheduling.ForceBook(p.Timeline, scheduling.Booking{ID: store.EntryID(s.ID), Slot: slot, Machines: s.Plan.Machines}); err != nil {
		p.svc.Log.Error("a session that waits in a queue can't be booked", "session", s.ID.String(), "error", err)
		return
	}
	p.displace(tx)
	p.Free(tx)
}
