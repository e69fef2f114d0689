package scheduling

import (
	"maps"
	"slices"
)

const (
	// avoidFor is how much delay a retry accepts to stay away from the executor on which it failed. The last attempt
	// accepts any: a broken executor is always free, and would otherwise get all attempts.
	avoidFor = 10 * Minute
	// AwaitOthersFor is how long a queued retry waits for another executor, whatever is booked there: most jobs end long
	// before their bookings do.
	AwaitOthersFor = 30 * Second
	// Soon is a delay that nobody calls waiting.
	Soon = Second
)

// earliest returns the pool in which a job can start first, among those with an executor for it, or nil.
func (s *Site) earliest(j *Job, from, now Instant) (*Pool, Instant) {
	failed, steered := false, false
	id, slot, found := s.Earliest(j.query(from), func(id PoolID) bool {
		p := s.Pool(id)
		if !p.CanRun(j, now) {
			return false
		}
		if !p.avoidedBy(j, now) {
			return true
		}
		failed, steered = failed || p.failed(j), steered || p.Steering.Avoids(j.Array, now)
		return false
	})
	waits := failed && j.LastAttempt || j.Unreserved && (steered || j.Failed && now < j.BackOff.Add(AwaitOthersFor))
	if (failed || steered) && (!found || !waits && slot.Start > from.Add(avoidFor)) {
		id, slot, found = s.Earliest(j.query(from), func(id PoolID) bool { return s.Pool(id).CanRun(j, now) })
	}
	if !found {
		return nil, 0
	}
	return s.Pool(id), slot.Start
}

// place gives up a job's slot and books the earliest one that starts at from or later.
func (c *cycle) place(j *Job, from Instant, cause Cause) {
	if j.isGang() {
		c.requeue(j, from, cause)
		return
	}
	c.unbook(j)
	if p, start := c.earliest(j, from); p != nil {
		c.book(j, p, start, cause)
		return
	}
	// The executors work but are booked up until its latest start. Closed ones might open again in time, and so might a
	// sick one on which it has failed.
	awaitsRecovery := j.Failed && !j.Repeats && !c.poolOf(j).CanRun(j, c.now)
	if j.hasDeadline() && !awaitsRecovery && !c.Site.allClosed(j, from, c.now) {
		c.drop(j, Expire, cause)
		return
	}
	// Its own executor is away, but may come back.
	if slot, fits := c.poolOf(j).Timeline.EarliestFit(j.query(from)); fits {
		c.book(j, c.poolOf(j), slot.Start, cause)
		return
	}
	if !c.Site.Unschedulable(j.ID) {
		c.finish(Decision{Job: j.ID, Action: Park, Cause: cause, At: max(c.now, from)})
	}
}

// allClosed reports whether no pool that can run a job works at any time at which the job may start.
func (s *Site) allClosed(j *Job, from, now Instant) bool {
	starts := Window{from, j.query(from).NotAfter.Add(1)}
	return !slices.ContainsFunc(s.pools, func(p *Pool) bool {
		return p.CanRun(j, now) && slices.ContainsFunc(p.Timeline.working(), starts.Overlaps)
	})
}

// placeOrQueue is place for a job with a reservation. Any other job goes back to the queue.
func (c *cycle) placeOrQueue(j *Job, from Instant, cause Cause) {
	if j.Unreserved {
		c.requeue(j, from, cause)
		return
	}
	c.place(j, from, cause)
}

// requeue gives up a job's slot and puts the job back into the queue.
func (c *cycle) requeue(j *Job, from Instant, cause Cause) {
	if j.overdue(max(c.now, from)) {
		c.drop(j, Expire, cause)
		return
	}
	c.unbook(j)
	c.plan.Freed = append(c.plan.Freed, c.poolOf(j))
	c.finish(Decision{Job: j.ID, Action: Enqueue, Cause: cause, At: from})
}

func (c *cycle) placeUnplaced() {
	for _, request := range c.Unplaced {
		if j := c.job(request.Job); j != nil {
			c.placeOrQueue(j, request.From, Requested)
		}
	}
}

// advanceAccepted moves newly accepted jobs to an earlier slot if any pool has one. An offer needs a gap long enough
// to be accepted late; an accepted job doesn't.
func (c *cycle) advanceAccepted() {
	for _, id := range c.Accepted {
		j := c.job(id)
		if j == nil || j.Stage != Booked || j.isGang() {
			continue
		}
		from := max(c.now, j.NotBefore)
		if j.Start.Sub(from) <= Soon {
			continue
		}
		if p, start := c.earliest(j, from); p != nil && start < j.Start {
			c.move(j, p, start, EarlierSlot)
		}
	}
}

// placeUnschedulable books the parked jobs for which there is an executor now. Those without a reservation return to the
// queue, so that priorities and shares decide among them.
func (c *cycle) placeUnschedulable() {
	if !c.ExecutorsChanged && !c.CheckTimeouts {
		return
	}
	for _, j := range c.parked() {
		from := max(c.now, j.NotBefore)
		if j.isGang() {
			if len(teamsFor(c.Site.pools, j, c.now)) > 0 {
				c.requeue(j, from, ExecutorCame)
			}
			continue
		}
		switch p, start := c.earliest(j, from); {
		case p == nil:
		case j.Unreserved:
			c.requeue(j, from, ExecutorCame)
			c.awaitsQueue = c.awaitsQueue || start <= c.now
		default:
			c.book(j, p, start, ExecutorCame)
		}
	}
}

// parked returns the unschedulable jobs that this cycle hasn't decided about, the oldest first.
func (c *cycle) parked() (jobs []*Job) {
	for _, id := range slices.SortedFunc(maps.Keys(c.Site.unschedulable), compareIDs) {
		if _, changed := c.changed[id]; !changed {
			jobs = append(jobs, c.job(id))
		}
	}
	return jobs
}
