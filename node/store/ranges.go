package store

import "slices"

// Ranges is a set of integers, as the ascending bounds of half-open ranges: {2, 5, 9, 10} has 2, 3, 4 and 9.
// Its methods never change it, so copies of a session can share it.
type Ranges []int

// MaxRanges bounds each set of an array's runs, so that the array fits its row in the record.
const MaxRanges = 500

// boundsUpTo counts the bounds that are at most n.
func (r Ranges) boundsUpTo(n int) int {
	i, _ := slices.BinarySearch(r, n+1)
	return i
}

// Has reports whether n is in the set.
func (r Ranges) Has(n int) bool { return r.boundsUpTo(n)%2 == 1 }

// Full reports whether the set has more than MaxRanges ranges.
func (r Ranges) Full() bool { return len(r) > 2*MaxRanges }

// Set returns the set with or without the range [from, to).
func (r Ranges) Set(from, to int, in bool) Ranges {
	if from >= to {
		return r
	}
	var bounds Ranges
	if r.Has(from-1) != in {
		bounds = append(bounds, from)
	}
	if r.Has(to) != in {
		bounds = append(bounds, to)
	}
	return slices.Concat(r[:r.boundsUpTo(from-1)], bounds, r[r.boundsUpTo(to):])
}

// Without returns the integers that aren't in another set.
func (r Ranges) Without(other Ranges) Ranges {
	for from, to := range other.All {
		r = r.Set(from, to, false)
	}
	return r
}

// Filter returns the integers for which keep is true.
func (r Ranges) Filter(keep func(int) bool) (kept Ranges) {
	for from, to := range r.All {
		for n := from; n < to; n++ {
			switch last := len(kept) - 1; {
			case !keep(n):
			case last > 0 && kept[last] == n:
				kept[last]++
			default:
				kept = append(kept, n, n+1)
			}
		}
	}
	return kept
}

// All yields the bounds of each range.
func (r Ranges) All(yield func(from, to int) bool) {
	for i := 1; i < len(r); i += 2 {
		if !yield(r[i-1], r[i]) {
			return
		}
	}
}

// Count returns the number of integers in the set.
func (r Ranges) Count() (n int) {
	for from, to := range r.All {
		n += to - from
	}
	return n
}
