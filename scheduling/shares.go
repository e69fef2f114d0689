package scheduling

import (
	"maps"
	"slices"
)

// Standing is how an account's usage compares with its share.
type Standing struct {
	Path   []string
	Weight float64
	// Share is the part of the site that the account gets if all listed accounts have jobs waiting.
	Share float64
	// Usage is decayed, and of all sites. Used is its part of everybody's usage, by each user's dominant resource.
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
	sums := map[*Account]usageSum{}
	total := o.sumUsage(s.root, sums).dominant
	var list []Standing
	var visit func(parent *Account, share float64)
	visit = func(parent *Account, share float64) {
		var children []*Account
		weights := 0.0
		for _, name := range slices.Sorted(maps.Keys(parent.children)) {
			if a := parent.children[name]; a.isActive() || sums[a].usage.Cores >= forgotten {
				children = append(children, a)
				weights += s.weight(a)
			}
		}
		for i, a := range o.sorted(children) {
			standing := Standing{
				Path: a.Path(), Weight: s.weight(a), Share: share * s.weight(a) / weights, Usage: sums[a].usage,
				Rank: i + 1, Running: a.running, Queued: a.queued(),
			}
			if total > 0 {
				standing.Used = sums[a].dominant / total
			}
			list = append(list, standing)
			visit(a, standing.Share)
		}
	}
	visit(s.root, 1)
	return list
}

// usageSum adds up the usage of the leaves below an account, and each leaf's dominant resource.
type usageSum struct {
	usage    Usage
	dominant float64
}

// sumUsage fills in the sums of an account and of all below it. Site.usage doesn't add up: it estimates a parent's
// bookings by the parent's own accuracy, so a proposal can have less than one of its users.
func (o *order) sumUsage(a *Account, sums map[*Account]usageSum) (sum usageSum) {
	if len(a.children) == 0 {
		sum = usageSum{o.site.usage(a, o.now), o.used(a)}
	}
	for _, name := range slices.Sorted(maps.Keys(a.children)) {
		child := o.sumUsage(a.children[name], sums)
		sum = usageSum{sum.usage.Add(child.usage), sum.dominant + child.dominant}
	}
	sums[a] = sum
	return sum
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
