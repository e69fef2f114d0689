package scheduling

const (
	// maxAdmitted bounds the jobs that leave the queue in one cycle.
	maxAdmitted = 512
	// maxSlip is how long an owner's first job may be overtaken beyond the start that was first expected for it. Then it
	// gets a reservation. Without that, a trickle of small jobs from a light user could keep a wide job out for weeks.
	maxSlip = Day
	// maxWideSlip is how far the expected start of a job that needs most of the site may slip. The site drains for such a
	// job, and each job that overtakes it wastes the drain.
	maxWideSlip = Hour
	// handOverAhead is how early a batch system gets a job, to have it at hand when a machine is free.
	handOverAhead = Minute
	// maxHandedOver is how many jobs may wait for longer in a batch system that others use, too. Without any, their jobs
	// would take every machine that becomes free.
	maxHandedOver = 4
)

// servesQueue reports whether a queued job may be able to start after this cycle's events.
func (c *cycle) servesQueue() bool {
	return c.Site.QueueLength() > 0 && !c.awaitsQueue && (len(c.Freed) > 0 || c.ExecutorsChanged || c.CheckTimeouts)
}

// admit goes through the queue in order, up to a tier. A job that can start now is booked. One that can't gets a
// tentative slot, which the jobs behind it must leave free.
func (c *cycle) admit(last tier) {
	if !c.servesQueue() {
		return
	}
	if c.draft == nil {
		c.draft = c.Site.newDraft(c.now)
	}
	// On a full site most cycles end here after one job. The periodic one goes on, to find overtaken and stranded jobs.
	for c.blocked < planDepth && c.admitted < maxAdmitted && (last == urgentTier || c.CheckTimeouts || c.ExecutorsChanged || c.vacant().anyLeft()) {
		j := c.draft.next(last)
		if j == nil {
			return
		}
		if _, decided := c.changed[j.ID]; !decided {
			c.consider(j)
		}
	}
}

// consider decides about the next job of the queue.
func (c *cycle) consider(j *Job) {
	if j.overdue(c.now) {
		c.finish(Decision{Job: j.ID, Action: Expire, Cause: TimedOut})
		return
	}
	if j.isGang() {
		c.considerGang(j)
		return
	}
	p, start, why := c.draft.search(j)
	switch {
	case p != nil && c.startsNow(j, p, start):
		c.bookQueued(j, p, start, FairShare)
	case j.Priority == Urgent && c.preemptFor(j, p, start):
	case p != nil && c.overtaken(j, start):
		c.bookQueued(j, p, start, Overtaken)
	case p == nil && why == NoExecutor:
		c.admitted++
		c.finish(Decision{Job: j.ID, Action: Park, Cause: FairShare, At: max(c.now, j.NotBefore)})
	default:
		c.blocked++
		c.draft.count(j, why)
		if p != nil {
			c.draft.takeFor(j, p, Slot{start.From(j.Duration), j.Need})
		}
	}
}

// startsNow reports whether a slot is near enough for a job to leave the queue.
func (c *cycle) startsNow(j *Job, p *Pool, start Instant) bool {
	switch {
	case start <= c.now:
		return true
	case j.NotBefore > c.now: // a start window can be a single instant, which no timer hits
		return start == j.NotBefore && start.Sub(c.now) <= Soon
	}
	return p.queues() && (start.Sub(c.now) <= handOverAhead || p.needsPlaceholder(c.now))
}

// needsPlaceholder reports whether too few of the site's jobs wait in a batch system that others use, too.
func (p *Pool) needsPlaceholder(now Instant) bool {
	if len(p.Timeline.occupied) == 0 {
		return false
	}
	waiting := 0
	for _, e := range p.Timeline.ends {
		if e.group == nil && e.Slot.Start > now {
			waiting++
		}
	}
	return waiting < maxHandedOver
}

func (c *cycle) bookQueued(j *Job, p *Pool, start Instant, cause Cause) {
	c.admitted++
	c.draft.longCores += c.Site.policy.longCores(j)
	c.book(j, p, start, cause)
}

// overtaken reports whether a job has waited maxSlip beyond the start that was first expected for it. A wide job
// needn't wait for that, unless its owner is over her share: she would get the site again and again.
func (c *cycle) overtaken(j *Job, start Instant) bool {
	l := c.Site.accountOf(j).lanes[j.tier()]
	if j.tier() == lowTier || l.at(0) != j {
		return false
	}
	if l.first != j.ID || l.expected == 0 {
		c.plan.expectations = append(c.plan.expectations, expectation{l, j.ID, start})
		return false
	}
	expected := max(l.expected, j.NotBefore)
	if c.now.Sub(expected) > maxSlip {
		return true
	}
	wide := j.Need.Cores > 1 && j.Need.For(Second).dominant(c.draft.capacity) > 0.5
	return wide && j.NotBefore <= c.now && start.Sub(expected) > maxWideSlip && c.draft.withinShare(c.Site.accountOf(j))
}

// expectation is the first tentative start of a lane's first job.
type expectation struct {
	lane  *lane
	job   EntryID
	start Instant
}

// closeDraft erases the tentative slots, and notes when the queue should be served again without a new event.
func (c *cycle) closeDraft() {
	if c.draft == nil {
		return
	}
	c.draft.erase()
	c.plan.Wake = Forever
	if c.admitted >= maxAdmitted {
		c.plan.Wake = c.now
	}
	for _, p := range c.Site.pools {
		c.plan.Wake = min(c.plan.Wake, p.Timeline.nextChange(c.now))
	}
}

// nextChange returns the first instant after now at which the free capacity changes.
func (t *Timeline) nextChange(now Instant) Instant {
	return t.free.stepEnd(t.free.find(max(now, t.floor)))
}
