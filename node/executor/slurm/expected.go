//go:build linux

package slurm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"starling/api/despatch"
)

// unseenFor is how long jobs that we may not see (PrivateData) are expected to run, where the
// partition has no time limit.
const unseenFor = 24 * time.Hour

// farthest bounds when others' jobs are expected to end. Slurm says of one without a limit that
// it ends in a year, and the node plans less far ahead.
const farthest = 28 * 24 * time.Hour

// maxReservations bounds the reservations that count, since each makes two levels.
const maxReservations = 100

// load is what others have of a machine for some time.
type load struct {
	from, until time.Time
	what        despatch.Capacity
}

// loads lists, for each machine, what others have of it from now on.
func (c *cluster) loads(now time.Time) map[string][]load {
	all, seen := map[string][]load{}, map[string]despatch.Capacity{}
	machines := map[string]machine{}
	for _, m := range c.machines {
		machines[m.name] = m
	}
	for _, u := range c.uses {
		for _, host := range u.hosts {
			m, is := machines[host]
			if !is || u.pending {
				continue
			}
			n := int64(len(u.hosts))
			share := despatch.Capacity{Cores: m.cores(u.what.Cores / n), Memory: u.what.Memory / n, GPUs: u.what.GPUs / n}
			if seen[host] = add(seen[host], share); !c.own[u.job] {
				all[host] = append(all[host], load{until: coarse(now, cmp.Or(u.end, now.Add(farthest))), what: share})
			}
		}
	}
	for _, m := range c.machines {
		// What squeue doesn't account for belongs to the jobs there, or to those that it hides.
		rest := load{what: within(add(m.taken, minus(seen[m.name])), m.size)}
		for _, l := range all[m.name] {
			rest.until = later(rest.until, l.until)
		}
		if c.private && rest.what.Cores > 0 {
			rest.until = coarse(now, now.Add(cmp.Or(c.maxTime(despatch.Queue{}), unseenFor)))
		}
		all[m.name] = append(all[m.name], rest)
		for _, r := range c.others[:min(len(c.others), maxReservations)] {
			if cores, has := r.coresOf(m); has {
				all[m.name] = append(all[m.name], load{r.start, r.end, despatch.Capacity{Cores: cores}})
			}
		}
	}
	return all
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// free is what our jobs can have of a machine at an instant.
func (c *cluster) free(m machine, loads []load, at time.Time) despatch.Capacity {
	free := m.size
	for _, l := range loads {
		if !l.from.After(at) && l.until.After(at) {
			free = add(free, minus(l.what))
		}
	}
	if free.Cores <= 0 || free.Memory <= 0 || c.exclusive && free.Cores < m.size.Cores {
		return despatch.Capacity{}
	}
	return within(free, m.total())
}

// expected is what is free for this executor from now on, if nobody submits anything more: all
// but what others use until their time is over, and what those use that wait.
func (c *cluster) expected(now time.Time, total despatch.Capacity) (levels []despatch.Level) {
	now = now.UTC().Truncate(time.Second)
	loads, waiting := c.loads(now), c.waiting(now)
	changes := map[time.Time]bool{now: true}
	for _, list := range append(slices.Collect(maps.Values(loads)), waiting) {
		for _, l := range list {
			changes[later(now, l.from)], changes[later(now, l.until)] = true, true
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(changes), time.Time.Compare) {
		free := despatch.Capacity{Storage: total.Storage}
		for _, m := range c.machines {
			free = add(free, c.free(m, loads[m.name], at))
		}
		for _, l := range waiting {
			if !l.from.After(at) && l.until.After(at) {
				free = add(free, minus(l.what))
			}
		}
		levels = append(levels, despatch.Level{From: at, Free: within(free, total)})
	}
	work, _ := c.arrayWork()
	return slices.CompactFunc(drain(levels, work, now), func(a, b despatch.Level) bool { return a.Free == b.Free })
}

// ahead reports whether a job of somebody else waits for the machines that ours get.
func (c *cluster) ahead(u use) bool {
	return u.pending && !c.own[u.job] && u.reservation == c.reservation.name &&
		slices.ContainsFunc(c.partitions, func(p partition) bool { return slices.Contains(u.partitions, p.name) })
}

// waiting is what the jobs will have for which Slurm has planned a start, but for arrays.
func (c *cluster) waiting(now time.Time) (all []load) {
	for _, u := range c.uses {
		if c.ahead(u) && u.tasks <= 1 && !u.start.IsZero() {
			u.what.Cores = c.machines[0].cores(u.what.Cores)
			all = append(all, load{coarse(now, u.start), coarse(now, cmp.Or(u.end, now.Add(farthest))), u.what})
		}
	}
	return all
}

// arrayWork is the core-seconds that others' arrays wait for, and how many of them are those of
// each array's first run.
func (c *cluster) arrayWork() (all, first float64) {
	for _, u := range c.uses {
		if c.ahead(u) && u.tasks > 1 {
			run := float64(c.machines[0].cores(u.what.Cores)) * cmp.Or(u.limit, unseenFor).Seconds()
			all, first = all+float64(u.tasks)*run, first+run
		}
	}
	return all, first
}

// drain gives all cores that become free to work, in core-seconds, until it is done.
func drain(levels []despatch.Level, work float64, now time.Time) []despatch.Level {
	for i := 0; work > 0 && i < len(levels); i++ {
		level := levels[i]
		if level.Free.Cores == 0 {
			continue
		}
		levels[i].Free.Cores = 0
		done := level.From.Add(time.Duration(min(work/float64(level.Free.Cores), farthest.Seconds()) * float64(time.Second)))
		if done = coarse(now, done); i+1 == len(levels) || done.Before(levels[i+1].From) {
			if !done.After(level.From) {
				levels[i] = level
				return levels
			}
			return slices.Insert(levels, i+1, despatch.Level{From: done, Free: level.Free})
		}
		work -= float64(level.Free.Cores) * levels[i+1].From.Sub(level.From).Seconds()
	}
	return levels
}

// coarse rounds a future instant up, the more the further away it is: so there are few levels,
// however many jobs there are.
func coarse(now, at time.Time) time.Time {
	at = now.Add(min(max(at.Sub(now), time.Second), farthest))
	step := time.Minute
	for at.Sub(now) > 16*step {
		step *= 2
	}
	return at.UTC().Add(step - 1).Truncate(step)
}
