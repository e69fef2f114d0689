package simulation

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// An effect is what the model knows of a fault. A set of them is their bitwise or.
type effect int

const (
	down       effect = 1 << iota // a node doesn't answer
	unrecorded                    // a node works on while the record may not hear from it, nor it from the record
	noSpace
	dataLoss
	removed
	powerCut
	paused
	sick
	drained   // a site takes no new work
	batchFull // jobs wait in its batch system, which they leave ever more slowly
	wrongClock
	closed      // a period
	unfinalised // an upgrade
	denying     // a rule denies every job
	slowLeader  // every write of the record takes its links
	backedUp
	sharedUnmounted
	departed // by `leave`, until it returns

	outage = down | unrecorded | noSpace
)

// String names the first effect of a set.
func (e effect) String() string {
	return []string{
		"was down", "was cut off", "had no space", "lost its disk", "was removed", "lost its power", "was paused", "was sick",
		"was drained", "had a full batch system", "had a wrong clock", "closed a period", "waited for finalise",
		"denied all jobs", "led the log over slow links", "was backed up", "lost its shared directory", "had left",
	}[bits.TrailingZeros(uint(e))]
}

// recoveryTime is how long a fault may go on having effects after it has ended. Nearby sites need half of that.
const recoveryTime = 40 * time.Second

type incident struct {
	effect
	site     string
	from, to time.Time // to is zero while it lasts
}

func (t *timeline) overlaps(i incident, from, to time.Time) bool {
	return !i.from.After(to) && (i.to.IsZero() || !i.to.Add(t.recovery).Before(from))
}

func (i incident) excuse() excuse {
	return excuse(fmt.Sprintf("%s %s at %s", i.site, i.effect, i.from.UTC().Format(time.TimeOnly)))
}

// timeline has the faults of a run. They are the only excuses that the model accepts.
type timeline struct {
	mu        sync.Mutex
	incidents []incident
	recovery  time.Duration
}

func (t *timeline) open(e effect, s *site) (end func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := len(t.incidents)
	t.incidents = append(t.incidents, incident{effect: e, site: s.name, from: time.Now()})
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.incidents[at].to = time.Now()
	}
}

// find returns the incidents with any of some effects between two times.
func (t *timeline) find(e effect, from, to time.Time) []incident {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(t.incidents), func(i incident) bool { return i.effect&e == 0 || !t.overlaps(i, from, to) })
}

// since is for users and operators, who put some actions off after a fault at any site. It excuses nothing.
func (t *timeline) since(e effect, from time.Time) bool { return len(t.find(e, from, time.Now())) > 0 }

func (t *timeline) active(e effect) bool {
	return slices.ContainsFunc(t.find(e, time.Now(), time.Now()), func(i incident) bool { return i.to.IsZero() })
}

// first returns the first of some incidents that has a property.
func first(incidents []incident, has func(incident) bool) excuse {
	if at := slices.IndexFunc(incidents, has); at >= 0 {
		return incidents[at].excuse()
	}
	return ""
}

// fault returns a fault at one of some sites between two times, or so shortly before that it may still have had effects.
func (t *timeline) fault(e effect, from, to time.Time, sites ...string) excuse {
	return first(t.find(e, from, to), func(i incident) bool { return slices.Contains(sites, i.site) })
}

// lasting is fault without the time to recover.
func (t *timeline) lasting(e effect, from, to time.Time, sites ...string) excuse {
	return t.fault(e, from.Add(t.recovery), to, sites...) // overlaps adds it to the incident's end
}

// hit returns what has happened to one of some sites since a time.
func (t *timeline) hit(e effect, since time.Time, sites ...string) excuse {
	return first(t.find(e, since, time.Now()), func(i incident) bool { return slices.Contains(sites, i.site) && !i.from.Before(since) })
}

// takenOver returns why others may have had the jobs of one of some sites between two times: it was away for long,
// or lost them.
func (t *timeline) takenOver(from, to time.Time, sites ...string) excuse {
	return cmp.Or(t.fault(dataLoss, from, to, sites...), first(t.find(outage, from, to), func(i incident) bool {
		began := i.from
		for _, earlier := range slices.Backward(t.find(outage, time.Time{}, began)) { // one fault may follow another
			if earlier.site == i.site && t.overlaps(earlier, began, began) {
				began = earlier.from
			}
		}
		due := began.Add(takeover - maxSkew)
		return slices.Contains(sites, i.site) && !due.After(to) && (i.to.IsZero() || !due.After(i.to))
	}))
}

// delayed returns the fault that has kept news from one of some sites since it was due, until a later time.
func (t *timeline) delayed(sent, due, until time.Time, sites []string) excuse {
	for at := until; at.Equal(until) || at.After(due); at = at.Add(-time.Second) {
		if t.fault(outage, at, at, sites...) == "" {
			return ""
		}
	}
	return t.fault(outage, sent, due, sites...)
}

// awaitsFinalise reports whether a site may not have heard of `nodes finalise` at a time.
func (t *timeline) awaitsFinalise(site string, at time.Time) bool {
	return slices.ContainsFunc(t.find(unfinalised, time.Time{}, time.Now()), func(i incident) bool {
		return t.overlaps(i, at, time.Now()) || t.delayed(i.to, i.to.Add(t.recovery), at, []string{site}) != ""
	})
}

// noMajority returns the fault that may have left too few nodes between two times.
func (sc *scenario) noMajority(from, to time.Time) excuse {
	absent := map[string]bool{}
	return first(slices.Concat(sc.find(removed, time.Time{}, to), sc.find(down|unrecorded, from, to)), func(i incident) bool {
		absent[i.site] = true
		return 2*len(absent) >= len(sc.sites)
	})
}

// recordDelayed returns why all sites may have heard late of what happened at a time.
func (sc *scenario) recordDelayed(at time.Time) excuse {
	return cmp.Or(sc.noMajority(at, at), first(sc.find(slowLeader, at, at), func(incident) bool { return true }))
}

// noRecord returns why one of some sites may have worked without the record between two times.
func (sc *scenario) noRecord(from, to time.Time, sites ...string) excuse {
	return cmp.Or(sc.fault(unrecorded, from, to.Add(sc.recordTime()), sites...), sc.noMajority(from, to))
}

// forgettable returns why one of some sites may have lost what it did at a time, before the record had it.
func (sc *scenario) forgettable(at time.Time, sites ...string) excuse {
	return first(sc.find(dataLoss, at, at.Add(recoveryTime)), func(loss incident) bool {
		return slices.Contains(sites, loss.site) && (loss.from.Sub(at).Abs() < sc.recordTime() || sc.noRecord(at, at, loss.site) != "")
	})
}

// trips is the time of some round trips between two sites. Distance is no fault: it only adds to the model's limits.
func (f *federation) trips(n int) time.Duration { return time.Duration(2*n) * f.latency }

// recordTime is how long a node may take to bring something into the record while all is well.
func (f *federation) recordTime() time.Duration { return time.Second + f.trips(4) }

// orderTime is how long a cancel or a hold may take to reach every run while all is well.
func (f *federation) orderTime() time.Duration { return 3*time.Second + f.trips(16) }

func TestTwoAbsentSitesOfFiveExcuseNothingElsewhere(t *testing.T) {
	sc := &scenario{federation: &federation{sites: make([]*site, 5)}}
	sc.open(down, &site{name: "a"})
	sc.open(down, &site{name: "b"})
	require.Empty(t, sc.noMajority(time.Now(), time.Now()))
	sc.open(down, &site{name: "c"})
	require.NotEmpty(t, sc.noMajority(time.Now(), time.Now()))
}
