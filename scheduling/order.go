package scheduling

import (
	"cmp"
	"math"
	"slices"
)

// order walks through the queue in the order in which it is served:
//
//  1. by tier: urgent, moved to the front, normal, low;
//  2. within a tier, from the top of the tree of accounts down, to the child with the least usage for its weight, and
//     among equals to the one that has had jobs here for longest;
//  3. within an account, the oldest job first.
//
// Each job that is passed counts as used, so that owners take turns. An order changes nothing in the site.
type order struct {
	site     *Site
	now      Instant
	capacity Resources
	tier     tier
	passed   map[*Account]int   // jobs of the tier
	charged  map[*Account]Usage // for the jobs passed
}

func (s *Site) newOrder(now Instant) *order {
	return &order{site: s, now: now, capacity: s.capacity(now), passed: map[*Account]int{}, charged: map[*Account]Usage{}}
}

// next returns the next job of a tier up to last, or nil.
func (o *order) next(last tier) *Job {
	for ; o.tier <= last; o.tier++ {
		a := o.site.root
		if !o.hasMore(a) {
			clear(o.passed)
			continue
		}
		for len(a.children) > 0 {
			a = o.firstChild(a)
		}
		j := a.lanes[o.tier].at(o.passed[a])
		for above := range a.lineage {
			o.passed[above]++
		}
		if j.NotBefore <= o.now { // a job for next week mustn't hold back its owner's jobs of today
			o.charge(j)
		}
		return j
	}
	return nil
}

// hasPassed reports whether next has returned a job.
func (o *order) hasPassed(j *Job) bool {
	if j.tier() != o.tier {
		return j.tier() < o.tier
	}
	a := o.site.accountOf(j)
	return o.passed[a] > 0 && byID(j, a.lanes[o.tier].at(o.passed[a]-1).ID) <= 0
}

func (o *order) hasMore(a *Account) bool { return a.backlog[o.tier].jobs > o.passed[a] }

func (o *order) firstChild(a *Account) (first *Account) {
	least := math.Inf(1)
	for _, child := range a.active {
		if !o.hasMore(child) {
			continue
		}
		if level := o.level(child); first == nil || level < least {
			first, least = child, level
		}
	}
	return first
}

func (o *order) charge(j *Job) {
	for a := range o.site.accountOf(j).lineage {
		o.charged[a] = o.charged[a].Add(j.work().Times(a.accuracy()))
	}
}

// level is an account's usage of its dominant resource, for its weight.
func (o *order) level(a *Account) float64 {
	return o.site.usage(a, o.now).Add(o.charged[a]).dominant(o.capacity) / o.site.weight(a)
}

// used is an account's usage of its dominant resource, without the jobs passed.
func (o *order) used(a *Account) float64 { return o.site.usage(a, o.now).dominant(o.capacity) }

// heavier reports whether a has used more for its weight than b, where their paths in the tree of accounts part.
func (o *order) heavier(a, b *Account) bool {
	for x := range a.lineage {
		for y := range b.lineage {
			if x.parent == y.parent {
				return o.used(x)/o.site.weight(x) > o.used(y)/o.site.weight(y)
			}
		}
	}
	return false
}

// withinShare reports whether an account with queued jobs, and each above it, has at most its part of what the active
// accounts have used. Those without queued jobs have all they want, so their weights don't count.
func (o *order) withinShare(a *Account) bool {
	for ; a.parent != nil; a = a.parent {
		var used, weights float64
		for _, sibling := range a.parent.active {
			used += o.used(sibling)
			if sibling.queued() > 0 {
				weights += o.site.weight(sibling)
			}
		}
		if o.used(a)*weights > used*o.site.weight(a) {
			return false
		}
	}
	return true
}

// sorted returns accounts by their levels, the lowest first.
func (o *order) sorted(accounts []*Account) []*Account {
	levels := make(map[*Account]float64, len(accounts))
	for _, a := range accounts {
		levels[a] = o.level(a)
	}
	return slices.SortedStableFunc(slices.Values(accounts), func(a, b *Account) int { return cmp.Compare(levels[a], levels[b]) })
}

// lanes returns the lanes of a tier below an account, in order.
func (o *order) lanes(a *Account, t tier) (lanes []*lane) {
	if a.backlog[t].jobs == 0 {
		return nil
	}
	if len(a.children) == 0 {
		return []*lane{a.lanes[t]}
	}
	for _, child := range o.sorted(a.active) {
		lanes = append(lanes, o.lanes(child, t)...)
	}
	return lanes
}

// ahead approximates the queued work that goes before a job, without walking through it. By the time the job's
// account has reached some level, each sibling has been served up to the same level, or has run out of jobs.
func (o *order) ahead(j *Job) backlog {
	s, t := o.site, j.tier()
	ahead := s.accountOf(j).lanes[t].before(j.ID)
	for a := s.accountOf(j); a.parent != nil; a = a.parent {
		level := s.usage(a, o.now).Add(ahead.work.Times(a.accuracy())).dominant(o.capacity) / s.weight(a)
		for _, sibling := range a.parent.active {
			b := sibling.backlog[t]
			if sibling == a || b.jobs == 0 {
				continue
			}
			room := level*s.weight(sibling) - s.usage(sibling, o.now).dominant(o.capacity)
			if room <= 0 {
				continue
			}
			part := min(1, room/(b.work.dominant(o.capacity)*sibling.accuracy()))
			ahead = ahead.plus(backlog{int(math.Ceil(part * float64(b.jobs))), b.work.Times(part)})
		}
	}
	for _, higher := range s.root.backlog[:t] {
		ahead = ahead.plus(higher)
	}
	return ahead
}
