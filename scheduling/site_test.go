package scheduling

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// branch is a site of small pools and what was booked there, by identifier.
type branch struct {
	*Site
	now    Instant
	lines  []*Timeline
	booked map[EntryID]bool
	picky  func(EntryID, PoolID) bool // which booking may go to which pool
}

func poolID(i int) PoolID { return PoolID{byte(i), byte(i >> 8)} }

// where finds a booking's timeline.
func (b *branch) where(id EntryID) (int, Booking) {
	for i, line := range b.lines {
		if booking, ok := line.Booking(id); ok {
			return i, booking
		}
	}
	return -1, Booking{}
}

// ids are all bookings in an order that doesn't depend on the map's.
func (b *branch) ids() []EntryID {
	var ids []EntryID
	for id := range b.booked {
		ids = append(ids, id)
	}
	slices.SortFunc(ids, func(x, y EntryID) int { return slices.Compare(x[:], y[:]) })
	return ids
}

// pull lets one pool pull, and checks that what is told of it is what was done.
func (b *branch) pull(t require.TestingT, pool, budget int) []Pulled {
	before := map[EntryID]Booking{}
	was := map[EntryID]int{}
	for id := range b.booked {
		was[id], before[id] = b.where(id)
	}
	pulled := b.Pull(poolID(pool), b.now, budget, func(id EntryID) bool { return b.picky(id, poolID(pool)) })
	told := map[EntryID]Pulled{}
	for i, p := range pulled {
		told[p.ID] = p
		if i > 0 {
			require.GreaterOrEqual(t, p.From, pulled[i-1].From, "not in the order of the promised starts")
		}
	}
	require.Len(t, told, len(pulled), "moved twice in a pass")
	for id := range b.booked {
		at, is := b.where(id)
		p, moved := told[id]
		if !moved {
			require.Equal(t, was[id], at)
			require.Equal(t, before[id], is)
			continue
		}
		require.True(t, before[id].Movable)
		require.Equal(t, Pulled{Moved{id, before[id].Slot.Start, is.Slot.Start}, poolID(was[id])}, p)
		require.Equal(t, pool, at)
		require.True(t, at == was[id] || b.picky(id, poolID(pool)))
		require.Less(t, p.To, p.From)
		require.Equal(t, b.now, p.To)
		require.GreaterOrEqual(t, p.To, is.NotBefore)
		require.Equal(t, before[id].Slot.Length(), is.Slot.Length())
		require.Equal(t, before[id].Slot.Resources, is.Slot.Resources)
	}
	return pulled
}

// check compares every timeline with a sum over its bookings, and the index with what waits.
func (b *branch) check(t require.TestingT) {
	movable := 0
	for i, line := range b.lines {
		m := model{capacity: line.Capacity()}
		for _, id := range b.ids() {
			if at, booking := b.where(id); at == i {
				m.bookings = append(m.bookings, booking)
				if booking.Movable {
					movable++
					require.True(t, b.waiting.Has(waiting{booking.Slot.Start, booking.Slot.Resources, line.entries[id], line.pool}))
				}
			}
		}
		require.Len(t, m.bookings, line.Len())
		for at := b.now; at < b.now+150; at++ {
			require.Equal(t, m.free(at), line.Free(at), "pool %d at %d", i, at)
			require.True(t, Resources{}.Fits(line.Free(at)), "overbooked")
		}
	}
	require.Equal(t, movable, b.waiting.Len())
}

// Whatever is booked and ends early, once every pool has pulled until nothing moves any more, no booking that waits
// could begin at once in any pool.
func TestNothingWaitsThatCouldBeginAtOnceElsewhere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		b := &branch{Site: NewSite(), booked: map[EntryID]bool{}}
		some := random.IntN(2) == 0
		b.picky = func(id EntryID, pool PoolID) bool { return !some || (id[1]+pool[0])%3 > 0 }
		for i := range 1 + random.IntN(4) {
			line := idle(t, 2+random.Int64N(7), 8)
			line.free.size = 4
			line.Prune(0)
			b.lines = append(b.lines, line)
			b.Add(poolID(i), line)
		}
		for i := range 30 {
			b.now += Instant(random.Int64N(3))
			id := EntryID{byte(random.IntN(256)), byte(i)}
			q := Query{
				Need:     Resources{Cores: 1 + random.Int64N(8), Memory: random.Int64N(9)},
				Duration: Span(1 + random.Int64N(12)), NotBefore: b.now + Instant(random.Int64N(9)/8*random.Int64N(20)), NotAfter: Forever,
			}
			pool, slot, ok := b.Earliest(q, func(pool PoolID) bool { return b.picky(id, pool) })
			for at, line := range b.lines {
				if here, fits := line.EarliestFit(q); fits && b.picky(id, poolID(at)) {
					require.True(t, ok)
					require.LessOrEqual(t, slot.Start, here.Start)
				}
			}
			if ok {
				require.NoError(t, b.lines[pool[0]].Book(Booking{ID: id, Slot: slot, NotBefore: q.NotBefore, Movable: true}))
				b.booked[id] = true
			}
			b.begin(t)
			if ids := b.ids(); len(ids) > 0 && random.IntN(2) == 0 {
				ended := ids[random.IntN(len(ids))]
				at, booking := b.where(ended)
				require.NoError(t, b.lines[at].End(ended, b.now))
				if b.now <= booking.Slot.Start {
					delete(b.booked, ended)
				}
			}
			b.check(t)
			if random.IntN(3) == 0 {
				b.settled(t)
			}
		}
	})
}

