package scheduling

import (
	"cmp"
	"errors"
	"maps"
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
	hosts := c.hosts()
	for _, candidate := range c.Site.pools {
		if len(hosts[candidate.ID]) == 0 || !candidate.CanRun(j, c.now) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(hosts[candidate.ID])) {
			victims := candidate.Timeline.victims(hosts[candidate.ID][name], Slot{at.From(j.Duration), j.Need})
			if victims != nil && (best == nil || compareLosses(victims, best) < 0) {
				p, best = candidate, victims
			}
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
		if s.isStoppable(j) {
			byPool[j.Pool] = append(byPool[j.Pool], j)
		}
	}
	return byPool
}

func (s *Site) isStoppable(j *Job) bool { return s.policy.mayStop(j) && !j.isGang() }

// Machine is one of a pool's.
type Machine struct {
	Name string
	Size Resources
}

// A host is a machine with its running jobs. An urgent job needs all its room on one. The host without a name has the jobs whose
// machine is unknown.
type host struct {
	Machine
	stoppable []*Job
	kept      Resources // by the other jobs
}

// hosts returns those of each pool, by name.
func (c *cycle) hosts() map[PoolID]map[string]host {
	byPool := map[PoolID]map[string]host{}
	for _, j := range c.Site.running {
		if byPool[j.Pool] == nil {
			byPool[j.Pool] = map[string]host{}
		}
		h := byPool[j.Pool][j.Machine.Name]
		if _, stopped := c.changed[j.ID]; !stopped && c.Site.isStoppable(j) {
			h.stoppable = append(h.stoppable, j)
		} else {
			h.kept = h.kept.Add(j.PerMachine())
		}
		h.Machine = j.Machine
		byPool[j.Pool][h.Name] = h
	}
	return byPool
}

func (h host) hasRoom(need Resources) bool {
	all := h.kept.Add(need)
	all.Storage = 0 // which is no machine's
	return h.Name == "" || all.Fits(h.Size)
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
func (t *Timeline) victims(h host, wanted Slot) (victims []*Job) {
	running := h.stoppable
	if len(running) == 0 || !t.Machines.Hold(wanted.Resources) || !h.hasRoom(wanted.Resources) {
		return nil
	}
	slices.SortFunc(running, sparedFirst)
	for _, j := range running {
		t.take(t.rest(j.ID, wanted.Start), -1)
	}
	enough := t.fits(wanted)
	for _, j := range running {
		rest := t.rest(j.ID, wanted.Start)
		t.take(rest, +1)
		switch {
		case !enough || rest.Empty():
		case t.fits(wanted) && h.hasRoom(wanted.Resources.Add(j.Need)):
			h.kept = h.kept.Add(j.Need)
		default:
			t.take(rest, -1)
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
