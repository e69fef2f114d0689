package scheduling

// Outlook is a batch system's own estimate for a demand. It knows what a timeline doesn't: how free cores are spread over
// machines, its reservations, and its limits. The zero value says nothing.
type Outlook struct {
	// Start is when the work could begin at the demand's least size; 0: not known.
	Start Instant
	// Larger is when it could begin at any larger size; Forever: not at all, or not known.
	Larger Instant
	// Refusal is why the batch system would never run it.
	Refusal string
	// Away says that the refusal lasts only while machines are out of service.
	Away bool
}

// expected returns the earliest start of a slot of some size by the outlook, or 0.
func (p *prober) expected(size Resources) Instant {
	switch {
	case p.outlook.Start == 0:
		return 0
	case size == p.demand.Min:
		return p.outlook.Start.Add(-p.demand.Preparing)
	case p.outlook.Larger == Forever:
		return Forever
	}
	return max(p.outlook.Start, p.outlook.Larger).Add(-p.demand.Preparing)
}

// refusedByBatchSystem returns why the pool's batch system wouldn't run the demand as the user wants it, or nil.
func (p *prober) refusedByBatchSystem() *Refusal {
	switch d := p.demand; {
	case p.maxDuration > 0 && d.Duration > p.maxDuration:
		return refuse(CodeTooLarge, "time: {needed} needed, but a job here gets at most {capacity}",
			"resource", "time", "needed", d.Duration.String(), "capacity", p.maxDuration.String())
	case p.outlook.Refusal != "":
		return refuse(CodeTooLarge, "its batch system would refuse the job: {why}", "why", p.outlook.Refusal)
	case d.Start.Latest != 0 && p.outlook.Start > max(d.Start.Latest, p.limits.Now):
		return refuse(CodeStartInterval, "its batch system expects no start by {until}; the estimate is {earliest}",
			"until", d.Start.Latest.String(), "earliest", p.outlook.Start.String())
	}
	return nil
}

// proposeByOutlook is Propose, where the outlook of a candidate replaces what its timeline has of others' jobs, which is
// coarser. That holds only while the site's own queue is empty: the batch system knows nothing of it.
func (o *offering) proposeByOutlook() ([]Proposal, []Refusal) {
	defer o.truncate(len(o.slots))
	for _, c := range o.candidates {
		if c.Outlook.Start == 0 || o.site.QueueLength() > 0 {
			continue
		}
		for _, slot := range c.Timeline.occupied {
			o.take(c.Timeline, slot, -1)
		}
	}
	return Propose(o.candidates, o.demand, o.constraints, o.limits)
}

// holdable reports whether the slot of a proposal that was found by an outlook is free on its timeline, too.
func (o *offering) holdable(p Proposal) bool {
	c := o.candidates[p.Candidate]
	return c.Outlook.Start == 0 || c.Timeline.fits(p.Slot)
}

// hasTimeFor reports whether a job is within the pool's time limit.
func (p *Pool) hasTimeFor(j *Job) bool {
	return p.MaxDuration == 0 || j.Duration-j.Overhead <= p.MaxDuration
}
