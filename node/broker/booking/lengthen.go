package booking

import (
	"slices"
	"sort"

	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Late is how much later than it is booked a session ends that ought to have begun; one that
// has begun ends as it is booked.
func Late(tx *engine.Tx, s *store.Session) scheduling.Span {
	if !s.In(store.Waiting) {
		return 0
	}
	return max(0, tx.Now().Sub(s.Plan.Start))
}

// Lengthen books more time behind a session, if nobody has booked or holds it.
// Otherwise it returns how much there is, in whole minutes.
func Lengthen(tx *engine.Tx, p *Pool, s *store.Session, by scheduling.Span) (most scheduling.Span, fits bool) {
	booked, found := p.Timeline.Booking(store.EntryID(s.ID))
	if s.Plan.Queued {
		return by, true
	}
	if !found {
		return 0, false
	}
	end, late := booked.Slot.End, Late(tx, s)
	free := func(more scheduling.Span) bool {
		behind := end.From(late + more)
		return !slices.ContainsFunc(p.svc.PoolsOf(tx, s), func(p *Pool) bool { return !booked.Slot.Resources.Fits(p.Timeline.Spare(behind, 0)) })
	}
	if free(by) {
		return by, p.Extend(tx, s, tx.Now(), end.Add(by))
	}
	minutes := sort.Search(int(by/scheduling.Minute), func(i int) bool { return !free(scheduling.Span(i+1) * scheduling.Minute) })
	return scheduling.Span(minutes) * scheduling.Minute, false
}
