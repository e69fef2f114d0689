package scheduling

import (
	"cmp"
	"slices"
)

// Account is an owner in the tree of shares: a user, or a proposal, programme or committee above users. Jobs belong to
// the leaves, and every account holds the sums of all below it.
type Account struct {
	name     string
	parent   *Account
	children map[string]*Account
	active   []*Account // the children that have jobs here, in the order in which they got the first
	listed   bool       // among the active children of its parent

	at        Instant // to which past and elapsed are brought up
	past      Usage   // of jobs that have ended, at any site; decays
	elsewhere Usage   // of jobs that run at other sites
	ran       float64 // the seconds that jobs ran here, and
	asked     float64 // the seconds that the same jobs had booked; both decay

	claims    int       // jobs that are booked or run here
	claimed   Resources // their sizes
	committed Usage     // their whole slots
	running   Resources
	elapsed   Usage // what the running jobs have used so far

	backlog [tiers]backlog
	lanes   [tiers]*lane // of a leaf
}

// backlog is an amount of queued work.
type backlog struct {
	jobs int
	work Usage
}

func (b backlog) plus(c backlog) backlog { return backlog{b.jobs + c.jobs, b.work.Add(c.work)} }

// Account returns the account at a path from the top of the tree, such as "proposal:P-7", "user:alice". It creates
// missing accounts. A name that ends one path must not be in the middle of another.
func (s *Site) Account(path ...string) *Account {
	a := s.root
	for _, name := range path {
		if a.children[name] == nil {
			if a.children == nil {
				a.children = map[string]*Account{}
			}
			a.children[name] = &Account{name: name, parent: a}
		}
		a = a.children[name]
	}
	return a
}

// Path returns the names from the top of the tree down to the account.
func (a *Account) Path() []string {
	if a.parent == nil {
		return nil
	}
	return append(a.parent.Path(), a.name)
}

// lineage yields the account and all above it, up to the root.
func (a *Account) lineage(yield func(*Account) bool) {
	for a != nil && yield(a) {
		a = a.parent
	}
}

// Charge adds usage that ended at a time: at another site, or here before the site's state was built.
func (s *Site) Charge(owner *Account, used Usage, ended, now Instant) {
	for a := range owner.lineage {
		s.settle(a, now)
		a.past = a.past.Add(used.Times(s.policy.decay(now.Sub(ended))))
	}
}

// SetElsewhere replaces what an owner's jobs that run at other sites have used so far.
func (s *Site) SetElsewhere(owner *Account, used Usage) {
	change := used.sub(owner.elsewhere)
	for a := range owner.lineage {
		a.elsewhere = a.elsewhere.Add(change)
	}
}

// settle brings an account up to now.
func (s *Site) settle(a *Account, now Instant) {
	if now <= a.at {
		return
	}
	left := s.policy.decay(now.Sub(a.at))
	a.past, a.ran, a.asked = a.past.Times(left), a.ran*left, a.asked*left
	a.elapsed, a.at = a.elapsedAt(now), now
}

func (a *Account) elapsedAt(now Instant) Usage {
	return a.elapsed.Add(a.running.For(max(0, now.Sub(a.at))))
}

// claim counts a booked or running job in (sign +1) or out (−1).
func (s *Site) claim(j *Job, sign int, now Instant) {
	need := j.Need
	if sign < 0 {
		need = need.Neg()
	}
	s.longCores += int64(sign) * s.policy.longCores(j)
	for a := range s.accountOf(j).lineage {
		s.settle(a, now)
		a.claims += sign
		a.claimed, a.committed = a.claimed.Add(need), a.committed.Add(need.For(j.Duration))
		if j.Started != 0 {
			a.running, a.elapsed = a.running.Add(need), a.elapsed.Add(need.For(now.Sub(j.Started)))
		}
		if a.claims == 0 { // drop the rounding errors
			a.committed, a.elapsed = Usage{}, Usage{}
		}
		a.updateActive()
	}
}

// chargeRun adds the usage of an attempt that ends now. A preempted attempt is free, as it is in the ledger.
func (s *Site) chargeRun(j *Job, now Instant) {
	if j.Started == 0 || j.Preempted {
		return
	}
	ran := max(now.Sub(j.Started), Millisecond)
	s.Charge(s.accountOf(j), j.Need.For(ran), now, now)
	for a := range s.accountOf(j).lineage {
		a.ran += float64(min(ran, j.Duration)) / float64(Second)
		a.asked += float64(j.Duration) / float64(Second)
	}
}

func (s *Site) accountOf(j *Job) *Account { return cmp.Or(j.Account, s.anonymous) }

func (a *Account) queued() (jobs int) {
	for _, b := range a.backlog {
		jobs += b.jobs
	}
	return jobs
}

func (a *Account) isActive() bool { return a.claims > 0 || a.queued() > 0 }

// updateActive keeps the account's place among its parent's active children.
func (a *Account) updateActive() {
	if a.parent == nil || a.listed == a.isActive() {
		return
	}
	if a.listed = !a.listed; a.listed {
		a.parent.active = append(a.parent.active, a)
		return
	}
	i := slices.Index(a.parent.active, a)
	a.parent.active = slices.Delete(a.parent.active, i, i+1)
}

// accuracy is the part of their booked time that the account's jobs have really run. Most users book far more than
// they need, and a job of two seconds that counted as an hour would upset the order until it ended.
func (a *Account) accuracy() float64 {
	if a.ran <= 0 || a.asked <= 0 {
		return 1
	}
	return a.ran / a.asked
}

// usage is what counts against an account's share. A job counts as soon as it is booked, with the time that it is
// expected to run, or has run if that is more.
func (s *Site) usage(a *Account, now Instant) Usage {
	current := a.committed.Times(a.accuracy()).max(a.elapsedAt(now))
	return a.past.Times(s.policy.decay(now.Sub(a.at))).Add(current).Add(a.elsewhere)
}

func (s *Site) weight(a *Account) float64 { return cmp.Or(s.policy.Weights[a.name], 1) }

// share returns the part of the site that is due to an account if it competes with all that have jobs here, and at the
// top of the tree with further owners of the given weight.
func (s *Site) share(a *Account, further float64) float64 {
	if a.parent == nil {
		return 1
	}
	total := s.weight(a)
	if a.parent == s.root {
		total += further
	}
	for _, sibling := range a.parent.active {
		if sibling != a {
			total += s.weight(sibling)
		}
	}
	return s.share(a.parent, further) * s.weight(a) / total
}
