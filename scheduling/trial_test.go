package scheduling

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// dump lists everything about a site that can affect a later decision.
func dump(s *Site) (lines []string) {
	note := func(values ...any) { lines = append(lines, fmt.Sprintln(values...)) }
	for _, p := range s.pools {
		t := p.Timeline
		note("pool", p.ID, t.made, t.freed, len(t.ends), p.Running, p.Booked.Due, p.lastFull)
		t.free.each(Window{Beginning, Forever}, func(free Slot) bool {
			note("free", free.Window, free.Resources)
			return true
		})
		for _, id := range slices.SortedFunc(maps.Keys(t.entries), compareIDs) {
			e := t.entries[id]
			note("booking", id, e.Slot.Window, e.Slot.Resources, e.Movable, e.NotBefore, e.order)
		}
		for _, e := range t.movable.places {
			if e != nil {
				note("movable", e.ID, e == t.entries[e.ID])
			}
		}
	}
	s.waiting.Ascend(func(w waiting) bool {
		note("waiting", w.ID, w.start, w.pool.ID, w.entry == w.pool.Timeline.entries[w.ID])
		return true
	})
	for _, id := range slices.SortedFunc(maps.Keys(s.jobs), compareIDs) {
		note("job", *s.Job(id), s.jobs[id].Due(), s.Unschedulable(id))
	}
	return lines
}

// After any edits, Undo restores the site as it was before the trial, and Redo as it was at its end.
func TestUndoAndRedoAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		site := NewSite()
		for i := range 2 {
			site.Add(poolID(i), idle(t, 4, 0))
		}
		for range 8 {
			before := dump(site)
			site.Try()
			for range rapid.IntRange(0, 12).Draw(t, "edits") {
				editAtRandom(t, site)
			}
			after := dump(site)
			changes := site.Undo()
			require.Equal(t, before, dump(site))
			if rapid.IntRange(0, 3).Draw(t, "keep") > 0 {
				changes.Redo()
				require.Equal(t, after, dump(site))
			}
		}
	})
}

// editAtRandom attempts one edit. A refused one belongs to the test, too.
func editAtRandom(t *rapid.T, site *Site) {
	draw := func(label string, least, most int) int { return rapid.IntRange(least, most).Draw(t, label) }
	p, id := site.pools[draw("pool", 0, 1)], numbered(draw("id", 1, 8))
	window := minute(draw("start", 0, 30)).From(Span(draw("length", 1, 10)) * Minute)
	switch draw("edit", 0, 7) {
	case 0:
		_ = p.Timeline.End(id, window.Start)
	case 1:
		_ = p.Timeline.Move(id, window)
	case 2:
		_ = p.Timeline.Fix(id)
	case 3:
		p.Timeline.Compress(noon, 0)
	case 4:
		site.Pull(p.ID, noon, 0, nil)
	default:
		_ = p.Timeline.Book(Booking{ID: id, Slot: Slot{window, Resources{Cores: int64(draw("cores", 1, 4))}}, Movable: true})
	}
}
