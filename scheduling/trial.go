package scheduling

import "slices"

// Changes is a journal of edits to the bookings of a site's timelines.
type Changes struct {
	edits []edit
	marks []mark
}

// edit is the other version of one booking: the old one while the edit is in effect, the new one after it is undone.
type edit struct {
	line    *Timeline
	booking Booking
	order   uint64 // 0: there is no such booking
}

// mark is the other version of a timeline's counters.
type mark struct {
	line  *Timeline
	made  uint64
	freed Window
}

// Try starts a trial: the site's timelines record every change to their bookings until Undo. Holds, capacity and Prune
// are not recorded, and must be left alone meanwhile. Trials don't nest.
func (s *Site) Try() { s.trying = true }

// Undo ends a trial, restores the timelines exactly, and returns what was changed.
func (s *Site) Undo() Changes {
	changes := s.trial
	s.trying, s.trial = false, Changes{}
	for i := range slices.Backward(changes.edits) {
		changes.edits[i].swap()
	}
	changes.swapMarks()
	return changes
}

// Redo makes the undone changes again, without searching. Call it at most once, before anything else changes the site.
func (c Changes) Redo() {
	for i := range c.edits {
		c.edits[i].swap()
	}
	c.swapMarks()
}

func (c Changes) swapMarks() {
	for i := range c.marks {
		m := &c.marks[i]
		m.line.made, m.made = m.made, m.line.made
		m.line.freed, m.freed = m.freed, m.line.freed
		m.line.marked = false
	}
}

// swap exchanges the booking on the timeline with the one in the edit.
func (e *edit) swap() {
	t, next := e.line, *e
	*e = t.snapshot(next.booking.ID)
	freed := t.freed // restored by the marks
	sameSlot := e.order != 0 && next.order != 0 && e.booking.Slot == next.booking.Slot
	if e.order != 0 {
		if !sameSlot {
			t.take(e.booking.Slot, -1)
		}
		t.remove(t.entries[e.booking.ID])
	}
	if next.order != 0 {
		if !sameSlot {
			t.take(next.booking.Slot, +1)
		}
		t.index(&entry{Booking: next.booking, order: next.order})
	}
	t.freed = freed
}

func (t *Timeline) snapshot(id EntryID) edit {
	if e := t.entries[id]; e != nil {
		return edit{t, e.Booking, e.order}
	}
	return edit{line: t, booking: Booking{ID: id}}
}

// record saves a booking that is about to change, if a trial is under way.
func (t *Timeline) record(id EntryID) {
	if t.site != nil && t.site.trying {
		t.recordCounters()
		t.site.trial.edits = append(t.site.trial.edits, t.snapshot(id))
	}
}

// recordCounters saves the timeline's counters before they first change in a trial.
func (t *Timeline) recordCounters() {
	if t.site != nil && t.site.trying && !t.marked {
		t.marked = true
		t.site.trial.marks = append(t.site.trial.marks, mark{t, t.made, t.freed})
	}
}
