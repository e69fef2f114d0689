package simulation

import (
	"slices"
	"sync"
	"time"
)

// An effect is what the model knows of a fault. A set of them is their bitwise or.
type effect int

const (
	down       effect = 1 << iota // a node doesn't answer
	unrecorded                    // a node works on while the record may not hear from it, nor it from the record
	noSpace
	dataLoss
	removed
	sick
	drained // a site takes no new work
	wrongClock
	closed // a period

	outage = down | unrecorded | noSpace
)

// recoveryTime is how long a fault may go on having effects after it has ended.
const recoveryTime = 40 * time.Second

// recordTime is how long a node may take to bring something into the record while all is well.
const recordTime = time.Second

type incident struct {
	effect
	site     string
	from, to time.Time // to is zero while it lasts
}

func (i incident) overlaps(from, to time.Time) bool {
	return !i.from.After(to) && (i.to.IsZero() || !i.to.Add(recoveryTime).Before(from))
}

// timeline has the faults of a run. They are the only excuses that the model accepts.
type timeline struct {
	mu        sync.Mutex
	incidents []incident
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
	return slices.DeleteFunc(slices.Clone(t.incidents), func(i incident) bool { return i.effect&e == 0 || !i.overlaps(from, to) })
}

func (t *timeline) during(e effect, from, to time.Time) bool { return len(t.find(e, from, to)) > 0 }

func (t *timeline) since(e effect, from time.Time) bool { return t.during(e, from, time.Now()) }

func (t *timeline) active(e effect) bool {
	return slices.ContainsFunc(t.find(e, time.Now(), time.Now()), func(i incident) bool { return i.to.IsZero() })
}

// hit reports whether something has happened to one site since a time.
func (t *timeline) hit(e effect, site string, since time.Time) bool {
	return slices.ContainsFunc(t.find(e, since, time.Now()), func(i incident) bool { return i.site == site && !i.from.Before(since) })
}

// split reports whether a node may have worked without the record between two times: it was cut off, or too many
// others were gone.
func (t *timeline) split(from, to time.Time) bool {
	absent := map[string]bool{}
	for _, i := range t.find(down, from, to) {
		absent[i.site] = true
	}
	for _, i := range t.find(removed, time.Time{}, to) {
		absent[i.site] = true
	}
	return len(absent) > 1 || t.during(unrecorded, from, to.Add(recordTime))
}

// forgettable reports whether a site may have lost what it did at a time, before the record had it.
func (t *timeline) forgettable(at time.Time) bool {
	return slices.ContainsFunc(t.find(dataLoss, at, at.Add(recoveryTime)), func(loss incident) bool {
		return loss.from.Sub(at).Abs() < recordTime || t.during(unrecorded, at, at.Add(recordTime))
	})
}
