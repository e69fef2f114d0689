package scheduling

import (
	"cmp"
	"slices"
	"strconv"
)

// Applicant is who asks for offers.
type Applicant struct {
	Account     *Account
	Priority    Priority
	Interactive bool
	// Offered is what her open offers have reserved.
	Offered Resources
	// MustReserve exempts the request from the queue: the site's rules allow it at certain times only. Several machines
	// can't be reserved, and are queued all the same.
	MustReserve bool
	// Replaces is the job that she is changing, if any. Its place in the queue takes no room.
	Replaces EntryID
}

// Commitment is what a site promises with an offer.
type Commitment int

// The commitments.
const (
	Reservation Commitment = iota // the slot is held, and its start comes true
	FreeSlot                      // the slot is free now and is held, but lies beyond the owner's share
	QueuePlace                    // nothing is held, and the start is an estimate
)

// Offer is [Propose] for a site with a queue. The candidates are pools of the site.
//
// A proposal delays no queued job that goes before the applicant's. It is a reservation if it is within her share
// ([Site.MayReserve]). A full site offers a place in the queue, unless the demand's latest start
// comes before the estimate.
func (s *Site) Offer(who Applicant, candidates []Candidate, d Demand, c Constraints, limits Limits) ([]Proposal, []Refusal) {
	if who.MustReserve && d.Machines <= 1 || d.Check() != nil {
		return Propose(candidates, d, c, limits)
	}
	o := offering{draft: s.newDraft(limits.Now), who: who, candidates: candidates, demand: d, constraints: c, limits: limits}
	defer o.erase()
	o.job = o.probeJob()
	for _, candidate := range candidates {
		o.usable = o.usable.Add(candidate.Timeline.capacity)
	}
	if long := s.policy.longCores(o.job); long > 0 {
		left := o.capacity.Cores - s.policy.ShortCores
		if long > left && long <= o.capacity.Cores {
			return nil, []Refusal{o.keptRefusal()}
		}
		o.demand.Max.Cores = min(d.Max.Cores, left)
	}

	if o.job.isGang() {
		return o.gangOffer()
	}
	ahead := o.ahead(o.job)
	far := ahead.jobs > planDepth || o.takesKeptCores(o.job, o.now) && !o.job.isAppointment(o.now)
	if far && !o.job.isAppointment(o.now) && !o.anyRoom() {
		return o.estimated(o.drained(o.job, ahead, o.usable))
	}
	proposals, refusals := o.planned()
	switch {
	case far:
		if proposals = slices.DeleteFunc(proposals, func(p Proposal) bool { return p.Commitment == QueuePlace }); len(proposals) == 0 {
			return o.estimated(o.drained(o.job, ahead, o.usable))
		}
	case len(proposals) == 0 && d.Start.Latest == 0 && slices.ContainsFunc(refusals, func(r Refusal) bool { return r.Code == CodeFull }):
		return o.estimated(max(o.drained(o.job, ahead, o.usable), o.now.Add(cmp.Or(limits.Horizon, DefaultHorizon))))
	}
	return proposals, refusals
}

// offering is one call of Offer.
type offering struct {
	*draft
	who         Applicant
	job         *Job // the demand at its least size, behind all other jobs of the applicant
	usable      Resources
	candidates  []Candidate
	demand      Demand
	constraints Constraints
	limits      Limits
}

func (o *offering) probeJob() *Job {
	d := o.demand
	j := &Job{
		Stage: Queued, Account: o.who.Account, Priority: o.who.Priority, Interactive: o.who.Interactive,
		Need: d.Min, Machines: d.Machines, Duration: d.Total(), Overhead: d.Preparing + d.Releasing, NotBefore: d.Start.Earliest.Add(-d.Preparing),
	}
	for i := range j.ID {
		j.ID[i] = 0xff
	}
	return j
}

// anyRoom reports whether the demand could start now if no job were queued.
func (o *offering) anyRoom() bool {
	q := Query{Need: o.demand.Min, Duration: o.job.Duration, NotBefore: o.now, NotAfter: o.now.Add(Soon)}
	return o.who.Priority == Urgent || slices.ContainsFunc(o.candidates, func(c Candidate) bool {
		if !q.Need.Fits(c.Timeline.Free(o.now)) {
			return false
		}
		_, fits := c.Timeline.EarliestFit(q)
		return fits || len(c.Timeline.groups) > 0 // her own offers may be in the way
	})
}

