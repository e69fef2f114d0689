//go:build linux

package slurm

import (
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
)

// cluster is what a survey has found, as far as it concerns our jobs. It never changes.
type cluster struct {
	partitions  []partition // that our jobs may use
	machines    []machine   // that run jobs
	away        []machine   // that don't, for now
	reservation reservation // that our jobs use; zero: none
	others      []reservation
	physical    map[string]int64 // the cores of all machines
	uses        []use
	own         map[string]bool // the numbers of this executor's jobs
	exclusive   bool            // a job gets whole machines
	settings
}

// settings change seldom.
type settings struct {
	read     time.Time
	private  bool // others' jobs can't be seen
	linear   bool // Slurm allocates only whole machines
	accounts accounts

	name                     string
	hasAccounting, hasLimits bool
	// role and faults are known only with Options.AsUser.
	role   role
	faults []string
}

// coresOf returns how many cores a reservation has of a machine.
func (r reservation) coresOf(m machine) (cores int64, has bool) {
	physical, has := r.cores[m.name]
	if physical == 0 {
		return m.size.Cores, has
	}
	return min(m.size.Cores, physical*m.coresPerPhysical), has
}

// partitionsOf are those to which a job goes.
func (c *cluster) partitionsOf(to despatch.Queue) []partition {
	return slices.DeleteFunc(slices.Clone(c.partitions), func(p partition) bool {
		return to.Partition != "" && !slices.Contains(strings.Split(to.Partition, ","), p.name)
	})
}

// maxTime is the most time that a job can get in any of its partitions; 0: no limit, or not known.
func (c *cluster) maxTime(to despatch.Queue) (longest time.Duration) {
	for _, p := range c.partitionsOf(to) {
		limit := c.accounts.limitsIn(p, to).time
		if limit == 0 {
			return 0
		}
		longest = max(longest, limit)
	}
	return longest
}

// hasThreads reports whether Slurm counts several CPUs for a core on any machine.
func (c *cluster) hasThreads() bool {
	return slices.ContainsFunc(slices.Concat(c.machines, c.away), func(m machine) bool { return m.cpusPerCore > 1 })
}

// windows are the times in which our reservation lasts, or in which no reservation of others has
// all machines; none: always.
func (c *cluster) windows() (open []despatch.Window) {
	const forever = 100 * 365 * 24 * time.Hour
	if r := c.reservation; r.name != "" {
		if r.loose {
			return nil
		}
		return []despatch.Window{{Start: r.start, End: r.end}}
	}
	from := time.Unix(0, 0).UTC()
	for _, r := range c.others { // in the order of their starts
		if slices.ContainsFunc(c.machines, func(m machine) bool { cores, has := r.coresOf(m); return !has || cores < m.size.Cores }) {
			continue
		}
		if from.Before(r.start) {
			open = append(open, despatch.Window{Start: from, End: r.start})
		}
		from = later(from, r.end)
	}
	if len(open) == 0 {
		return nil
	}
	return append(open, despatch.Window{Start: from, End: from.Add(forever)})
}
