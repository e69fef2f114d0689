package simulation

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"starling/api/crate"
)

// check compares what users were told, and what executors have seen, with the state at the end.
func (sc *scenario) check() {
	sc.checkRecord()
	history := map[string]attempt{}
	for _, a := range slices.Concat(sc.archived, sc.a.attempts()) {
		history[a.HistoryRef] = a
	}
	for _, u := range sc.users {
		for _, d := range u.deprived {
			sc.checkDeprived(d)
		}
		for _, s := range u.series {
			sc.checkSeries(s)
		}
		for _, j := range u.accepted() {
			sc.readEnd(j)
		}
		for _, j := range u.accepted() {
			sc.checkStarts(j)
			if ended(j.final.Phase) {
				sc.checkPhase(j)
				sc.checkMaxFailures(j)
				sc.checkResults(j, sc.checkCharges(j, history))
				sc.checkCommands(j)
				sc.checkAccess(j)
				sc.checkChain(j)
			}
		}
	}
	sc.checkCapacity()
	sc.checkCostLimits()
	sc.checkRules()
	if !sc.since(sick, time.Time{}) {
		sc.assertNeverSick()
	}
}

// readEnd checks promise 2: an accepted job has ended, in the same phase at every node.
func (sc *scenario) readEnd(j *job) {
	var phases []string
	var err error
	for _, s := range sc.up() {
		var d document
		if err = s.get(j.owner, "/sessions/"+j.id, &d); err != nil {
			break
		}
		j.final, phases = d, append(phases, d.Phase)
	}
	sc.judge(j, "vanished", err != nil, sc.unknown(j), "%v", err)
	if err == nil {
		sc.judge(j, "no single end", !ended(phases[0]) || len(slices.Compact(phases)) > 1, "", "%v", phases)
	}
}

// orderExcuse returns why the record may lack an order that some sites had.
func (sc *scenario) orderExcuse(o order, sites []string) excuse {
	sites = append([]string{o.site}, sites...)
	return cmp.Or(sc.noRecord(o.typed, o.answered, sites...), sc.forgettable(o.answered, sites...))
}

func (sc *scenario) checkPhase(j *job) {
	phase, keepers := j.final.Phase, sc.keepers(j.owner, j.id)
	for _, s := range j.sightings {
		why := sc.orderExcuse(order{typed: s.at, answered: s.at, site: s.site}, keepers)
		if first := j.sightings[0].at; !ended(s.phase) { // the record may lack the end
			why = cmp.Or(why, sc.forgettable(first, keepers...), sc.delayed(first, first.Add(sc.recordTime()), s.at, keepers), sc.fault(down, s.at, s.at, s.site),
				sc.fault(outage, s.at, s.at, keepers...).onlyIf(j.beforeFinalise))
		}
		sc.judge(j, "two ends", s.phase != phase, why, "it was %s at %s, and is %s", s.phase, s.at.UTC().Format(time.TimeOnly), phase)
	}
	for _, o := range slices.Concat(j.cancels, j.runCancels) {
		if o.ok {
			sc.judge(j, "cancel ignored", o.index == "" && phase != "CANCELLED" || phase == "COMPLETED", sc.orderExcuse(o, keepers), "it is %s", phase)
		}
	}
	if !sc.mustFail(j) {
		sc.judge(j, "failed without a reason", phase == "FAILED", sc.failureExcuse(j), "")
	}
	sc.judge(j, "cancelled by nobody", phase == "CANCELLED" && len(j.cancels) == 0, "", "")
	sc.judge(j, "failure hidden", phase == "COMPLETED" && len(j.failing) > 0, "", "")
	sc.judge(j, "options lost", j.final.Priority != j.priority || j.final.NoRestart != j.noRestart, "", "%+v", j.final)
}

// checkMaxFailures checks that no run starts long after the failure that reaches the limit.
func (sc *scenario) checkMaxFailures(j *job) {
	if j.maxFailures != 1 || len(j.failing) == 0 || j.grows || j.retries || slices.ContainsFunc(j.runCancels, func(o order) bool { return o.index == j.failing[0] }) {
		return
	}
	tries := sc.startsOf(j, j.failing[0])
	if len(tries) == 0 || tries[len(tries)-1].end != failed {
		return
	}
	failure := tries[len(tries)-1]
	limit := failure.ended.Add(sc.orderTime() + lingerTime)
	for _, s := range sc.startsWhere(j.owns) {
		why := sc.delayed(failure.ended, limit, s.began, append(sc.route(j, s), failure.site))
		sc.judge(j, "too many failures", s.began.After(limit), why, "%s after %s", s, failure)
	}
}

// checkCharges checks promise 3, and returns the results of the starts that count.
func (sc *scenario) checkCharges(j *job, history map[string]attempt) (results []string) {
	for _, index := range j.indices {
		counted := sc.startsWhere(func(s start) bool { return j.yields(s) && s.index == index && history[s.attempt].counts() })
		own := slices.DeleteFunc(slices.Clone(counted), func(s start) bool { return !j.owns(s) })
		sc.judge(j, "counted twice", len(own) > 1, anyExcuse(own, func(s start) excuse { return sc.uncounted(j, s) }), "%v", own)
		sc.judge(j, "completed without an attempt", len(counted) == 0 && j.final.Phase == "COMPLETED", "", "index %q", index)
		if len(counted) > 0 {
			results = append(results, counted[len(counted)-1].result())
		}
	}
	for _, s := range sc.startsWhere(j.owns) {
		a := history[s.attempt]
		sc.judge(j, "wrong charge", a.Superseded && len(a.Charges) > 0 || a.counts() && (len(a.Charges) == 0 || s.end != succeeded), "", "%s %s: %+v", s, s.end, a)
	}
	return results
}

