package grid

import "starling/scheduling"

// usageEvery is how often sites learn what their users have used elsewhere. It is short beside the half-life of a week.
const usageEvery = 10 * scheduling.Minute

// usage stands in for the ledger, from which the sites of a federation learn each user's usage at the others. Sites
// that work alone know only their own.
type usage struct {
	sim     *simulation
	shared  bool
	running map[int]scheduling.Instant // jobs, and until when they have been counted
	unsent  [][]scheduling.Span        // core time since the last report, by user and site
}

func newUsage(sim *simulation) *usage {
	u := &usage{sim: sim, shared: sim.strategy != Alone && len(sim.sites) > 1, running: map[int]scheduling.Instant{}}
	for range sim.users {
		u.unsent = append(u.unsent, make([]scheduling.Span, len(sim.sites)))
	}
	return u
}

func (u *usage) started(i int) {
	if u.shared {
		u.running[i] = u.sim.now
		u.sim.timers.setBy(timer{kind: usageDue}, u.sim.now.Add(usageEvery))
	}
}

func (u *usage) ended(i int) {
	if u.shared {
		u.count(i)
		delete(u.running, i)
	}
}

func (u *usage) count(i int) {
	u.unsent[u.sim.jobs[i].user][u.sim.tasks[i].site] += u.sim.now.Sub(u.running[i])
	u.running[i] = u.sim.now
}

func (u *usage) report() {
	for i := range u.running {
		u.count(i)
	}
	now := u.sim.now
	for user, bySite := range u.unsent {
		total := sum(bySite)
		if total == 0 {
			continue
		}
		for _, s := range u.sim.sites {
			s.Charge(s.accounts[user], oneCore.For(total-bySite[s.index]), now, now)
		}
		clear(bySite)
	}
	if len(u.running) > 0 {
		u.sim.timers.set(timer{kind: usageDue}, now.Add(usageEvery))
	}
}
