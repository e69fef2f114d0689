package scheduling

import "slices"

// vacancies is the capacity in which a queued job could start in this cycle. At a busy site that is a small part of
// the pools, and few of the queued jobs are short enough for it.
//
// They are listed after the last step that frees capacity. What is listed may be taken since, but nothing is missing.
type vacancies struct {
	now     Instant
	needs   []Resources // of the queued jobs, without those that need more than another
	pools   []vacancy
	longest map[*shape]opening
}

type vacancy struct {
	*Pool
	free Resources // at most
}

// opening is the longest that a job of some class could run if it started in this cycle, and where.
type opening struct {
	length Span
	line   *Timeline // nil: nowhere
	edits  uint64    // of the timeline, when the length was found
}

// vacant returns the cycle's vacancies.
func (c *cycle) vacant() *vacancies {
	if c.vacancies != nil {
		return c.vacancies
	}
	v := &vacancies{now: c.now, longest: map[*shape]opening{}}
	for _, shape := range c.Site.shapes {
		if need := shape.sample.PerMachine(); !v.anyFits(need) {
			v.needs = append(slices.DeleteFunc(v.needs, need.Fits), need)
		}
	}
	for _, p := range c.Site.pools {
		if free := v.free(p); v.anyFits(free) {
			v.pools = append(v.pools, vacancy{p, free})
		}
	}
	c.vacancies = v
	return v
}

func (v *vacancies) anyFits(free Resources) bool {
	return slices.ContainsFunc(v.needs, func(need Resources) bool { return need.Fits(free) })
}

// free returns the most that a job could have of a pool. A batch system gets jobs before it has room for them.
func (v *vacancies) free(p *Pool) Resources {
	if p.queues() {
		return p.Timeline.capacity
	}
	return p.Timeline.Free(v.now).Max(p.Timeline.Free(v.now.Add(Soon)))
}

// anyLeft reports whether a pool still has room for any queued job, whatever its length.
func (v *vacancies) anyLeft() bool {
	for len(v.pools) > 0 && !v.anyFits(v.free(v.pools[0].Pool)) {
		v.pools = v.pools[1:]
	}
	return len(v.pools) > 0
}

// maxDuration returns a duration above which no job of a class can start in this cycle.
func (v *vacancies) maxDuration(class *shape) Span {
	best, known := v.longest[class]
	if known && (best.line == nil || best.line.edits == best.edits) {
		return best.length
	}
	best = opening{}
	j, need := class.sample, class.sample.PerMachine()
	runs := func(e Executor) bool { return e.Available(v.now) && e.CanRun(j) }
	for i := range v.pools {
		if p := &v.pools[i]; need.within(&p.free) {
			if length := p.longestSlot(need, v.now); length > best.length && slices.ContainsFunc(p.executors, runs) {
				best = opening{length, p.Timeline, p.Timeline.edits}
			}
		}
	}
	v.longest[class] = best
	return best.length
}

// longestSlot returns the length of the longest free slot that is near enough for [cycle.startsNow].
func (p *Pool) longestSlot(need Resources, now Instant) (longest Span) {
	start, latest := now, now.Add(Soon)
	if p.queues() {
		if latest = now.Add(handOverAhead); p.needsPlaceholder(now) {
			return MaxSpan
		}
	}
	p.Timeline.free.each(Window{now, latest.Add(MaxSpan)}, func(free Slot) bool {
		if need.within(&free.Resources) {
			longest = max(longest, free.End.Sub(start))
		} else {
			start = free.End
		}
		return start <= latest
	})
	return longest
}
