//go:build linux

package shim

import "time"

// A batch system suspends a job with its shim, which then finds that a timer has come late.
const (
	suspensionCheck = time.Second
	// minSuspension is more than a busy machine delays a timer.
	minSuspension = 2 * time.Second
)

// limit sees to it that a job ends when its walltime is over. The returned function stops its clock.
func (s *server) limit(j *job) (stop func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.noteDelay(j.began) // its file system may have stalled
	j.late = time.AfterFunc(s.nextCheck(j), func() {
		if s.isLate(j) {
			s.end(j, ReasonWalltime, j.GraceSeconds)
		}
	})
	return func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.noteDelay(j.checkDue)
		j.late.Stop()
		j.late, j.finished = nil, time.Now()
	}
}

// isLate reports whether a job's time is up. If not, it sets the timer again.
func (s *server) isLate(j *job) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.late == nil {
		return false
	}
	j.noteDelay(j.checkDue)
	if j.left() <= 0 {
		j.checkDue = time.Now().Add(seconds(longest))
		return true
	}
	j.late.Reset(s.nextCheck(j))
	return false
}

// nextCheck needs mu, as noteDelay and left do.
func (s *server) nextCheck(j *job) time.Duration {
	pause := max(0, j.left())
	if s.foreground {
		pause = min(pause, suspensionCheck)
	}
	j.checkDue = time.Now().Add(pause)
	return pause
}

func (j *job) noteDelay(due time.Time) { j.suspended += suspensionSince(due) }

func suspensionSince(due time.Time) time.Duration {
	if delay := time.Since(due); delay > minSuspension {
		return delay
	}
	return 0
}

// runTime is a job's age without its suspensions, including one that the timer has yet to note.
func (j *job) runTime() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.began) - j.suspended - suspensionSince(j.checkDue)
}

func (j *job) left() time.Duration {
	if j.WalltimeSeconds <= 0 {
		return seconds(longest)
	}
	return seconds(j.WalltimeSeconds) + j.suspended - time.Since(j.began)
}

// lengthen gives a job another walltime, which counts from its beginning as the first did.
func (s *server) lengthen(dir string, walltime float64) {
	s.mu.Lock()
	j := s.jobs[dir]
	s.mu.Unlock()
	if j == nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.WalltimeSeconds = walltime
	if j.late != nil {
		j.noteDelay(j.checkDue)
		j.late.Reset(s.nextCheck(j))
	}
}
