package scheduling

import "math/bits"

// bound is the first instant at which a pool has some size free. No slot of that size or a larger one starts earlier, so
// a search through many pools skips most of them. Like the notes of a block, bounds change no result.
type bound struct {
	edits    uint64 // of the timeline, when the bound was found
	from, at Instant
}

// bounds are those of all pools of a site for one size, in the order of the pools.
type bounds struct {
	size   Resources
	byPool []bound
}

// maxBoundSizes limits their memory, to 6 kB for each pool.
const maxBoundSizes = 256

// boundsFor returns the bounds for a need, which is rounded down to powers of two so that many needs share them.
func (s *Site) boundsFor(need Resources) bounds {
	down := func(n int64) int64 { return int64(uint64(1) << bits.Len64(uint64(n)) >> 1) }
	size := Resources{down(need.Cores), down(need.Memory), down(need.Storage), down(need.GPUs)}
	if s.bounds[size] == nil {
		if len(s.bounds) == maxBoundSizes {
			clear(s.bounds)
		}
		s.bounds[size] = make([]bound, len(s.pools))
	}
	return bounds{size, s.bounds[size]}
}

// of returns the bound of the site's i-th timeline for slots that start at from or later.
func (all *bounds) of(i int, line *Timeline, from Instant) Instant {
	b := &all.byPool[i]
	if b.edits != line.edits || from < b.from || b.at < from {
		at, found := line.free.seek(search{need: all.size, from: max(from, line.floor, Beginning+1), latest: Forever - 1, length: 1, enough: Forever})
		if !found {
			at = Forever
		}
		*b = bound{line.edits, from, at}
	}
	return b.at
}
