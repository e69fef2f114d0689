package scheduling

import (
	"cmp"
	"slices"

	"github.com/google/btree"
)

// Site is what the scheduler works on: pools, and the jobs that wait for them. A booking can move between pools as long
// as it is movable and hasn't begun.
//
// Bookings are made, moved and ended on the timelines; the site follows by itself. Like a Timeline, it is not safe for
// concurrent use.
type Site struct {
	pools   []*Pool // in the order of their identifiers
	byID    map[PoolID]*Pool
	waiting *btree.BTreeG[waiting]
	bounds  map[Resources][]bound

	policy    Policy
	root      *Account
	anonymous *Account
	longCores int64 // of the booked and running jobs that may not use the cores kept for short ones

	jobs    map[EntryID]*Member // the booked ones
	queued  map[EntryID]*Job
	held    map[EntryID]*Job
	running map[EntryID]*Job
	retries map[EntryID]*Job  // the queued ones that have a back-off
	shapes  map[string]*shape // of the queued jobs, by class

	bookedGangs   map[EntryID]struct{}
	withDue       map[*Pool]struct{}  // the pools in which a job is due
	turns         uint64              // how many jobs have become due
	unschedulable map[EntryID]Instant // parked jobs, and since when

	trying bool
	trial  Changes
}

// NewSite returns a site without pools.
func NewSite() *Site {
	s := &Site{
		byID: map[PoolID]*Pool{}, waiting: btree.NewG(32, waiting.before),
		jobs: map[EntryID]*Member{}, withDue: map[*Pool]struct{}{}, unschedulable: map[EntryID]Instant{},
		root: &Account{}, queued: map[EntryID]*Job{}, held: map[EntryID]*Job{}, running: map[EntryID]*Job{}, shapes: map[string]*shape{},
		retries: map[EntryID]*Job{}, bounds: map[Resources][]bound{}, bookedGangs: map[EntryID]struct{}{},
	}
	s.anonymous = s.Account("")
	return s
}

// capacity sums up the pools that have an available executor, or all pools if none has.
func (s *Site) capacity(now Instant) Resources {
	var all, available Resources
	for _, p := range s.pools {
		all = all.Add(p.Timeline.capacity)
		if slices.ContainsFunc(p.executors, func(e Executor) bool { return e.Available(now) }) {
			available = available.Add(p.Timeline.capacity)
		}
	}
	return cmp.Or(available, all)
}

// Pool returns a pool of the site, or nil.
func (s *Site) Pool(id PoolID) *Pool { return s.byID[id] }

// waiting is a movable booking.
type waiting struct {
	start Instant
	need  Resources // beside the entry's, since most searches look no further
	*entry
	pool *Pool
}

// before puts the earliest start first. Among equals the identifiers decide, so that the order depends on nothing else.
func (w waiting) before(v waiting) bool {
	if w.start != v.start {
		return w.start < v.start
	}
	return cmp.Or(compareIDs(w.ID, v.ID), w.pool.compare(v.pool.ID)) < 0
}

// Add takes in a pool with all that is booked there, in place of one with the same identifier. A timeline belongs to
// one site at most.
func (s *Site) Add(id PoolID, line *Timeline) *Pool {
	s.Remove(id)
	p := &Pool{ID: id, Timeline: line, Booked: BookedJobs{Members: map[EntryID]*Member{}, Classes: map[string]*Class{}}}
	i, _ := slices.BinarySearchFunc(s.pools, id, (*Pool).compare)
	s.pools = slices.Insert(s.pools, i, p)
	s.byID[id] = p
	clear(s.bounds)
	line.site, line.pool = s, p
	for _, e := range line.movable.places {
		if e != nil {
			s.follow(line, e)
		}
	}
	return p
}

// Remove leaves out a pool, if it is there, with its bookings. No job may belong to it.
func (s *Site) Remove(id PoolID) {
	i, found := slices.BinarySearchFunc(s.pools, id, (*Pool).compare)
	if !found {
		return
	}
	line := s.pools[i].Timeline
	for _, e := range line.movable.places {
		if e != nil {
			s.unfollow(line, e)
		}
	}
	line.site = nil
	delete(s.byID, id)
	clear(s.bounds)
	s.pools = slices.Delete(s.pools, i, i+1)
}

