package scheduling

import (
	"cmp"
	"math"
	"slices"
)

// maxProbed is how many candidates are probed for all that they could offer. A site may have a thousand executors, and
// a probe takes some 0.1 ms.
const maxProbed = 16

// maxPriced is how many candidates are asked what they cost, those that begin first: a price takes longer to find than
// a slot. More are asked only if all of these cost more than the user wants to pay.
const maxPriced = 128

// glance is what is seen of a candidate at first: its earliest slot for the least that is needed, and what that costs.
type glance struct {
	candidate  int
	start      Instant
	price      float64
	size       Resources // of the pool
	acceptable bool      // by the constraints
	possible   bool      // some time, if not now
	free       bool      // there is such a slot
}

// shortlist returns the candidates that are worth a probe, in their order: those that begin first, those that cost
// least and those that have most. If none has a slot it is some that say why not.
func shortlist(candidates []Candidate, d Demand, c Constraints, limits Limits) []int {
	all := make([]int, len(candidates))
	for i := range all {
		all[i] = i
	}
	if len(candidates) <= maxProbed {
		return all
	}
	glances, memory := make([]*glance, len(candidates)), make([]glance, len(candidates))
	for i := range candidates {
		p := newProber(candidates, i, d, Constraints{}, limits)
		g := glance{candidate: i, size: p.most(), price: math.Inf(1)}
		if g.possible = p.impossible() == nil; g.possible {
			p.undisturbed(func() (Instant, bool) {
				var slot Slot
				slot, g.free = p.earliest(d.Min, limits.Now)
				g.start = slot.Start
				return g.start, g.free
			})
		}
		memory[i], glances[i] = g, &memory[i]
	}
	slices.SortFunc(glances, func(a, b *glance) int {
		if a.free != b.free {
			return first(a.free, b.free)
		}
		return cmp.Or(cmp.Compare(a.start, b.start), a.candidate-b.candidate)
	})
	acceptable := false
	for i, g := range glances {
		if !g.free || acceptable && i >= maxPriced {
			break
		}
		if terms := candidates[g.candidate].Terms; terms != nil {
			quote := terms.Quote(d.plan(d.Min, g.start))
			g.price, g.acceptable = price(Proposal{Quote: quote}), c.Broken(quote) == nil
		} else {
			g.price, g.acceptable = 0, c.Broken(Quote{}) == nil
		}
		acceptable = acceptable || g.acceptable
	}
	return chosen(glances)
}

// chosen picks from each order its share of the candidates.
func chosen(glances []*glance) []int {
	useful := func(a, b *glance) int {
		return cmp.Or(first(a.acceptable, b.acceptable), first(a.free, b.free), first(a.possible, b.possible))
	}
	picked := map[int]bool{}
	for _, order := range []struct {
		share int
		by    func(a, b *glance) int
	}{
		{maxProbed / 2, func(a, b *glance) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.price, b.price)) }},
		{maxProbed / 4, func(a, b *glance) int { return cmp.Or(cmp.Compare(a.price, b.price), cmp.Compare(a.start, b.start)) }},
		{maxProbed / 4, func(a, b *glance) int {
			return cmp.Or(cmp.Compare(b.size.Cores, a.size.Cores), cmp.Compare(b.size.Memory, a.size.Memory), cmp.Compare(a.start, b.start))
		}},
	} {
		better := func(a, b *glance) int {
			if by := useful(a, b); by != 0 {
				return by
			}
			return cmp.Or(order.by(a, b), a.candidate-b.candidate)
		}
		for _, g := range smallest(glances, order.share, better) {
			picked[g.candidate] = true
		}
	}
	list := make([]int, 0, len(picked))
	for i := range picked {
		list = append(list, i)
	}
	slices.Sort(list)
	return list
}

// smallest returns the first few of a long list in some order.
func smallest[T any](list []T, n int, compare func(a, b T) int) (few []T) {
	for _, x := range list {
		if len(few) < n || compare(x, few[n-1]) < 0 {
			at, _ := slices.BinarySearchFunc(few, x, compare)
			few = slices.Insert(few[:min(len(few), n-1)], at, x)
		}
	}
	return few
}

// first puts what is so before what isn't.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
