package scheduling

import (
	"slices"
	"strings"
)

// fillGaps starts jobs from behind the planned ones in the capacity that is left, one job of each owner in turn. Of
// each class it tries the shortest job: if that doesn't fit, none does.
func (c *cycle) fillGaps() {
	if c.draft == nil || c.blocked < planDepth {
		return
	}
	for t := range tiers {
		for progress := c.Site.root.backlog[t].jobs > 0; progress && c.admitted < maxAdmitted && c.vacant().anyLeft(); {
			progress = false
			jobs := c.shortEnough(t)
			for _, owner := range c.draft.leaves(c.Site.root, jobs) {
				progress = c.fillFrom(owner.lanes[t], jobs[owner]) || progress
			}
		}
	}
}

// shortEnough returns each owner's shortest job of each class in a tier, if it is short enough for a vacancy. The accounts
// above these owners are keys, too.
func (c *cycle) shortEnough(t tier) map[*Account][]*Job {
	var found []*Job
	for _, shape := range c.Site.shapes {
		shape.shortest.AscendLessThan(&Job{Duration: c.vacant().maxDuration(shape) + 1}, func(j *Job) bool {
			if j.tier() == t {
				found = append(found, j)
			}
			return true
		})
	}
	jobs := make(map[*Account][]*Job, min(len(found), len(c.Site.root.active)))
	for _, j := range found {
		owner := c.Site.accountOf(j)
		jobs[owner] = append(jobs[owner], j)
		for above := owner.parent; above != c.Site.root; above = above.parent {
			jobs[above] = nil
		}
	}
	return jobs
}

// fillFrom starts one job of a lane, given the shortest of some classes, and reports whether it did.
func (c *cycle) fillFrom(l *lane, shortest []*Job) bool {
	slices.SortFunc(shortest, func(a, b *Job) int { return strings.Compare(a.Class, b.Class) })
	for _, first := range shortest {
		limit := c.vacant().maxDuration(c.Site.shapes[first.Class])
		if first.Duration > limit { // another owner has taken the vacancy
			continue
		}
		var steered []ArrayKey // whose runs mustn't hide the jobs behind them
		for j := c.shortestReady(l, first.Class, nil); j != nil && j.Duration <= limit; j = c.shortestReady(l, first.Class, steered) {
			if c.startInGap(j) {
				return true
			}
			if !slices.ContainsFunc(c.vacant().pools, func(p vacancy) bool { return p.Steering.Avoids(j.Array, c.now) }) {
				break
			}
			steered = append(steered, j.Array)
		}
	}
	return false
}

// startInGap starts a job if it fits now, and reports whether it did.
func (c *cycle) startInGap(j *Job) bool {
	if j.isGang() {
		pools, start, _ := c.draft.searchGang(j)
		if pools == nil || !c.startsNow(j, pools[0], start) {
			return false
		}
		c.draft.charge(j)
		c.admitGang(j, pools, start, Backfilled)
		return true
	}
	p, start, _ := c.draft.search(j)
	if p == nil || !c.startsNow(j, p, start) {
		return false
	}
	c.draft.charge(j)
	c.bookQueued(j, p, start, Backfilled)
	return true
}

// shortestReady returns the shortest job of a class that may start now and has no slot, or nil.
func (c *cycle) shortestReady(l *lane, class string, except []ArrayKey) (found *Job) {
	budget := maxAdmitted + maxChunk
	l.classes[class].Ascend(func(j *Job) bool {
		_, decided := c.changed[j.ID]
		if !decided && !slices.Contains(except, j.Array) && j.NotBefore <= c.now.Add(Soon) && !j.overdue(c.now) && !c.draft.hasPassed(j) {
			found = j
		}
		budget--
		return found == nil && budget > 0
	})
	return found
}
