package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// orderTime is how long a cancel or a hold may take to reach every run while all is well.
	orderTime = 3 * time.Second
	// maxIdle is how long a job may wait beside an idle site. Retries pause for up to a minute.
	maxIdle = 90 * time.Second
)

// checkStarts checks how often, when, where and with what the job's programs have started.
func (sc *scenario) checkStarts(j *job) {
	for _, s := range sc.startsWhere(j.owns) {
		if !slices.Contains(j.indices, s.index) || s.cores != j.cores || s.machines != j.machines || s.env["TAG"] != j.tag || !j.permits(s) {
			sc.blame(j, "wrong options", "%#v", s)
		}
		sc.checkInputs(j, s)
		sc.checkOrders(j, s)
		sc.checkSteps(j, s)
		for _, d := range j.after {
			d = d.of(s)
			if j.workdir && d.workdir && !d.fromCrate && !d.reads && !d.anyEnd && !d.leftIn(s) {
				sc.blame(j, "directory not inherited", "%s has %v after %s", s, s.workdir, d.job)
			}
			if !slices.ContainsFunc(j.meant(d), func(p *job) bool { return sc.precedes(p, s, d) }) {
				sc.blame(j, "predecessor ignored", "%s, with inputs %v, after %s, which is %s", s, s.inputs, d.job, d.final.Phase)
			}
		}
		if j.atOnce > 0 && !sc.during(outage, j.asked, s.began) && len(sc.startsWhere(func(o start) bool { return j.owns(o) && o.runsAt(s.began) })) > j.atOnce {
			sc.blame(j, "too many at once", "%s", s)
		}
	}
	for _, index := range j.indices {
		starts := sc.startsOf(j, index)
		for i, s := range starts {
			if i == 0 {
				sc.checkWait(j, s)
			} else {
				sc.checkRestart(j, starts[i-1], s)
			}
		}
	}
}

func (s start) runsAt(t time.Time) bool {
	return !s.began.After(t) && (s.end == "" || s.ended.After(t))
}

func (j *job) mayRunAt(site string) bool { return len(j.sites) == 0 || slices.Contains(j.sites, site) }

func (j *job) permits(s start) bool {
	return j.mayRunAt(s.site) && s.user == j.owner.User && s.proposal == j.owner.Proposal
}

func (sc *scenario) checkInputs(j *job, s start) {
	want := map[string]string{}
	maps.Copy(want, j.uploads)
	if j.each {
		want["part"+s.index] = j.tag + "." + s.index
	}
	if j.named && s.env["NAME"] != "part"+s.index {
		sc.blame(j, "wrong name", "%s got %q", s, s.env["NAME"])
	}
	got := maps.Clone(s.inputs)
	maps.DeleteFunc(got, func(path, _ string) bool { return strings.Contains(path, "/") }) // other jobs' results
	if !j.workflow && !maps.Equal(got, want) {
		sc.blame(j, "wrong inputs", "%s got %v, want %v", s, got, want)
	}
}

// leftIn reports whether a start found what a predecessor wrote into their directory, exactly once.
func (d dependency) leftIn(s start) bool {
	return !slices.ContainsFunc(d.indices, func(index string) bool {
		return (d.index == "" || d.index == index) && s.workdir[d.tag+"."+index] != d.tag
	})
}

// precedes reports whether a predecessor had ended as it must before a start, and gave it its results.
func (sc *scenario) precedes(p *job, s start, d dependency) bool {
	if d.index != "" {
		return len(sc.startsWhere(func(o start) bool {
			return p.yields(o) && o.index == d.index && !o.ended.After(s.began) && (!d.reads || slices.Equal(resultsIn(s.inputs, p.tag+"/"), []string{o.result()}))
		})) > 0
	}
	if d.anyEnd {
		later := sc.startsWhere(func(o start) bool { return p.owns(o) && o.ended.After(s.began) })
		return len(later) == 0 || sc.during(outage, p.asked, s.began)
	}
	// A site that is cut off may act on an end which the record then overrules.
	if ended(p.final.Phase) && p.final.Phase != "COMPLETED" && !sc.split(p.asked, s.began) {
		return false
	}
	got := resultsIn(s.inputs, p.tag+"/")
	for _, index := range p.indices {
		if len(sc.startsWhere(func(o start) bool {
			return p.yields(o) && o.index == index && !o.ended.After(s.began) && (!d.reads || slices.Contains(got, o.result()))
		})) == 0 {
			return false
		}
	}
	return !d.reads || len(got) == len(p.indices)
}

