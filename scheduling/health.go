package scheduling

import "slices"

const (
	// sickAfter is how many unrelated failures in a row open the breaker without a probe.
	sickAfter = 3
	// maxRest bounds the pause between trials, and so the time that a repaired executor stays idle.
	maxRest = 30 * Second
	// TrialTimeout is how long one trial keeps others out. A slow download mustn't block an executor.
	TrialTimeout = 2 * Minute
	// ForgetFailuresAfter ends the sickness of an executor that gets no job to prove itself with.
	ForgetFailuresAfter = 30 * Minute
)

// Health is the circuit breaker of one executor. After a failed probe, or several unrelated failures in a row, it is
// sick: it gets one trial job at a time, with growing pauses, until one runs. The zero value is healthy.
type Health struct {
	// Suspended holds the breaker open, without trials, while a cause is known.
	Suspended bool

	failures int
	suspects []string // the other possible causes of the failures that were counted
	failed   Instant  // when the last failure was counted
	resume   Instant  // it gets no job before
	trial    Instant  // when the trial in progress started; 0: there is none
}

// Sick reports whether the breaker is open or half open.
func (h *Health) Sick(now Instant) bool {
	return h.Suspended || h.failures >= sickAfter && now.Sub(h.failed) < ForgetFailuresAfter
}

// Resume returns when the executor may get its next job.
func (h *Health) Resume() Instant {
	if h.trial != 0 {
		return max(h.resume, h.trial.Add(TrialTimeout))
	}
	return h.resume
}

// Admits reports whether the executor may get a job now.
func (h *Health) Admits(now Instant) bool { return !h.Suspended && now >= h.Resume() }

// Started notes a new attempt, and reports whether it is a trial.
func (h *Health) Started(now Instant) (trial bool) {
	if trial = h.Sick(now); trial {
		h.trial = now
	}
	return trial
}

// Ended notes the end of an attempt, whatever its outcome.
func (h *Health) Ended(started Instant) {
	if started == h.trial {
		h.trial = 0
	}
}

// Succeeded notes that an attempt has run its program, or that the probe after it has passed.
func (h *Health) Succeeded(started, now Instant) {
	if !h.stale(started, now) {
		*h = Health{}
	}
}

// Evidence is what a failed attempt says about its executor.
type Evidence struct {
	// Proven says that the executor's probe has failed, too.
	Proven bool
	// Repeated says that the job has failed before. It would otherwise count against each executor that it visits.
	Repeated bool
	// Suspects are the other possible causes: the job's user, and the servers of its data. One failure counts for each,
	// so that none of them can open the breaker alone, or keep it open.
	Suspects []string
}

// Failed notes a failed attempt, and reports whether it counts against the executor.
func (h *Health) Failed(e Evidence, started, now Instant) (counts bool) {
	if !h.Suspended && now.Sub(h.failed) >= ForgetFailuresAfter {
		*h = Health{}
	}
	switch {
	case h.stale(started, now):
		return false
	case e.Proven:
		h.failures = max(h.failures, sickAfter-1)
	case e.Repeated || slices.ContainsFunc(e.Suspects, func(s string) bool { return slices.Contains(h.suspects, s) }):
		if h.Sick(now) { // or it would fail its whole queue at full speed
			h.resume = now.Add(sickAfter * Second)
		}
		return false
	default:
		h.suspects = append(h.suspects, e.Suspects...)
	}
	if h.failures, h.failed = h.failures+1, now; h.Sick(now) {
		h.resume = now.Add(min(Span(h.failures*h.failures)*Second/2, maxRest))
	}
	return true
}

// stale reports whether an attempt started before the breaker last opened, and so says nothing new.
func (h *Health) stale(started, now Instant) bool {
	return h.Suspended || h.Sick(now) && started <= h.failed
}

// HasTrialFor reports whether a job waits that hasn't failed, and that an executor could run. [Job.Class] must tell such
// jobs from the others.
func (s *Site) HasTrialFor(p *Pool, e Executor) bool {
	for _, class := range p.Booked.Classes {
		if !class.Sample.Failed && e.CanRun(class.Sample) {
			return true
		}
	}
	for _, class := range s.shapes {
		if !class.sample.Failed && e.CanRun(class.sample) {
			return true
		}
	}
	return false
}
