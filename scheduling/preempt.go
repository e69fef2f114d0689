package scheduling

import (
	"cmp"
	"errors"
	"slices"
)

// preemptFor books an urgent job to start within the grace, and stops running jobs if that takes it. The pool and start
// are the best it could have without; the pool may be nil. It reports whether the job is booked.
func (c *cycle) preemptFor(j *Job, p *Pool, start Instant) bool {
	at := c.now.Add(c.Site.policy.Grace)
	if j.NotBefore > at {
		return false
	}
	if p != nil && start <= at {
		c.bookQueued(j, p, start, FairShare)
		return true
	}
	if j.NotAfter > 0 && at > j.NotAfter.Add(j.Grace) {
		return false
	}
	var best []*Job
	stoppable := c.Site.stoppable()
	for _, candidate := range c.Site.pools {
		if len(stoppable[candidate.ID]) == 0 || !candidate.CanRun(j, c.now) {
			continue
		}
		running := slices.DeleteFunc(stoppable[candidate.ID], func(r *Job) bool { _, stopped := c.changed[r.ID]; return stopped })
		victims := candidate.Timeline.victims(running, Slot{at.From(j.Duration), j.Need})
		if victims != nil && (best == nil || compareLosses(victims, best) < 0) {
			p, best = candidate, victims
		}
	}
	if best == nil {
		return false
	}
	for _, victim := range best {
		c.plan.Err = errors.Join(c.plan.Err, p.Timeline.End(victim.ID, at))
		c.finish(Decision{Job: victim.ID, Action: Stop, Cause: Preemption, Pool: p.ID, At: at})
	}
	c.bookQueued(j, p, at, Preemption)
	return true
}

// stoppable returns the running jobs that urgent jobs may preempt, by pool.
func (s *Site) stoppable() map[PoolID][]*Job {
	byPool := map[PoolID][]*Job{}
	for _, j := range s.running {
		if s.policy.mayStop(j) && !j.isGang() {
			byPool[j.Pool] = append(byPool[j.Pool], j)
		}
	}
	return byPool
}

// sparedFirst orders running jobs by the claim they have to go on:
//
//  1. programs that run before those that have ended;
//  2. normal before low;
//  3. larger before smaller, so that no more cores are cleared than needed;
//  4. older before younger, so that the least work is lost.
func sparedFirst(a, b *Job) int {
	return cmp.Or(
		first(!a.Ended, !b.Ended),
		first(a.Priority == Normal, b.Priority == Normal),
		cmp.Compare(b.Need.Cores, a.Need.Cores),
		cmp.Compare(cmp.Or(a.Started, Forever), cmp.Or(b.Started, Forever)),
		compareIDs(a.ID, b.ID),
	)
}

// victims returns jobs whose stop at the slot's start frees the slot, and of which none can be spared; nil if stopping
// all of them isn't enough. It clears them all, then puts back each that still leaves room.
func (t *Timeline) victims(running []*Job, wanted Slot) (victims []*Job) {
	if !t.Machines.Hold(wanted.Resources) {
		return nil
	}
	slices.SortFunc(running, sparedFirst)
	for _, j := range running {
		t.take(t.rest(j.ID, wanted.Start), -1)
	}
	enough := t.fits(wanted)
	for _, j := range running {
		if t.take(t.rest(j.ID, wanted.Start), +1); enough && !t.fits(wanted) {
			t.take(t.rest(j.ID, wanted.Start), -1)
			victims = append(victims, j)
		}
	}
	for _, j := range victims {
		t.take(t.rest(j.ID, wanted.Start), +1)
	}
	return victims
}

// rest returns the part of a booking from an instant on, which may be empty.
func (t *Timeline) rest(id EntryID, from Instant) Slot {
	b, _ := t.Booking(id)
	b.Slot.Start = max(b.Slot.Start, from)
	return b.Slot
}

// compareLosses orders sets of victims by the cores of their normal jobs, then by all their cores.
func compareLosses(a, b []*Job) int {
	cores := func(jobs []*Job) (normal, all int64) {
		for _, j := range jobs {
			if j.Ended {
				continue
			}
			if all += j.Need.Cores; j.Priority == Normal {
				normal += j.Need.Cores
			}
		}
		return normal, all
	}
	aNormal, aAll := cores(a)
	bNormal, bAll := cores(b)
	return cmp.Or(cmp.Compare(aNormal, bNormal), cmp.Compare(aAll, bAll))
}
