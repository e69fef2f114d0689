package simulation

import (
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
			}
		}
	}
	sc.checkCapacity()
	if !sc.since(sick, time.Time{}) {
		sc.assertNeverSick()
	}
}

// blame is a violation with the job's own story.
func (sc *scenario) blame(j *job, kind, format string, args ...any) {
	sc.violation(kind, j.String()+": "+format, args...)
	sc.note("%s", sc.a.quietly(j.owner, "explain "+j.id).out)
}

// readEnd checks promise 2: an accepted job has ended, in the same phase at every node.
func (sc *scenario) readEnd(j *job) {
	for i, s := range sc.up() {
		var d document
		switch err := s.get(j.owner, "/sessions/"+j.id, &d); {
		case err != nil:
			if !sc.mayBeForgotten(j) && !sc.mayBeArchived(j) {
				sc.blame(j, "vanished", "%v", err)
			}
			return
		case !ended(d.Phase) || i > 0 && d.Phase != j.final.Phase:
			sc.blame(j, "no single end", "it is %s at %s, and %q elsewhere", d.Phase, s.name, j.final.Phase)
			return
		}
		j.final = d
	}
}

// mayBeArchived reports whether only the archive of a closed period may still know the job.
func (sc *scenario) mayBeArchived(j *job) bool {
	return sc.since(closed, j.asked) && sc.since(dataLoss, j.asked)
}

func (sc *scenario) checkPhase(j *job) {
	binds := func(o order) bool { return o.ok && !sc.split(o.typed, o.answered) && !sc.forgettable(o.answered) }
	switch phase := j.final.Phase; {
	case j.seen != "" && j.seen != phase && !sc.during(outage, j.seenAt, j.seenAt.Add(time.Second)):
		sc.blame(j, "two ends", "it was %s, and is %s", j.seen, phase)
	case slices.ContainsFunc(j.cancels, binds) && phase != "CANCELLED", slices.ContainsFunc(j.runCancels, binds) && phase == "COMPLETED":
		sc.blame(j, "cancel ignored", "it is %s", phase)
	case phase == "CANCELLED" && len(j.cancels) == 0:
		sc.blame(j, "cancelled by nobody", "")
	case phase == "FAILED" && !sc.mayFail(j) && len(j.cancels) == 0:
		sc.blame(j, "failed without a reason", "")
	case phase == "COMPLETED" && len(j.failing) > 0:
		sc.blame(j, "failure hidden", "")
	case j.final.Priority != j.priority || j.final.NoRestart != j.noRestart:
		sc.blame(j, "options lost", "%+v", j.final)
	}
}

// checkMaxFailures checks that no run starts long after the failure that reaches the limit.
func (sc *scenario) checkMaxFailures(j *job) {
	if j.maxFailures != 1 || len(j.failing) == 0 || len(j.runCancels) > 0 || sc.since(outage|noSpace|sick, j.asked) {
		return
	}
	tries := sc.startsOf(j, j.failing[0])
	if len(tries) == 0 || tries[len(tries)-1].end != failed || j.grows {
		return
	}
	limit := tries[len(tries)-1].ended.Add(orderTime + lingerTime)
	if late := sc.startsWhere(func(s start) bool { return j.owns(s) && s.began.After(limit) }); len(late) > 0 {
		sc.blame(j, "too many failures", "%v", late)
	}
}

