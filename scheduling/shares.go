package scheduling

import (
	"maps"
	"slices"
)

// Standing is how an account's usage compares with its share.
type Standing struct {
	Path   []string
	Weight float64
	// Share is the part of the site that the account gets while it has jobs waiting, given who else has jobs here now.
	Share float64
	// Usage is decayed, and of all sites. Used is its part of everybody's usage, by the dominant resource.
	Usage Usage
	Used  float64
	// Rank is its place in the order among its siblings, from 1.
	Rank    int
	Running Resources
	Queued  int
}

// Shares lists the accounts that have usage or jobs. Each is followed by its children, the best ranked first.
func (s *Site) Shares(now Instant) []Standing {
	o := s.newOrder(now)
	total := 0.0 // not the root's usage, which is estimated as a whole and may be less than its parts
	for _, a := range s.root.children {
		total += s.usage(a, now).dominant(o.capacity)
	}
	var list []Standing
	var visit func(*Account)
	visit = func(parent *Account) {
		var children []*Account
		for _, name := range slices.Sorted(maps.Keys(parent.children)) {
			if a := parent.children[name]; a.isActive() || s.usage(a, now).Cores >= forgotten {
				children = append(children, a)
			}
		}
		for i, a := range o.sorted(children) {
			standing := Standing{
				Path: a.Path(), Weight: s.weight(a), Share: s.share(a, 0), Usage: s.usage(a, now),
				Rank: i + 1, Running: a.running, Queued: a.queued(),
			}
			if total > 0 {
				standing.Used = standing.Usage.dominant(o.capacity) / total
			}
			list = append(list, standing)
			visit(a)
		}
	}
	visit(s.root)
	return list
}

// forgotten is the usage, in core-seconds, below which an idle account isn't listed.
const forgotten = 0.001

// Queued counts the queued jobs of a priority.
func (s *Site) Queued(p Priority) int {
	n := s.root.backlog[(&Job{Priority: p}).tier()].jobs
	if p == Normal {
		n += s.root.backlog[frontTier].jobs
	}
	return n
}

// QueueLength counts the queued jobs, without the held ones.
func (s *Site) QueueLength() int { return s.root.queued() }

// HeldJobs counts the held jobs.
func (s *Site) HeldJobs() int { return len(s.held) }
