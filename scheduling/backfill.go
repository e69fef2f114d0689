package scheduling

// backfillBudget bounds the searches of one pass, to about a millisecond with 10,000 bookings. Those left out move when
// the next job ends.
const backfillBudget = 256

// backfill fills freed capacity. No job starts later because of it.
func (c *cycle) backfill() {
	for _, p := range c.Freed {
		if !c.CompressOnly {
			c.pull(p)
		}
		c.compress(p)
	}
	if len(c.Freed) > 0 {
		c.advanceGangs()
	}
}

// pull books jobs of any pool to start in this one now, in the order of their booked starts.
func (c *cycle) pull(p *Pool) {
	mayMove := func(id EntryID) bool {
		j := c.job(id)
		return j != nil && p.CanRun(j, c.now) && !p.avoidedBy(j, c.now)
	}
	for _, m := range c.Site.Pull(p.ID, c.now, backfillBudget, mayMove) {
		if j := c.job(m.ID); j != nil {
			c.moved(j, p, m.To, EarlierSlot)
		}
		if m.Pool != p.ID {
			c.plan.Freed = append(c.plan.Freed, c.Site.Pool(m.Pool))
		}
	}
}

// compress moves the pool's other bookings as early as they fit, in the order in which they were made.
func (c *cycle) compress(p *Pool) {
	for _, m := range p.Timeline.Compress(c.now, backfillBudget) {
		if j := c.job(m.ID); j != nil {
			c.moved(j, p, m.To, EarlierSlot)
		}
	}
}
