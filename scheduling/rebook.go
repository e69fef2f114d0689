package scheduling

// maxDesertedMoves bounds how many jobs leave one pool in one cycle, since each searches all pools.
const maxDesertedMoves = 64

// rebookDisplaced rebooks the waiting jobs that no longer fit into their pool. Running jobs stay.
func (c *cycle) rebookDisplaced() {
	for _, p := range c.Shrunk {
		var displaced []*Job
		for _, id := range p.Timeline.OverCapacity(c.now) {
			if j := c.job(id); j != nil {
				displaced = append(displaced, j)
			}
		}
		// Unbook all of them first, so that the earliest keep their slots.
		for _, j := range displaced {
			c.unbook(j)
		}
		for _, j := range displaced {
			if j.Unreserved && !p.queues() {
				c.placeOrQueue(j, max(c.now, j.NotBefore), PoolShrank)
				continue
			}
			c.place(j, max(c.now, j.Start), PoolShrank)
		}
	}
}

// rebookDeserted moves the jobs that nobody in their pool can run to other pools, the earliest first. A job that no
// other pool can take stays, since its executor may come back.
func (c *cycle) rebookDeserted() {
	for _, p := range c.Deserted {
		for _, j := range c.waitingIn(p, func(j *Job) bool { return j.isGang() && !c.Site.Unschedulable(j.ID) && !c.staffed(j) }) {
			c.requeue(j, c.now, ExecutorLeft)
		}
		moves := 0
		for _, j := range c.waitingIn(p, func(j *Job) bool { return !j.isGang() && !p.CanRun(j, c.now) }) {
			if moves == maxDesertedMoves {
				c.plan.Unfinished = true
				break
			}
			if to, start := c.earliest(j, max(c.now, j.NotBefore)); to != nil {
				if j.Unreserved && start > c.now { // a later slot would let it pass the queue
					c.requeue(j, c.now, ExecutorLeft)
				} else {
					c.move(j, to, start, ExecutorLeft)
				}
				moves++
			}
		}
	}
}