// checkResults checks that a completed job has the files of the starts that count, or says that they are lost.
func (sc *scenario) checkResults(j *job, want []string) {
	if j.final.Phase != "COMPLETED" || j.workflow {
		return
	}
	dir := sc.path("results/" + j.id)
	o := pick(sc.dice, sc.up()...).quietly(j.owner, "files "+j.id+" --download "+dir)
	sc.judge(j, "no results", o.status != 0, sc.resultsLost(j), "%s", o.err)
	if o.status != 0 {
		return
	}
	got := resultsIn(readTree(dir), "")
	sc.judge(j, "wrong results", !slices.Equal(got, want), "", "got %v, want %v", got, want)
	sc.checkProvenance(j, dir)
}

// checkProvenance checks that a job's crate has the checksums of the results that were downloaded.
func (sc *scenario) checkProvenance(j *job, dir string) {
	o := sc.up()[0].quietly(j.owner, "provenance "+j.id)
	s, err := crate.Decode([]byte(o.out))
	if sc.judge(j, "no provenance", err != nil, sc.resultsLost(j), "%v: %s", err, o.err); err != nil {
		return
	}
	for path, line := range readTree(dir) {
		if strings.HasSuffix(path, "output/result") {
			sc.judge(j, "wrong provenance", s.Results[path] != sha256Of(line+"\n"), "", "%s has %q, and the crate %v %s", path, line, s.Results, o.err)
		}
	}
}

// resultsIn returns the programs' results below a directory, in the order of their indices.
func resultsIn(files map[string]string, dir string) (results []string) {
	byNumber := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
	for _, path := range slices.SortedFunc(maps.Keys(files), byNumber) {
		if strings.HasPrefix(path, dir) && strings.HasSuffix(path, "output/result") {
			results = append(results, files[path])
		}
	}
	return results
}

// checkCommands checks that any node answers at once for a job that has ended.
func (sc *scenario) checkCommands(j *job) {
	at := pick(sc.dice, sc.up()...)
	succeeds := map[string]bool{"sessions": true, "wait": j.final.Phase == "COMPLETED"}
	if j.final.Phase == "COMPLETED" && !j.isArray() && !j.isArrayOfOne() && !sc.since(closed, j.asked) {
		succeeds["history"] = true
	}
	for command, want := range succeeds {
		o := at.quietly(j.owner, command+" "+j.id)
		sc.judge(j, command+" fails", (o.status == 0) != want || o.took > 5*time.Second+sc.trips(10), "", "at %s: exit %d after %s: %s", at.name, o.status, o.took, o.err)
	}
	sc.checkExplanation(j, at.quietly(j.owner, "explain "+j.id))
}

func (sc *scenario) checkExplanation(j *job, o outcome) {
	if sc.judge(j, "explain fails", o.status != 0, sc.jobCommandExcuse(j, o), "%s", o.err); o.status != 0 {
		return
	}
	text, untrue := strings.Join(strings.Fields(o.out), " "), []string{"never accepted"}
	for _, s := range sc.sites {
		untrue = append(untrue, "moved from "+s.name+" to "+s.name)
	}
	sc.judge(j, "untrue explanation", slices.ContainsFunc(untrue, func(phrase string) bool { return strings.Contains(text, phrase) }), sc.unknown(j), "%s", o.out)
	if site := sc.silentSiteOf(j, o.typed); site != "" {
		sc.judge(j, "silent site not named", !strings.Contains(text, site+" is unreachable"), sc.unknown(j), "it waits for %s: %s", site, o.out)
	}
}

func (sc *scenario) jobCommandExcuse(j *job, o outcome) excuse {
	blamesOthers := strings.Contains(o.err, "are missing") || strings.Contains(o.err, "is unreachable")
	missesOthers := sc.fault(paused|unrecorded, o.typed, time.Now(), sc.issuer(j.id)).onlyIf(blamesOthers)
	return cmp.Or(sc.commandExcuse(o), sc.unknown(j), missesOthers)
}

// silentSiteOf returns the site with which the job's program was lost, if all have noticed and none has taken over yet.
func (sc *scenario) silentSiteOf(j *job, at time.Time) string {
	faults := sc.find(outage, at.Add(-takeover), time.Now())
	mayBeStopped := len(j.cancels)+len(j.runCancels) > 0 || j.maxFailures > 0 && len(j.failing) > 0
	if len(faults) != 1 || !faults[0].to.IsZero() || mayBeStopped || sc.since(removed, j.asked) {
		return ""
	}
	for _, s := range sc.startsWhere(j.owns) {
		isBack := slices.ContainsFunc(sc.sites, func(at *site) bool { return at.name == s.site && at.lastStart.Load().After(s.ended) })
		if s.end == lost && !isBack && s.ended.Sub(s.began) > sc.recordTime() && at.Sub(s.ended) > sc.noticeTime && time.Since(s.ended) < takeover {
			return s.site
		}
	}
	return ""
}

// checkAccess checks promise 8: only colleagues see a job, and only if it is shared.
func (sc *scenario) checkAccess(j *job) {
	for _, u := range sc.users {
		colleague := u.Proposal == j.owner.Proposal
		if u.User == j.owner.User || colleague && j.shared == nil {
			continue
		}
		sees, why := u.anySite().phase(u.user, j.id) != "", excuse("")
		if keepers := sc.keepers(j.owner, j.id); colleague && j.sharing.ok { // it must be shared again if it had ended before the backup
			why = cmp.Or(sc.orderExcuse(j.sharing, keepers), sc.fault(dataLoss, j.sharing.answered, time.Now(), keepers...).onlyIf(*j.shared))
		}
		sc.judge(j, "access", sees != (colleague && *j.shared), why, "%s sees it: %t", u.User, sees)
	}
}
