package worker

import (
	"cmp"
	"math"
)

// queue hands out keys in order, within the limits. A key whose group is at its limit waits aside,
// and delays no other group.
type queue[K comparable] struct {
	free, maxPerGroup int
	groupOf           func(K) string
	groups            map[string]*group[K]
	admitted          []K
}

type group[K comparable] struct {
	active  int // admitted or taken
	waiting []K
}

func newQueue[K comparable](o Options[K]) queue[K] {
	if o.Group == nil {
		o.Group = func(K) string { return "" }
	}
	return queue[K]{
		free: cmp.Or(o.MaxCalls, math.MaxInt), maxPerGroup: cmp.Or(o.MaxPerGroup, math.MaxInt),
		groupOf: o.Group, groups: map[string]*group[K]{},
	}
}

func (q *queue[K]) push(key K) {
	name := q.groupOf(key)
	if q.groups[name] == nil {
		q.groups[name] = new(group[K])
	}
	if g := q.groups[name]; g.active < q.maxPerGroup {
		g.active++
		q.admitted = append(q.admitted, key)
	} else {
		g.waiting = append(g.waiting, key)
	}
}

// take returns the keys that may run now. Each counts against the limits until it is done.
func (q *queue[K]) take() (keys []K) {
	n := min(q.free, len(q.admitted))
	keys, q.admitted, q.free = q.admitted[:n], q.admitted[n:], q.free-n
	return keys
}

func (q *queue[K]) done(key K) {
	q.free++
	name := q.groupOf(key)
	if g := q.groups[name]; len(g.waiting) > 0 {
		q.admitted, g.waiting = append(q.admitted, g.waiting[0]), g.waiting[1:]
	} else if g.active--; g.active == 0 {
		delete(q.groups, name)
	}
}
