package scheduling

import (
	"maps"
	"slices"
)

// expireOverdue expires the due jobs that have missed their latest start.
func (c *cycle) expireOverdue() {
	if !c.CheckTimeouts {
		return
	}
	for _, p := range c.Site.pools {
		for _, class := range p.Booked.sortedClasses() {
			for _, j := range c.due(p, class) {
				if j.overdue(c.now) {
					c.drop(j, Expire, TimedOut)
				}
			}
		}
	}
}

// failTimedOut ends the jobs that have waited too long for an executor, parked or due.
func (c *cycle) failTimedOut() {
	if c.ExecutorsChanged || c.CheckTimeouts {
		c.failParked()
	}
	if c.CheckTimeouts {
		for _, p := range c.Site.pools {
			c.failAbandoned(p)
		}
	}
}

// failParked ends unschedulable jobs at their latest start or, if they have none, after ExecutorTimeout.
func (c *cycle) failParked() {
	for _, j := range c.parked() {
		switch {
		case j.overdue(c.now):
			c.drop(j, Expire, TimedOut)
		case c.inMaintenance(j), c.Site.HasExecutor(j, c.now, c.ExecutorTimeout): // the executor may register more hours
			c.plan.excused = append(c.plan.excused, j.ID)
		case j.NotAfter == 0 && c.now.Sub(c.Site.unschedulable[j.ID]) >= c.ExecutorTimeout:
			c.drop(j, Fail, TimedOut)
		}
	}
}

func (c *cycle) inMaintenance(j *Job) bool { return c.InMaintenance != nil && c.InMaintenance(j) }

// HasExecutor reports whether an executor that can run a job on one machine has been heard within a timeout, whether
// or not it works at present.
func (s *Site) HasExecutor(j *Job, now Instant, timeout Span) bool {
	alive := func(e Executor) bool { return e.CanRun(j) && e.Silence(now) < timeout }
	return !j.isGang() && slices.ContainsFunc(s.pools, func(p *Pool) bool {
		return j.Need.Fits(p.Timeline.Capacity()) && p.CanRun(j, now) && slices.ContainsFunc(p.executors, alive)
	})
}

// failAbandoned fails the jobs that have been due for ExecutorTimeout while all their executors were silent. Jobs that
// are booked for later stay: a telescope may be off by day.
func (c *cycle) failAbandoned(p *Pool) {
	for _, class := range p.Booked.sortedClasses() {
		alive := func(e Executor) bool { return e.CanRun(class.Sample) && e.Silence(c.now) < c.ExecutorTimeout }
		if class.Due() == 0 || slices.ContainsFunc(p.executors, alive) {
			continue
		}
		for _, j := range c.due(p, class) {
			switch {
			case c.now.Sub(j.Start) < c.ExecutorTimeout:
			case c.inMaintenance(j):
				c.unbook(j)
				c.finish(Decision{Job: j.ID, Action: Park, Cause: TimedOut, At: c.now})
			default:
				c.drop(j, Fail, TimedOut)
			}
		}
	}
}

func (q *BookedJobs) sortedClasses() (classes []*Class) {
	for _, key := range slices.Sorted(maps.Keys(q.Classes)) {
		classes = append(classes, q.Classes[key])
	}
	return classes
}
