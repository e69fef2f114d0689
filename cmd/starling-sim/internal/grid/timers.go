package grid

import (
	"cmp"

	"github.com/google/btree"

	"starling/scheduling"
)

// kind is what a timer is for. Timers of one instant fire in this order.
type kind uint8

const (
	jobEnds kind = iota
	jobDue
	queueDue
	patrolDue
	jobArrives
	usageDue
	digestDue
	movesDue
)

// timer names a timer by its kind and its job or site.
type timer struct {
	kind kind
	of   int
}

type event struct {
	at scheduling.Instant
	timer
}

// timers are the pending events. Each timer is set at most once.
type timers struct {
	order *btree.BTreeG[event]
	at    map[timer]scheduling.Instant
}

func newTimers() timers {
	before := func(a, b event) bool {
		if a.at != b.at {
			return a.at < b.at
		}
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.of, b.of)) < 0
	}
	return timers{btree.NewG(16, before), map[timer]scheduling.Instant{}}
}

func (ts timers) set(t timer, at scheduling.Instant) {
	ts.cancel(t)
	ts.at[t] = at
	ts.order.ReplaceOrInsert(event{at, t})
}

// setBy sets a timer unless it fires by that instant anyway.
func (ts timers) setBy(t timer, at scheduling.Instant) {
	if was, set := ts.at[t]; !set || at < was {
		ts.set(t, at)
	}
}

func (ts timers) cancel(t timer) {
	if at, set := ts.at[t]; set {
		ts.order.Delete(event{at, t})
		delete(ts.at, t)
	}
}

func (ts timers) next() (event, bool) {
	e, found := ts.order.DeleteMin()
	delete(ts.at, e.timer)
	return e, found
}
