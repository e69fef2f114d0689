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
func (r Ranges) Without(other Ranges) (left Ranges) {
	bounds := slices.Concat(r, other)
	slices.Sort(bounds)
	for _, n := range bounds {
		if (r.Has(n) && !other.Has(n)) != (len(left)%2 == 1) {
			left = append(left, n)
		}
	}
	return left
}

// Union joins half-open ranges that aren't empty. It sorts its argument.
func Union(ranges [][2]int) (all Ranges) {
	slices.SortFunc(ranges, func(a, b [2]int) int { return a[0] - b[0] })
	for _, r := range ranges {
		if last := len(all) - 1; last > 0 && all[last] >= r[0] {
			all[last] = max(all[last], r[1])
		} else {
			all = append(all, r[0], r[1])
		}
	}
	return all
}

// And returns the numbers that are in both.
func (r Ranges) And(other Ranges) Ranges { return r.Without(r.Without(other)) }

// First returns the smallest integers of the set, up to a limit.
func (r Ranges) First(limit int) (first []int) {
	for from, to := range r.All {
		for n := from; n < to && len(first) < limit; n++ {
			first = append(first, n)
		}
	}
	return first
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
