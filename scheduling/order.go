package scheduling

import (
	"container/heap"
	"math"
	"sort"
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
	passed   map[*Account]int     // jobs of the tier
	charged  map[*Account]Usage   // for the jobs passed
	rivals   map[*Account]*rivals // by their parent
}

func (s *Site) newOrder(now Instant) *order {
	return &order{site: s, now: now, capacity: s.capacity(now), passed: map[*Account]int{}, charged: map[*Account]Usage{}, rivals: map[*Account]*rivals{}}
}

// next returns the next job of a tier up to last, or nil.
func (o *order) next(last tier) *Job {
	for ; o.tier <= last; o.tier++ {
		a := o.site.root
		if !o.hasMore(a) {
			clear(o.passed)
			clear(o.rivals)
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

// firstChild returns the child whose turn it is. Since the last call, only the child that it returned has changed.
func (o *order) firstChild(a *Account) *Account {
	r := o.rivals[a]
	switch {
	case r == nil:
		r = new(make(rivals, 0, len(a.active)))
		for i, child := range a.active {
			if o.hasMore(child) {
				*r = append(*r, rival{o.level(child), i})
			}
		}
		heap.Init(r)
		o.rivals[a] = r
	case o.hasMore(r.first(a)):
		(*r)[0].level = o.level(r.first(a))
		heap.Fix(r, 0)
	default:
		heap.Pop(r)
	}
	return r.first(a)
}

// rivals is a heap of the children of an account that have more jobs in a tier.
type rivals []rival

type rival struct {
	level float64
	index int // among the active children
}

func (r rivals) first(parent *Account) *Account { return parent.active[r[0].index] }

func (r rivals) Less(i, j int) bool {
	return r[i].level < r[j].level || r[i].level == r[j].level && r[i].index < r[j].index
}

func (r rivals) Len() int      { return len(r) }
func (r rivals) Swap(i, j int) { r[i], r[j] = r[j], r[i] }
func (r *rivals) Push(x any)   { *r = append(*r, x.(rival)) }
func (r *rivals) Pop() any {
	last := (*r)[len(*r)-1]
	*r = (*r)[:len(*r)-1]
	return last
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
	ranks := make(rivals, len(accounts))
	for i, a := range accounts {
		ranks[i] = rival{o.level(a), i}
	}
	sort.Sort(ranks)
	sorted := make([]*Account, len(accounts))
	for i, r := range ranks {
		sorted[i] = accounts[r.index]
	}
	return sorted
}

// leaves returns the leaves below an account in order, as far as they and the accounts above them are keys of a map.
func (o *order) leaves(a *Account, among map[*Account][]*Job) (leaves []*Account) {
	if len(a.children) == 0 {
		return []*Account{a}
	}
	var children []*Account
	for _, child := range a.active {
		if _, found := among[child]; found {
			children = append(children, child)
		}
	}
	for _, child := range o.sorted(children) {
		leaves = append(leaves, o.leaves(child, among)...)
	}
	return leaves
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
