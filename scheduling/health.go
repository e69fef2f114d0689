package scheduling

import "slices"

const (
	// sickAfter is how many failures in a row open the breaker.
	sickAfter = 3
	// maxRest bounds the pause between trials, and so the time that a repaired executor stays idle.
	maxRest = 30 * Second
	// TrialTimeout is how long one trial keeps others out. A slow download mustn't block an executor.
	TrialTimeout = 2 * Minute
	// ForgetFailuresAfter ends the sickness of an executor that gets no job to prove itself with.
	ForgetFailuresAfter = 30 * Minute
)

// Health is the circuit breaker of one executor. After a failure it pauses for a moment. After several in a row it is
// sick: it gets one trial job at a time, with growing pauses, until one runs. The zero value is healthy.
type Health struct {
	failures int
	users    []string // whose doubtful failures were counted
	failed   Instant  // when the last failure was counted
	resume   Instant  // it gets no job before
	trial    Instant  // when the trial in progress started; 0: there is none
}

// Sick reports whether the breaker is open or half open.
func (h *Health) Sick(now Instant) bool {
	return h.failures >= sickAfter && now.Sub(h.failed) < ForgetFailuresAfter
}

// Resume returns when the executor may get its next job.
func (h *Health) Resume() Instant {
	if h.trial != 0 {
		return max(h.resume, h.trial.Add(TrialTimeout))
	}
	return h.resume
}

// Admits reports whether the executor may get a job now.
func (h *Health) Admits(now Instant) bool { return now >= h.Resume() }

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

// Succeeded notes that an attempt has run its program.
func (h *Health) Succeeded(started, now Instant) {
	if !h.stale(started, now) {
		*h = Health{}
	}
}

// Failed notes a failure of the executor, and reports whether it counts. If the job may have caused it, suspect is its
// user. Such failures count once for each user, so that nobody can open the breaker alone, or keep it open.
func (h *Health) Failed(suspect string, started, now Instant) (counts bool) {
	if now.Sub(h.failed) >= ForgetFailuresAfter {
		*h = Health{}
	}
	if h.stale(started, now) {
		return false
	}
	if slices.Contains(h.users, suspect) {
		if h.Sick(now) { // or it would fail its whole queue at full speed
			h.resume = now.Add(sickAfter * Second)
		}
		return false
	}
	if suspect != "" {
		h.users = append(h.users, suspect)
	}
	h.failures, h.failed = h.failures+1, now
	if suspect == "" || h.Sick(now) {
		h.resume = now.Add(min(Span(h.failures*h.failures)*Second/2, maxRest))
	}
	return true
}

// stale reports whether an attempt started before the breaker last opened, and so says nothing new.
func (h *Health) stale(started, now Instant) bool { return h.Sick(now) && started <= h.failed }