// checkCharges checks promise 3, and returns the results of the starts that count.
func (sc *scenario) checkCharges(j *job, history map[string]attempt) (results []string) {
	for _, index := range j.indices {
		counted := sc.startsWhere(func(s start) bool { return j.yields(s) && s.index == index && history[s.attempt].counts() })
		own := slices.DeleteFunc(slices.Clone(counted), func(s start) bool { return !j.owns(s) })
		switch {
		case len(own) > 1:
			sc.blame(j, "counted twice", "%v", own)
		case len(counted) == 0 && j.final.Phase == "COMPLETED":
			sc.blame(j, "completed without an attempt", "index %q", index)
		case len(counted) > 0:
			results = append(results, counted[len(counted)-1].result())
		}
	}
	for _, s := range sc.startsWhere(j.owns) {
		if a := history[s.attempt]; a.Superseded && len(a.Charges) > 0 || a.counts() && (len(a.Charges) == 0 || s.end != succeeded) {
			sc.blame(j, "wrong charge", "%s %s: %+v", s, s.end, a)
		}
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
	got := resultsIn(readTree(dir), "")
	if o.status == 0 && !slices.Equal(got, want) || o.status != 0 && !sc.resultsLost(j) {
		sc.blame(j, "wrong results", "got %v, want %v (exit %d) %s", got, want, o.status, o.err)
	}
	if o.status == 0 && !sc.resultsLost(j) {
		sc.checkProvenance(j, dir)
	}
}

// checkProvenance checks that a job's crate has the checksums of the results that were downloaded.
func (sc *scenario) checkProvenance(j *job, dir string) {
	o := sc.up()[0].quietly(j.owner, "provenance "+j.id)
	s, err := crate.Decode([]byte(o.out))
	if err != nil {
		sc.blame(j, "no provenance", "%v: %s", err, o.err)
		return
	}
	for path, line := range readTree(dir) {
		if strings.HasSuffix(path, "output/result") && s.Results[path] != sha256Of(line+"\n") {
			sc.blame(j, "wrong provenance", "%s has %q, and the crate %v %s", path, line, s.Results, o.err)
		}
	}
}

// resultsIn returns the programs' results below a directory, in the order of their indices.
func resultsIn(files map[string]string, dir string) (results []string) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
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
	if j.final.Phase == "COMPLETED" && !j.isArray() && !sc.since(closed, j.asked) {
		succeeds["history"] = true
	}
	for command, want := range succeeds {
		if o := at.quietly(j.owner, command+" "+j.id); (o.status == 0) != want || o.took > 5*time.Second {
			sc.blame(j, command+" fails", "at %s: exit %d after %s: %s", at.name, o.status, o.took, o.err)
		}
	}
	sc.checkExplanation(j, at.quietly(j.owner, "explain "+j.id), time.Now())
}

func (sc *scenario) checkExplanation(j *job, o outcome, typed time.Time) {
	if sc.mayBeForgotten(j) || sc.mayBeArchived(j) {
		return
	}
	if o.status != 0 && !sc.since(outage, typed) {
		sc.violation("explain fails", "%s: %s", j, o.err)
	}
	text, untrue := strings.Join(strings.Fields(o.out), " "), []string{"never accepted"}
	for _, s := range sc.sites {
		untrue = append(untrue, "moved from "+s.name+" to "+s.name)
	}
	if slices.ContainsFunc(untrue, func(phrase string) bool { return strings.Contains(text, phrase) }) {
		sc.violation("untrue explanation", "%s: %s", j, o.out)
	}
	if site := sc.silentSiteOf(j, typed); site != "" && o.status == 0 && !strings.Contains(text, site+" is unreachable") {
		sc.violation("silent site not named", "%s waits for %s: %s", j, site, o.out)
	}
}

// silentSiteOf returns the site with which the job's program was lost, if all have noticed and none has taken over yet.
func (sc *scenario) silentSiteOf(j *job, at time.Time) string {
	faults := sc.find(outage, at.Add(-takeover), time.Now())
	if len(faults) != 1 || !faults[0].to.IsZero() || len(j.cancels)+len(j.runCancels) > 0 || sc.since(removed, j.asked) {
		return ""
	}
	for _, s := range sc.startsWhere(j.owns) {
		isBack := slices.ContainsFunc(sc.sites, func(at *site) bool { return at.name == s.site && at.lastStart.Load().After(s.ended) })
		if s.end == lost && !isBack && s.ended.Sub(s.began) > recordTime && at.Sub(s.ended) > 15*time.Second && time.Since(s.ended) < takeover {
			return s.site
		}
	}
	return ""
}

// checkAccess checks promise 8: only colleagues see a job, and only if it is shared.
func (sc *scenario) checkAccess(j *job) {
	for _, u := range sc.users {
		colleague := u.Proposal == j.owner.Proposal
		if u.User == j.owner.User || colleague && (j.shared == nil || sc.forgettable(j.sharedAt)) {
			continue
		}
		mustShareAgain := !j.sharedAt.IsZero() && sc.since(dataLoss, j.sharedAt) // if it had ended before the backup
		if sees := u.anySite().phase(u.user, j.id) != ""; sees != (colleague && *j.shared) && (sees || !mustShareAgain) {
			sc.blame(j, "access", "%s sees it: %t", u.User, sees)
		}
	}
}
