package scheduling

import "container/heap"

// Moved says that a booking now starts earlier than it did.
type Moved struct {
	ID       EntryID
	From, To Instant
}

// Compress moves movable bookings that have not begun earlier into room that has appeared since it was last called,
// in the order in which they were made, each as early as it then can. None gets a later start. It returns those that
// moved.
//
// It makes at most budget searches (none or less: as many as there are bookings), so that one early end on a long
// timeline costs bounded time. Bookings left out keep their place; the room stays open to new ones.
func (t *Timeline) Compress(now Instant, budget int) []Moved {
	t.recordCounters()
	room := t.freed.Intersect(Window{max(now, t.floor), Forever})
	t.freed = Window{}
	if room.Empty() {
		return nil
	}
	if budget <= 0 {
		budget = len(t.movable.places)
	}
	most := t.free.greatest(room)
	var moved []Moved
	for i := 0; i < len(t.movable.places) && budget > 0; i++ {
		e := t.movable.places[i]
		// What starts no later than the room does couldn't use it; what starts now has begun.
		if e == nil || e.Slot.Start <= room.Start || !e.Slot.Resources.Fits(most) {
			continue
		}
		budget--
		// A slot that doesn't touch the room was no more free before than it is now.
		from := max(now, e.NotBefore, room.Start-Instant(e.Slot.Length())+1)
		start, ok := t.gapBefore(e, from, min(e.Slot.Start, room.End)-1)
		if !ok {
			continue
		}
		if !t.keepsRoom(e, start) {
			t.widen(Window{start, e.Slot.Start}) // for when its own room is no longer overbooked
			continue
		}
		moved = append(moved, Moved{e.ID, e.Slot.Start, start})
		t.advance(e, start)
		room = room.hull(t.freed)
		most = t.free.greatest(room)
	}
	return moved
}

// earlier returns the earliest start in [from, latest] to which a movable booking could move.
func (t *Timeline) earlier(e *entry, from, latest Instant) (Instant, bool) {
	start, ok := t.gapBefore(e, from, latest)
	return start, ok && t.keepsRoom(e, start)
}

// gapBefore returns the earliest start in [from, latest] at which the time that a movable booking would gain is free.
//
// The booking itself needs no lifting: from its present start on it has its own room, so what must be free is the time
// from the new start until then, or for its whole length if it would leave its present place altogether.
func (t *Timeline) gapBefore(e *entry, from, latest Instant) (Instant, bool) {
	if !e.Movable {
		return 0, false
	}
	return t.free.seek(search{
		need:   e.Slot.Resources,
		from:   max(from, t.floor, Beginning+1),
		latest: min(latest, e.Slot.Start-1),
		length: e.Slot.Length(),
		enough: e.Slot.Start,
	})
}

// keepsRoom reports whether the part of its slot that a booking keeps at an earlier start is within the capacity.
// SetCapacity or ForceBook may have taken it away, and a later start would need even more of it.
func (t *Timeline) keepsRoom(e *entry, start Instant) bool {
	kept := Window{e.Slot.Start, start.Add(e.Slot.Length())}
	return kept.Empty() || (Resources{}).Fits(t.free.least(kept))
}

// advance moves a booking to an earlier start where there is room for it.
func (t *Timeline) advance(e *entry, start Instant) {
	length := e.Slot.Length()
	gained, left := e.Slot, e.Slot
	gained.Window = Window{start, min(e.Slot.Start, start.Add(length))}
	left.Start = max(e.Slot.Start, start.Add(length))
	t.record(e.ID)
	t.take(gained, +1)
	t.take(left, -1)
	t.site.unfollow(t, e)
	e.Slot.Window = start.From(length)
	heap.Fix(&t.ends, e.place)
	t.site.follow(t, e)
}

// widen remembers that room has appeared in a window.
func (t *Timeline) widen(w Window) { t.freed = t.freed.hull(w) }

// hull returns the shortest window that contains both; an empty window adds nothing.
func (w Window) hull(v Window) Window {
	switch {
	case w.Empty():
		return v
	case v.Empty():
		return w
	}
	return Window{min(w.Start, v.Start), max(w.End, v.End)}
}
