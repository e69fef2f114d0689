package placement

import "starling/scheduling"

const (
	// minGain is the least that a move must save: it takes a second or two, and estimates aren't better than that.
	minGain = 10 * scheduling.Second
	// atOnce is how late a slot may start and still count as free now. The clocks of two sites differ.
	atOnce = 5 * scheduling.Second
)

// Move compares a waiting job's start at its site with an offer of another site.
type Move struct {
	Here     scheduling.Instant // when its program is expected to start at its site
	Slot     scheduling.Instant // when the offer's slot starts
	There    scheduling.Instant // when its program would start there, after its data have come
	Reserved bool               // the offer's start is promised
}

// Worthwhile reports whether the job should move: its wait is at least halved, and the new start is sure. A job never
// changes one queue for another, since both estimates rest on booked times, which are far too long.
func (m Move) Worthwhile(now scheduling.Instant) bool {
	sure := m.Reserved || m.Slot.Sub(now) <= atOnce
	return sure && m.Here.Sub(now) >= 2*max(0, m.There.Sub(now))+minGain
}