// follow takes a booking into the index if it is movable. Timelines that belong to no site call it, too.
func (s *Site) follow(line *Timeline, e *entry) {
	if s != nil && e.Movable {
		s.waiting.ReplaceOrInsert(waiting{e.Slot.Start, e.Slot.Resources, e, line.pool})
	}
}

// unfollow takes an entry out of the index if it is there. Its start must be what it was.
func (s *Site) unfollow(line *Timeline, e *entry) {
	if s != nil {
		s.waiting.Delete(waiting{e.Slot.Start, e.Slot.Resources, e, line.pool})
	}
}

// Earliest returns the pool in which a slot can begin first, of those that may have it (nil: all), and the slot. Of
// several such pools it is the one with the fewest cores free at that time: large requests find room in the others.
func (s *Site) Earliest(q Query, may func(PoolID) bool) (pool PoolID, first Slot, found bool) {
	fewest, bounds := int64(0), s.boundsFor(q.Need)
	for i, p := range s.pools {
		if found && bounds.of(i, p.Timeline, q.NotBefore) > first.Start || !q.Need.Fits(p.Timeline.capacity) {
			continue
		}
		slot, ok := p.Timeline.EarliestFit(q)
		if !ok || found && slot.Start > first.Start {
			continue
		}
		free := p.Timeline.free.level(slot.Start).Cores
		if found && slot.Start == first.Start && free >= fewest || may != nil && !may(p.ID) {
			continue
		}
		pool, first, found, fewest = p.ID, slot, true, free
		if q.HeldUntil == 0 { // else the slot's length depends on the latest start
			q.NotAfter = min(q.NotAfter, slot.Start)
		}
	}
	return pool, first, found
}

// Pulled says that a booking now starts earlier than it did, in the pool that pulled it.
type Pulled struct {
	Moved
	Pool PoolID // in which it was before
}

// Pull fills what is free in a pool now: bookings that wait for later, in this pool or another, start at once in this
// one if they can, in the order of the starts that they were promised. Those of other pools must be such that may move
// here (nil: all). One that takes no cores stays where it is. It returns those that moved, as they did.
//
// It makes at most budget searches (none or less: as many as there are bookings). Call it before Compress whenever
// something is free: then those that were promised the earliest starts have the first choice, wherever they wait, and
// the pool's own move up behind them. The pools that lost a booking have room then, for Compress.
func (s *Site) Pull(into PoolID, now Instant, budget int, may func(EntryID) bool) []Pulled {
	i, found := slices.BinarySearchFunc(s.pools, into, (*Pool).compare)
	if !found {
		return nil
	}
	line := s.pools[i].Timeline
	if budget <= 0 {
		budget = s.waiting.Len()
	}
	free := line.Free(now)
	at := waiting{start: now + 1, entry: &entry{}, pool: &Pool{}} // what starts by now needs no other start
	var pulled []Pulled
	for budget > 0 && free.Cores > 0 {
		found := false
		s.waiting.AscendGreaterOrEqual(at, func(w waiting) bool {
			at = w
			if !w.need.within(&free) || w.NotBefore > now {
				return true
			}
			budget--
			found = w.canBegin(line, now) && (w.pool.Timeline == line || may == nil || may(w.ID))
			return !found && budget > 0
		})
		if !found {
			break
		}
		at.begin(line, now)
		pulled = append(pulled, Pulled{Moved{at.ID, at.start, now}, at.pool.ID})
		free = line.Free(now)
	}
	return pulled
}

// canBegin reports whether a timeline, which may be another, has room for a booking to begin now.
func (w waiting) canBegin(line *Timeline, now Instant) bool {
	if w.pool.Timeline == line {
		_, ok := line.earlier(w.entry, now, now)
		return ok
	}
	return line.Machines.Hold(w.need) && line.fits(Slot{now.From(w.Slot.Length()), w.need}) && line.unused(w.ID) == nil
}

// begin moves a booking that can begin now.
func (w waiting) begin(line *Timeline, now Instant) {
	if w.pool.Timeline == line {
		line.advance(w.entry, now)
		return
	}
	w.pool.Timeline.take(w.Slot, -1)
	w.pool.Timeline.remove(w.entry)
	b := w.Booking
	b.Slot.Window = now.From(b.Slot.Length())
	line.take(b.Slot, +1)
	line.insert(&entry{Booking: b})
}
