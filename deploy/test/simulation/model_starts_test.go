package simulation

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/federation/identity"
)

// maxIdle is how long a job may wait beside an idle site. It goes back to a site that it has left only after a minute.
const maxIdle = 40 * time.Second

// checkStarts checks how often, when, where and with what the job's programs have started.
func (sc *scenario) checkStarts(j *job) {
	for _, s := range sc.startsWhere(j.owns) {
		asAsked := slices.Contains(j.indices, s.index) && s.cores == j.cores && s.machines == j.machines && s.env["TAG"] == j.tag && s.live == j.atSite && j.permits(s)
		sc.judge(j, "wrong options", !asAsked, "", "%#v", s)
		sc.judge(j, "wrong login", s.queue.Login != sc.site(s.site).loginOf(s.user), "", "%s ran as %q", s, s.queue.Login)
		sc.checkInputs(j, s)
		sc.checkOrders(j, s)
		sc.checkSteps(j, s)
		sc.checkPredecessors(j, s)
		sc.checkAtOnce(j, s)
	}
	for _, index := range j.indices {
		starts := sc.startsOf(j, index)
		for i, s := range starts {
			if i == 0 {
				sc.checkWait(j, s)
			}
			sc.checkRestart(j, s, starts[i+1:])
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
		want[partName(s.index)] = j.tag + "." + s.index
	}
	if j.named {
		sc.judge(j, "wrong name", s.env["NAME"] != partName(s.index), "", "%s got %q", s, s.env["NAME"])
	}
	got := maps.Clone(s.inputs)
	maps.DeleteFunc(got, func(path, _ string) bool { return strings.Contains(path, "/") }) // other jobs' results
	sc.judge(j, "wrong inputs", !j.workflow && !maps.Equal(got, want), "", "%s got %v, want %v", s, got, want)
	if j.localFile != "" {
		sc.judge(j, "wrong local file", !slices.Contains(s.command, j.localFile), "", "%s got %q, want %s", s, s.command, j.localFile)
	}
	if j.step != nil {
		sc.judge(j, "wrong directory", !maps.Equal(s.workdir, j.step.finds), "", "%s found %v, want %v", s, s.workdir, j.step.finds)
	}
}

func (sc *scenario) checkPredecessors(j *job, s start) {
	for _, d := range j.after {
		if d = d.of(s); j.inherits(d) {
			sc.judge(j, "directory not inherited", !d.leftIn(s), "", "%s has %v after %s", s, s.workdir, d.job)
		}
		if j.atSite && d.atSite && !d.anyEnd && d.sites[0] == s.site {
			unseen := slices.ContainsFunc(d.indices, func(index string) bool {
				return (d.index == "" || d.index == index) && !strings.HasPrefix(s.workdir[d.tag+"."+index], d.tag)
			})
			sc.judge(j, "directory not shared", unseen, sc.fault(dataLoss, d.first().asked, s.began, s.site), "%s has %v after %s", s, s.workdir, d.job)
		}
		why := anyExcuse(j.meant(d), func(p *job) excuse {
			if d.anyEnd { // a program that was given up or cancelled may run on at a site that can't be told
				return anyExcuse(sc.startsWhere(p.owns), func(o start) excuse {
					runsAgain := sc.interruption(p, o).onlyIf(o.site == s.site && p.yields(o) && !o.ended.After(s.began)) // its end was lost
					return cmp.Or(sc.runsOn(p, o, s.began), runsAgain)
				})
			}
			endForgotten := anyExcuse(sc.startsWhere(p.yields), func(o start) excuse { return sc.forgettable(o.ended, o.site).onlyIf(!o.ended.After(s.began)) })
			cancelUnknown := sc.noRecord(s.began, s.began, slices.Concat(sc.routes(p), sc.route(j, s))...).onlyIf(len(p.cancels)+len(p.runCancels) > 0)
			return cmp.Or(endForgotten.onlyIf(p.final.Phase != "COMPLETED"), cancelUnknown).onlyIf(d.index == "")
		})
		preceded := slices.ContainsFunc(j.meant(d), func(p *job) bool { return sc.precedes(p, s, d) })
		sc.judge(j, "predecessor ignored", !preceded, why, "%s, with inputs %v, after %s, which is %s", s, s.inputs, d.job, d.final.Phase)
	}
}

func (j *job) inherits(d dependency) bool {
	return j.workdir && d.workdir && j.step == nil && !d.fromCrate && !d.reads && !d.anyEnd && !j.beforeFinalise && !d.beforeFinalise
}

// runsOn returns why a start may go on at a time, though the other sites have given it up or cancelled it.
func (sc *scenario) runsOn(j *job, s start, at time.Time) excuse {
	cancelled := slices.ContainsFunc(slices.Concat(j.cancels, j.runCancels), func(o order) bool { return o.covers(s) && o.typed.Before(at) })
	return cmp.Or(
		sc.takenOver(at, at, sc.route(j, s)...),
		sc.fault(paused, at, at, s.site),
		sc.fault(outage, at, at, sc.route(j, s)...).onlyIf(cancelled || j.maxFailures > 0 && len(j.failing) > 0),
	)
}

func (sc *scenario) checkAtOnce(j *job, s start) {
	if j.atOnce > 0 {
		running := sc.startsWhere(func(o start) bool { return j.owns(o) && o.runsAt(s.began) })
		why := anyExcuse(running, func(o start) excuse {
			id, _ := identity.ParseUUID(o.id)
			made, at := time.UnixMilli(id.Milliseconds()), sc.issuer(o.id)
			madeApart := sc.fault(unrecorded, made, made, at) != "" // by the array's first site, while another may have taken it over
			return cmp.Or(sc.runsOn(j, o, s.began), sc.takenOver(made, s.began, at).onlyIf(madeApart))
		})
		sc.judge(j, "too many at once", len(running) > j.atOnce, why, "%v", running)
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
		return len(sc.startsWhere(func(o start) bool { return p.owns(o) && o.ended.After(s.began) })) == 0
	}
	if ended(p.final.Phase) && p.final.Phase != "COMPLETED" {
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

// attemptBetween returns an earlier attempt of a start's job that was open between two times, as while it waited for an input.
func (sc *scenario) attemptBetween(s start, from, to time.Time) excuse {
	if s.attemptNumber == 1 {
		return ""
	}
	return anyExcuse(list[accounting.HistoryEntry](sc.a, operator, "/history?consistency=strong&session="+s.id, "history"), func(h accounting.HistoryEntry) excuse {
		wasOpen := !h.Opened.Time().After(to) && !h.Ended.Time().Before(from)
		return excuse("an earlier attempt was preparing").onlyIf(int(h.Attempt) < s.attemptNumber && wasOpen)
	})
}

// checkOrders checks promise 7, and the same for a change and a hold.
func (sc *scenario) checkOrders(j *job, s start) {
	route, isRetry := sc.route(j, s), j.isArray() && sc.startsOf(j, s.index)[0].number != s.number
	due := func(o order) time.Time { return o.answered.Add(sc.orderTime()) }
	missed := func(o order, at time.Time) excuse { // a takeover goes by the record, which may lack the order
		unrecorded := sc.orderExcuse(o, route).onlyIf(sc.takenOver(o.typed, at, append(route, o.site)...) != "")
		arrival := due(o).Add(lingerTime)
		return cmp.Or(unrecorded, sc.delayed(o.typed, arrival, at, append(route, o.site)), sc.noMajority(at, at).onlyIf(sc.noMajority(o.typed, arrival) != ""))
	}
	for _, o := range slices.Concat(j.cancels, j.runCancels) {
		if !o.ok || !o.covers(s) {
			continue
		}
		if sc.judge(j, "started after a cancel", s.began.After(due(o)), missed(o, s.began), "%s", s); !s.began.After(due(o)) {
			stop := due(o).Add(lingerTime)
			sc.judge(j, "ran on after a cancel", s.runsAt(stop), missed(o, s.ended.Add(-lingerTime)), "%s", s)
		}
	}
	// A run that had been despatched is tried again as it was.
	if o := j.resized; o.ok && s.despatched.After(due(o)) && !isRetry {
		wasPreparing := cmp.Or(sc.failedAttempt(s.id, j.asked, s.began), sc.fault(outage, o.typed, due(o), j.storedAt...).onlyIf(s.attemptNumber > 1))
		wasPreparing = cmp.Or(wasPreparing, sc.attemptBetween(s, o.typed, due(o)))
		why := cmp.Or(missed(o, s.despatched), wasPreparing.onlyIf(j.isArray()), sc.changeLost(j, o, s))
		sc.judge(j, "change ignored", s.booked.Memory < 2, why, "%s", s)
	}
	for _, h := range j.holds {
		if h.ok && h.covers(s) && !isRetry { // runs that have started go on
			sc.judge(j, "started while held", s.despatched.After(due(h.order)) && s.despatched.Before(h.until), missed(h.order, s.despatched), "%s", s)
		}
	}
}

// changeLost returns the loss of a disk that has undone a change, if the job says so.
func (sc *scenario) changeLost(j *job, o order, s start) excuse {
	loss := sc.hit(dataLoss, o.typed, sc.route(j, s)...)
	return loss.onlyIf(loss != "" && strings.Contains(sc.a.quietly(j.owner, "sessions "+j.id).text(), "its last change is lost"))
}

// interruption returns the fault that may have made a start count for nothing.
func (sc *scenario) interruption(j *job, s start) excuse {
	reported := s.ended.Add(lingerTime + sc.recordTime())
	replacedAt := func(site string) excuse {
		unreported := sc.fault(outage, s.ended, reported, site) != ""
		return cmp.Or(sc.takenOver(s.began, reported, site), sc.takenOver(reported, reported.Add(2*takeover), site).onlyIf(unreported))
	}
	why := cmp.Or(replacedAt(s.site), sc.lasting(powerCut|paused, s.began, reported, s.site))
	if j.isArray() {
		why = cmp.Or(why, anyExcuse(sc.keepers(j.owner, j.id), replacedAt))
	}
	return cmp.Or(why, sc.fault(sick|down, s.began, s.ended, s.site).onlyIf(j.machines > 1))
}

// checkRestart checks that a program starts again only if its last start came to nothing, or the record couldn't know of it.
func (sc *scenario) checkRestart(j *job, last start, later []start) {
	again := len(later) > 0
	superseded := anyExcuse(later[:min(1, len(later))], func(s start) excuse { return sc.takenOver(s.began, s.began, s.site) })
	switch {
	case j.noRestart:
		restored := sc.hit(dataLoss, last.began, sc.keepers(j.owner, j.id)...) != ""
		why := cmp.Or(sc.forgettable(last.began, sc.route(j, last)...), sc.uncounted(j, last).onlyIf(restored))
		sc.judge(j, "restarted against --no-restart", again, why, "%s, then %v", last, later)
	case last.end == lost:
	case last.end == failed && last.toldToStop: // its node can't tell whether that has failed it
	case last.end == failed && sc.fault(sharedUnmounted, last.began, last.ended, last.site) != "": // that may have failed it
	case j.grows && last.end == failed && again && later[0].booked.Memory == 2*last.booked.Memory:
	case j.retries && last.end == failed: // retries_test.go counts them
	case last.end == preempted || last.end == yielded:
		if again && j.machines == 1 {
			why := cmp.Or(sc.interruption(j, last), superseded, sc.fault(outage, last.ended, later[0].began, last.site))
			sc.judge(j, "checkpoint lost", later[0].checkpoint != last.result(), why, "%s found %q after %s", later[0], later[0].checkpoint, last)
		}
	default:
		sc.judge(j, "restarted without a reason", again, cmp.Or(sc.interruption(j, last), superseded, sc.uncounted(j, last)), "%s %s, then %v", last, last.end, later)
	}
}

// checkWait checks promise 10: a job that is ready doesn't wait beside an idle site. Each part of its wait is a case.
func (sc *scenario) checkWait(j *job, s start) {
	needed := slices.Concat(sc.keepers(j.owner, j.id), j.storedAt)
	if j.uploads != nil || j.each || j.workdir {
		needed = append(needed, j.askedAt, j.first().askedAt)
	}
	if j.readsOthers() {
		for _, p := range j.ancestors() {
			needed = append(needed, sc.routes(p)...)
		}
	}
	if j.atOnce > 0 { // it may wait for its turn behind a run that is held up
		needed = append(needed, sc.routes(j)...)
	}
	id, _ := identity.ParseUUID(s.id)
	made := time.UnixMilli(id.Milliseconds())
	for to := s.began; sc.wasReady(j, s, to) && !sc.isPoor(j.owner); to = to.Add(-maxIdle / 2) {
		from, idle := to.Add(-maxIdle), ""
		if sc.wasReady(j, s, from) {
			idle = sc.idleSite(j, s, from, to)
		}
		why := cmp.Or(sc.fault(outage, from, to, needed...), sc.noMajority(from, to), sc.lateNews(j, from), sc.slowOffers(j, from, to), sc.quotaHeld(j, from, to))
		why = cmp.Or(why, sc.reservedAhead(idle, s, from, to))
		if to.Add(maxSkew).After(made) { // its array had submitted it
			why = cmp.Or(why, sc.fault(outage|batchFull, from, to, sc.route(j, s)...), sc.failedAttempt(s.id, from.Add(-time.Minute), to))
		}
		if j.isArray() && from.Before(made) {
			why = cmp.Or(why, sc.replacesLostRun(j, made, from, to))
		}
		sc.judge(j, "waited beside an idle site", idle != "", why, "%s, while %s was idle until %s", s, idle, to.UTC().Format(time.TimeOnly))
	}
}

// replacesLostRun returns why an array may have waited for a site with one of its runs, before it made that run anew. The
// new run doesn't know of that site if it has lost its disk, or fell silent before the record had heard of the old one.
func (sc *scenario) replacesLostRun(j *job, made, from, to time.Time) excuse {
	givenUp := func(i incident) bool {
		return j.mayRunAt(i.site) && i.from.After(j.asked) && made.Sub(i.from) > takeover-maxSkew
	}
	return cmp.Or(
		first(sc.find(dataLoss, time.Time{}, to), func(i incident) bool { return givenUp(i) && made.Sub(i.from) < 2*takeover }),
		first(sc.find(down, from, to), func(i incident) bool {
			return givenUp(i) && sc.fault(unrecorded, j.asked, i.from.Add(-time.Millisecond), i.site) != ""
		}),
	)
}

// slowOffers returns the fault of a site whose offers an array has waited for, if its runs have kept starting at that pace.
func (sc *scenario) slowOffers(j *job, from, to time.Time) excuse {
	const pace = 3 * time.Second // placement.deadline, and an accept
	starts := sc.startsWhere(func(s start) bool { return j.owns(s) && s.began.After(from) && !s.began.After(to) })
	return first(sc.find(down|unrecorded, from, to), func(i incident) bool { return j.mayRunAt(i.site) && len(starts) >= int(to.Sub(from)/pace) })
}

// lateNews returns why the end of a predecessor may not have been known at a time.
func (sc *scenario) lateNews(j *job, at time.Time) excuse {
	return anyExcuse(j.after, func(d dependency) excuse {
		return anyExcuse(j.meant(d), func(p *job) excuse { return sc.delayed(p.asked, p.final.end(), at, sc.routes(p)) })
	})
}

// idleSite returns a site that could have run the job between two times, and had nothing to do.
func (sc *scenario) idleSite(j *job, s start, from, to time.Time) string {
	meanwhile := sc.startsWhere(func(o start) bool { return o.began.Before(to) && o.ended.After(from) })
	if j.atOnce > 0 && (slices.ContainsFunc(meanwhile, j.owns) || slices.ContainsFunc(j.holds, func(h hold) bool { return h.released.After(from) })) {
		return "" // held runs can count against %N
	}
	for _, site := range sc.up() {
		avoided := j.isArray() && slices.ContainsFunc(sc.unmountedStarts(j), func(o start) bool { return o.site == site.name })
		if j.mayRunAt(site.name) && (!j.stays || site.name == s.site) && !avoided && sc.fault(outage|sick|drained|denying, from, to, site.name) == "" &&
			!slices.ContainsFunc(meanwhile, func(o start) bool { return o.site == site.name }) && !sc.worked(site.name, from, to) {
			return site.name
		}
	}
	return ""
}

// ancestors returns the jobs that a job may have waited for, directly or through others.
func (j *job) ancestors() (all []*job) {
	for _, d := range j.after {
		for _, p := range j.meant(d) {
			all = slices.Concat(all, []*job{p}, p.ancestors())
		}
	}
	return all
}

// runsAhead counts the runs that were submitted before that of a start, and hadn't ended at a time.
func (sc *scenario) runsAhead(j *job, s start, at time.Time) int {
	ahead := map[string]bool{}
	for _, o := range sc.startsWhere(j.owns) {
		if o.id < s.id && o.ended.After(at) { // an id begins with its time
			ahead[o.id] = true
		}
	}
	return len(ahead)
}

// wasReady reports whether a start has waited for nothing but a machine since a time.
func (sc *scenario) wasReady(j *job, s start, since time.Time) bool {
	if j.answered.After(since) || slices.ContainsFunc(j.holds, func(h hold) bool { return h.covers(s) && h.released.After(since) }) {
		return false
	}
	if j.stays && j.atOnce > 0 && sc.runsAhead(j, s, since) >= j.atOnce { // they can't leave their queues, and count against %N
		return false
	}
	return !slices.ContainsFunc(j.after, func(d dependency) bool {
		return slices.ContainsFunc(j.meant(d), func(p *job) bool {
			d, tries := d.of(s), sc.startsOf(p, d.of(s).index)
			if d.index != "" && len(tries) > 0 {
				return tries[len(tries)-1].ended.After(since.Add(-lingerTime))
			}
			endsLater := func(p *job) bool { return p.final.end().After(since) }
			return endsLater(p) || j.workdir && d.anyEnd && slices.ContainsFunc(p.ancestors(), endsLater)
		})
	})
}

// checkSteps checks that a workflow's steps are accepted, have its owner and sites, and end with their engine.
func (sc *scenario) checkSteps(j *job, engine start) {
	if !j.workflow {
		return
	}
	if len(j.cancels) == 0 && engine.end != preempted && !sc.isAtLimit(j.owner, engine.refusal) {
		why := sc.messageExcuse(engine.site, engine.refusal, engine.began, engine.ended)
		sc.judge(j, "step refused", engine.refusal != "", why, "%s: %s", engine, engine.refusal)
	}
	seen := map[string]bool{}
	for _, step := range sc.startsWhere(func(s start) bool { return s.env["ENGINE"] == engine.result() }) {
		route := append(sc.keepers(j.owner, step.id), engine.site, step.site)
		sc.judge(j, "wrong options", !j.permits(step) || step.inputs["script"] != stepInput, "", "%#v", step)
		if j.noRestart {
			sc.judge(j, "restarted against --no-restart", seen[step.id], sc.hit(dataLoss, engine.began, route...), "%s", step)
		}
		why := cmp.Or(sc.fault(outage, engine.ended, step.ended, route...), sc.recordDelayed(engine.ended).onlyIf(step.site != engine.site))
		sc.judge(j, "step outlived its engine", step.ended.Sub(engine.ended) > sc.orderTime(), why, "%s", step)
		seen[step.id] = true
	}
}

// checkCapacity checks promise 1. A program that a paused node has given up may run on for a moment.
func (sc *scenario) checkCapacity() {
	for _, s := range sc.startsWhere(func(start) bool { return true }) {
		beside, cores := sc.startsWhere(func(o start) bool { return o.site == s.site && o.executor == s.executor && o.runsAt(s.began) }), 0
		for _, o := range beside {
			cores += o.cores
		}
		sc.judge(&job{spec: spec{tag: s.tag}}, "double booking", cores > machineCores, sc.fault(paused, s.began, s.began, s.site), "%v", beside)
	}
}