// checkOrders checks promise 7, and the same for a hold.
func (sc *scenario) checkOrders(j *job, s start) {
	binds := func(o order) bool {
		return o.ok && !sc.split(o.typed, o.answered) && !sc.split(s.began, s.began) && !sc.forgettable(o.answered)
	}
	calm := func(o order) bool { return o.ok && !sc.during(outage, o.typed, o.answered.Add(orderTime+lingerTime)) }
	for _, o := range slices.Concat(j.cancels, j.runCancels) {
		if !o.covers(s) {
			continue
		}
		if binds(o) && s.began.Sub(o.answered) > orderTime && (calm(o) || !j.isArray()) {
			sc.blame(j, "started after a cancel", "%s", s)
		} else if calm(o) && s.runsAt(o.answered.Add(orderTime+lingerTime)) {
			sc.blame(j, "ran on after a cancel", "%s", s)
		}
	}
	// A run that had been despatched is tried again as it was.
	if o := j.resized; o.ok && s.booked.Memory < 2 && s.began.Sub(o.answered) > orderTime && !sc.during(outage|sick, j.asked, s.began) &&
		(!j.isArray() || sc.startsOf(j, s.index)[0].number == s.number) {
		sc.blame(j, "change ignored", "%s", s)
	}
	for _, h := range j.holds {
		retried := j.isArray() && sc.startsOf(j, s.index)[0].number != s.number // runs that have started go on
		if h.covers(s) && calm(h.order) && !retried && s.began.Sub(h.answered) > orderTime && s.began.Before(h.until) {
			sc.blame(j, "started while held", "%s", s)
		}
	}
}

// checkRestart checks that a program starts again only if its last start came to nothing, or the record couldn't know of it.
func (sc *scenario) checkRestart(j *job, last, s start) {
	switch interrupted := sc.during(outage, last.began, last.ended.Add(lingerTime+recordTime)); {
	case j.noRestart:
		if !sc.forgettable(last.began) {
			sc.blame(j, "restarted against --no-restart", "%s, then %s", last, s)
		}
	case j.grows && last.end == failed && s.booked.Memory == 2*last.booked.Memory:
	case last.end == preempted || last.end == yielded:
		if s.checkpoint != last.result() && j.machines == 1 && !sc.during(outage, last.began, s.began) {
			sc.blame(j, "checkpoint lost", "%s found %q after %s", s, s.checkpoint, last)
		}
	case !interrupted && (j.machines == 1 || !sc.during(sick, last.began, last.ended)):
		sc.blame(j, "restarted without a reason", "%s %s, then %s", last, last.end, s)
	}
}

// checkWait checks promise 10: a job that is ready doesn't wait beside an idle site.
func (sc *scenario) checkWait(j *job, s start) {
	from := s.began.Add(-maxIdle)
	if j.owner.User == carol.User || j.answered.After(from) || sc.during(outage|sick|drained, from, s.began) ||
		slices.ContainsFunc(j.holds, func(h hold) bool { return h.released.After(from) }) {
		return
	}
	for _, d := range j.after {
		if slices.ContainsFunc(j.meant(d), func(p *job) bool {
			doneEarlier := d.runByRun && !sc.since(outage, p.asked) && sc.precedes(p, start{index: s.index, inputs: s.inputs, began: from.Add(-lingerTime)}, d.of(s))
			return p.final.end().After(from) && !doneEarlier
		}) {
			return
		}
	}
	meanwhile := sc.startsWhere(func(o start) bool { return o.began.Before(s.began) && o.ended.After(from) })
	if j.atOnce > 0 && slices.ContainsFunc(meanwhile, j.owns) {
		return
	}
	for _, site := range sc.up() {
		avoided := j.isArray() && slices.ContainsFunc(sc.unmountedStarts(j), func(o start) bool { return o.site == site.name })
		if j.mayRunAt(site.name) && !avoided && !slices.ContainsFunc(meanwhile, func(o start) bool { return o.site == site.name }) {
			sc.blame(j, "waited beside an idle site", "%s, while %s was idle", s, site.name)
			return
		}
	}
}

// checkSteps checks that a workflow's steps are accepted, have its owner and sites, and end with their engine.
func (sc *scenario) checkSteps(j *job, engine start) {
	if engine.refusal != "" && j.owner.User != carol.User && len(j.cancels) == 0 && engine.end != preempted && !sc.during(outage|drained, engine.began, engine.ended) {
		sc.blame(j, "step refused", "%s: %s", engine, engine.refusal)
	}
	seen := map[string]bool{}
	for _, step := range sc.startsWhere(func(s start) bool { return s.env["ENGINE"] == engine.result() }) {
		switch {
		case !j.permits(step) || step.inputs["script"] != stepInput || j.noRestart && seen[step.id] && !sc.since(dataLoss, engine.began):
			sc.blame(j, "wrong options", "%#v", step)
		case step.ended.Sub(engine.ended) > orderTime && !sc.during(outage, engine.began, step.ended):
			sc.blame(j, "step outlived its engine", "%s", step)
		}
		seen[step.id] = true
	}
}

// checkCapacity checks promise 1. After an outage, a program that was given up may run on for a moment.
func (sc *scenario) checkCapacity() {
	for _, s := range sc.startsWhere(func(s start) bool { return !sc.during(outage, s.began, s.began) }) {
		beside, cores := sc.startsWhere(func(o start) bool { return o.site == s.site && o.executor == s.executor && o.runsAt(s.began) }), 0
		for _, o := range beside {
			cores += o.cores
		}
		if cores > machineCores {
			sc.violation("double booking", "%v", beside)
		}
	}
}
