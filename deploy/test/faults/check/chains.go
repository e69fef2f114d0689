package check

import (
	"slices"

	"starling/deploy/test/faults/load"
)

// arrays: no index has completed twice (3), and a completed array has all of them (18).
func arrays(e *evidence, r *Report) {
	for _, chain := range e.record.Chains {
		r.Looked["arrays"]++
		id := chain.Jobs[0]
		completed := e.completedRuns(id)
		for index, runs := range completed {
			if len(runs) > 1 {
				r.broken(3, "run %s of array %s has completed %d times: %v", index, id, len(runs), runs)
			}
		}
		if s := e.sites[0].sessions[id]; s.Phase == "COMPLETED" && len(completed) != load.ChainRuns && e.record.Loss.Site == "" {
			r.broken(18, "array %s is COMPLETED with %d of %d runs", id, len(completed), load.ChainRuns)
		}
	}
}

// completedRuns returns those of an array, by index. Those of a lost site may be missing.
func (e *evidence) completedRuns(array string) map[string][]string {
	runs := map[string][]string{}
	for id, s := range e.sites[0].sessions {
		if s.PartOf == array && s.Phase == "COMPLETED" {
			runs[s.Part] = append(runs[s.Part], id)
		}
	}
	return runs
}

// chainEnds: the jobs of a doomed chain fail, and all others complete, unless the job before them did not, or was lost with
// its site (18). The second job's program checks its input.
func chainEnds(e *evidence, r *Report) {
	const whole = "chains that completed"
	for _, chain := range e.record.Chains {
		want := "COMPLETED"
		if chain.Doomed {
			want = "FAILED"
		}
		for i, id := range chain.Jobs {
			s, known := e.sites[0].sessions[id]
			if !known { // see accepted
				break
			}
			if i == 1 && s.Phase == "FAILED" && e.lostResults(chain.Jobs[0]) {
				want = "FAILED"
			}
			if s.Phase != want {
				r.broken(18, "job %d of chain %v is %s, not %s: %v", i+1, chain.Jobs, s.Phase, want, s.Meta.Messages)
				break
			}
			if i == 2 && want == "COMPLETED" {
				r.Looked[whole]++
			}
		}
	}
	if len(e.record.Chains) > 0 && r.Looked[whole] == 0 {
		r.broken(18, "none of %d chains has completed", len(e.record.Chains))
	}
}

// lostResults reports whether a run of an array has completed at the lost site.
func (e *evidence) lostResults(array string) bool {
	lost := e.record.Loss.Site
	return lost != "" && (len(e.completedRuns(array)) < load.ChainRuns ||
		slices.ContainsFunc(e.attemptsOf(array), func(a attempt) bool { return a.Node == lost && a.Phase == "COMPLETED" }))
}

// chainOrder: no job starts after one that has failed, or before that one has ended (18). All sites share one clock.
func chainOrder(e *evidence, r *Report) {
	for _, chain := range e.record.Chains {
		for i, id := range chain.Jobs[1:] {
			r.Looked["jobs that waited for another"]++
			before := chain.Jobs[i]
			for _, a := range e.attemptsOf(id) {
				if chain.Doomed || e.sites[0].sessions[before].Phase == "FAILED" {
					r.broken(18, "job %s has started, though %s has failed", id, before)
				}
				if slices.ContainsFunc(e.attemptsOf(before), func(b attempt) bool { return b.Phase == "COMPLETED" && b.Ended.After(a.Opened) }) {
					r.broken(18, "job %s has started before %s had completed", id, before)
				}
			}
		}
	}
}

// attemptsOf returns the attempts that count of a job, or of its runs.
func (e *evidence) attemptsOf(id string) (found []attempt) {
	for _, a := range e.sites[0].history {
		if !a.Superseded && (a.Session == id || e.sites[0].sessions[a.Session].PartOf == id) {
			found = append(found, a)
		}
	}
	return found
}
