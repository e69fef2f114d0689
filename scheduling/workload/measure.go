package workload

import (
	"cmp"
	"maps"
	"slices"
)

// threshold is the run time, in seconds, below which a job's slowdown is not taken at its word: a job of one second
// that waits for a minute has not suffered much. Ten seconds is what the literature uses.
const threshold = 10

// lightShare is the part of all core time that the light users use together, at most.
const lightShare = 0.1

// measure sums up what happened.
func (r *replay) measure(to *Result) {
	first, last := r.tasks[0].submit, r.tasks[0].submit
	waits, slowdowns, work := 0.0, 0.0, 0.0
	light := r.lightUsers()
	to.Light = Group{Users: len(light)}
	for i := range r.tasks {
		t := &r.tasks[i]
		wait, run := r.seconds(t.start.Sub(t.submit)), r.seconds(t.run)
		slowdown := max(1, (wait+run)/max(run, threshold))
		waits += wait
		slowdowns += slowdown
		work += run * float64(t.cores)
		to.MaxWait = max(to.MaxWait, wait)
		last = max(last, t.start.Add(t.run))
		if light[t.job.User] {
			to.Light.add(wait, slowdown)
		}
	}
	n := float64(len(r.tasks))
	to.MeanWait, to.MeanBoundedSlowdown = waits/n, slowdowns/n
	to.Makespan = r.seconds(last.Sub(first))
	to.Utilisation = work / (to.Makespan * float64(to.Procs))
}

// lightUsers returns the users with the least core time, as many as stay within lightShare together.
func (r *replay) lightUsers() map[string]bool {
	used, total := map[string]float64{}, 0.0
	for _, t := range r.tasks {
		work := r.seconds(t.run) * float64(t.cores)
		used[t.job.User] += work
		total += work
	}
	light, left := map[string]bool{}, lightShare*total
	for _, user := range slices.SortedFunc(maps.Keys(used), func(a, b string) int { return cmp.Or(cmp.Compare(used[a], used[b]), cmp.Compare(a, b)) }) {
		if left -= used[user]; left < 0 {
			break
		}
		light[user] = true
	}
	return light
}

// Group is how the jobs of some users fared. Times are in seconds.
type Group struct {
	Users               int     `json:"users"`
	Jobs                int     `json:"jobs"`
	MeanWait            float64 `json:"meanWait"`
	MaxWait             float64 `json:"maxWait"`
	MeanBoundedSlowdown float64 `json:"meanBoundedSlowdown"`
}

func (g *Group) add(wait, slowdown float64) {
	g.Jobs++
	g.MaxWait = max(g.MaxWait, wait)
	g.MeanWait += (wait - g.MeanWait) / float64(g.Jobs)
	g.MeanBoundedSlowdown += (slowdown - g.MeanBoundedSlowdown) / float64(g.Jobs)
}