// planned proposes slots behind the tentative ones of the jobs that go first.
func (o *offering) planned() ([]Proposal, []Refusal) {
	o.planAhead()
	if o.demand.Start.Latest == 0 && o.demand.Starts == nil {
		o.closeGaps(o.job)
	}
	proposals, refusals := o.proposeByOutlook()
	for i := range proposals {
		proposals[i].Commitment = o.commitment(proposals[i])
	}
	if o.who.Priority != Urgent || slices.ContainsFunc(proposals, func(p Proposal) bool { return p.Commitment != QueuePlace && p.Label != LabelCheaper }) {
		return proposals, refusals
	}
	cleared := o.now.Add(o.site.policy.Grace)
	for pool, jobs := range o.site.stoppable() {
		line := o.site.Pool(pool).Timeline
		for _, j := range jobs {
			o.take(line, line.rest(j.ID, cleared), -1)
		}
	}
	o.demand.Max = o.demand.Min // nothing is stopped for more than is needed
	return o.queuePlaces(o.candidates, o.demand, o.limits)
}

// planAhead gives tentative slots to the queued jobs that go before the applicant's.
func (o *offering) planAhead() {
	s := o.site
	if s.QueueLength() == 0 {
		return
	}
	s.Put(o.job, o.now)
	defer s.Forget(o.job.ID, o.now)
	for range planDepth {
		j := o.next(lowTier)
		if j == o.job {
			break
		}
		if j.ID != o.who.Replaces {
			o.plan(j)
		}
	}
}

func (o *offering) commitment(p Proposal) Commitment {
	j := *o.job
	j.Need, j.Start = p.Resources, p.Slot.Start
	if p.Label == LabelCheaper || o.demand.Starts != nil {
		j.NotBefore = j.Start
	}
	appointment, startsNow := j.isAppointment(o.now), j.Start <= o.now.Add(Soon)
	shared := o.candidates[p.Candidate].Shared
	switch {
	case !o.holdable(p), !appointment && o.takesKeptCores(&j, j.Start):
		return QueuePlace
	case j.Priority == Urgent && !appointment:
		if startsNow {
			return Reservation
		}
	case (appointment || !shared) && o.site.MayReserve(&j, o.who.Offered, o.usable, o.now):
		return Reservation
	}
	if startsNow {
		return FreeSlot
	}
	return QueuePlace
}

// estimated proposes places in the queue that start at a time or later, as if the pools were idle by then.
func (o *offering) estimated(start Instant) ([]Proposal, []Refusal) {
	d, limits := o.demand, o.limits
	idle, lines := slices.Clone(o.candidates), map[Resources]*Timeline{}
	for i, c := range idle {
		busy := c.Timeline
		line := lines[busy.capacity]
		if line == nil || !slices.Equal(line.windows, busy.windows) || !slices.Equal(line.Machines, busy.Machines) {
			line, _ = NewTimeline(busy.capacity, busy.windows...) // both were checked before
			line.Machines, lines[busy.capacity] = busy.Machines, line
		}
		idle[i].Timeline = line
	}
	begins := start.Add(d.Preparing)
	if d.Start.Latest != 0 && begins > d.Start.Latest {
		if proposals, refusals := o.queuePlaces(idle, d, limits); len(proposals) == 0 { // it has a better reason
			return nil, refusals
		}
		return nil, []Refusal{*refuse(CodeStartInterval, "the queue is too long for a start by {until}; the estimate is {earliest}",
			"until", d.Start.Latest.String(), "earliest", begins.String())}
	}
	d.Start.Earliest = max(d.Start.Earliest, begins)
	limits.Horizon = cmp.Or(limits.Horizon, DefaultHorizon) + start.Sub(o.now)
	return o.queuePlaces(idle, d, limits)
}

func (o *offering) queuePlaces(candidates []Candidate, d Demand, limits Limits) ([]Proposal, []Refusal) {
	limits.HoldShare = 0
	proposals, refusals := Propose(candidates, d, o.constraints, limits)
	for i := range proposals {
		proposals[i].Commitment = QueuePlace
	}
	return proposals, refusals
}

func (o *offering) keptRefusal() Refusal {
	p := o.site.policy
	return *refuse(CodeTooLarge, "cores: {needed} needed, but {kept} of this site's {capacity} are kept for jobs of at most {short}; ask for fewer cores or less time",
		"needed", strconv.FormatInt(o.demand.Min.Cores, 10), "kept", strconv.FormatInt(p.ShortCores, 10),
		"capacity", strconv.FormatInt(o.capacity.Cores, 10), "short", p.ShortWithin.String())
}