// begin fixes what begins by now.
func (b *branch) begin(t require.TestingT) {
	for _, id := range b.ids() {
		if at, booking := b.where(id); booking.Slot.Start <= b.now {
			require.NoError(t, b.lines[at].Fix(id))
		}
	}
}

func (b *branch) settled(t require.TestingT) {
	for moved := true; moved; {
		moved = false
		for i := range b.lines {
			moved = len(b.pull(t, i, 0)) > 0 || moved
		}
	}
	b.begin(t)
	for i := range b.lines {
		b.lines[i].Compress(b.now, 0)
	}
	b.check(t)
	for _, id := range b.ids() {
		at, booking := b.where(id)
		if !booking.Movable {
			continue
		}
		for i, line := range b.lines {
			if i == at || !b.picky(id, poolID(i)) {
				continue
			}
			now := Slot{b.now.From(booking.Slot.Length()), booking.Slot.Resources}
			require.False(t, booking.NotBefore <= b.now && line.fits(now),
				"%s waits in pool %d until %d, and could begin in pool %d", id, at, booking.Slot.Start, i)
		}
	}
}

// twoPools has two pools of four cores, the first busy until 100 and the second until 200. Behind both wait bookings
// that take a whole pool for 100.
func twoPools(t *testing.T) (*Site, []*Timeline) {
	site, lines := NewSite(), []*Timeline{idle(t, 4, 0), idle(t, 4, 0)}
	for i, line := range lines {
		site.Add(poolID(i), line)
		booked(t, line, byte(i), 0, 100*Instant(i+1), 4)
	}
	for i := range 3 {
		q := Query{Need: Resources{Cores: 4}, Duration: 100, NotAfter: Forever}
		pool, slot, ok := site.Earliest(q, nil)
		require.True(t, ok)
		require.NoError(t, lines[pool[0]].Book(Booking{ID: EntryID{byte(i)}, Slot: slot, Movable: true}))
	}
	for i := range lines {
		assert.Empty(t, site.Pull(poolID(i), 0, 0, nil))
	}
	return site, lines
}

func TestAnEarlyEndPullsWhatWasPromisedTheEarliestStart(t *testing.T) {
	site, lines := twoPools(t)
	require.NoError(t, lines[1].End(EntryID{0xb, 1}, 10))
	assert.Equal(t, []Pulled{{Moved{EntryID{0}, 100, 10}, poolID(0)}}, site.Pull(poolID(1), 10, 0, nil))
	assert.Empty(t, site.Pull(poolID(0), 10, 0, nil), "that pool is busy")
	assert.Equal(t, []Moved{{EntryID{1}, 200, 100}}, lines[0].Compress(10, 0), "what left made room")
}

func TestWhatMayNotMoveStaysInItsPool(t *testing.T) {
	site, lines := twoPools(t)
	require.NoError(t, lines[1].End(EntryID{0xb, 1}, 10))
	pulled := site.Pull(poolID(1), 10, 0, func(EntryID) bool { return false })
	assert.Equal(t, []Pulled{{Moved{EntryID{2}, 200, 10}, poolID(1)}}, pulled)
}

func TestANewPoolPullsAndARemovedOneHasNothingToGive(t *testing.T) {
	site, lines := twoPools(t)
	site.Remove(poolID(0))
	site.Remove(poolID(7))
	third := idle(t, 4, 0)
	site.Add(poolID(2), third)
	assert.Equal(t, []Pulled{{Moved{EntryID{2}, 200, 10}, poolID(1)}}, site.Pull(poolID(2), 10, 0, nil))
	assert.Empty(t, site.Pull(poolID(0), 10, 0, nil))
	site.Add(poolID(0), lines[0])
	fourth := idle(t, 4, 0)
	site.Add(poolID(3), fourth)
	assert.Equal(t, []Pulled{{Moved{EntryID{0}, 100, 10}, poolID(0)}}, site.Pull(poolID(3), 10, 0, nil), "it is back")
}

func TestOfPoolsThatAreFreeAtOnceTheFullestIsTaken(t *testing.T) {
	site, lines := NewSite(), []*Timeline{idle(t, 8, 0), idle(t, 4, 0), idle(t, 2, 0)}
	for i, line := range lines {
		site.Add(poolID(i), line)
	}
	pool, _, ok := site.Earliest(Query{Need: Resources{Cores: 3}, Duration: 10, NotAfter: Forever}, nil)
	assert.True(t, ok)
	assert.Equal(t, poolID(1), pool)
	_, _, ok = site.Earliest(Query{Need: Resources{Cores: 9}, Duration: 10, NotAfter: Forever}, nil)
	assert.False(t, ok)
}
