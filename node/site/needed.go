package site

import (
	"context"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// How long a deletion waits for a job that needs the data.
const (
	// endLag is how long a node may take to learn of a job's end, of which its user knows already.
	endLag = 2 * time.Second
	// stopWait outlasts a program's default grace of 30 s, and ends before the 45 s that the command line waits.
	stopWait = 40 * time.Second
	// relayedStopWait ends before the 30 s that a node waits for another.
	relayedStopWait = 25 * time.Second
)

// AwaitUnneeded returns ErrNeeded for the jobs that find lists. While all of them may be about to end, it asks again.
func AwaitUnneeded(ctx context.Context, caller identity.Caller, what string, find func() ([]store.Dependent, error)) error {
	began := time.Now()
	isLate := func(job store.Dependent) bool { return time.Since(began) >= waitFor(caller, job) }
	for {
		jobs, err := find()
		if err != nil || len(jobs) == 0 {
			return err
		}
		if slices.ContainsFunc(jobs, isLate) || !backoff.Sleep(ctx, endLag/10) {
			return ErrNeeded(caller, what, jobs)
		}
	}
}

func waitFor(caller identity.Caller, job store.Dependent) time.Duration {
	switch {
	case job.Stopping && len(caller.Via) > 0:
		return relayedStopWait
	case job.Stopping:
		return stopWait
	case job.Lags:
		return endLag
	}
	return 0
}

// ErrNeeded refuses to delete or move something that jobs need; nil if there are no jobs. It names the oldest that the
// caller may see, which is the array rather than one of its runs.
func ErrNeeded(caller identity.Caller, what string, jobs []store.Dependent) error {
	if len(jobs) == 0 {
		return nil
	}
	active := slices.DeleteFunc(slices.Clone(jobs), func(job store.Dependent) bool { return job.Stopping })
	if len(active) > 0 {
		jobs = active
	}
	visible := slices.DeleteFunc(slices.Clone(jobs), func(job store.Dependent) bool { return !job.IsVisibleTo(caller) })
	if len(visible) == 0 {
		return problem.New(problem.CodeConflict, "a job of another user needs %s", what).
			Advise(ivoa.RemedyForce, "; wait until that job has ended, or add --even-if-needed")
	}
	oldest := slices.MinFunc(visible, func(a, b store.Dependent) int { return store.CompareUUIDs(a.ID, b.ID) })
	if oldest.Stopping {
		return problem.New(problem.CodeConflict, "job %s needs %s until its program has stopped", oldest.ID, what).
			Advise(ivoa.RemedyForce, "; try again in a moment, or add --even-if-needed", "job", oldest.ID.String())
	}
	return problem.New(problem.CodeConflict, "job %s needs %s", oldest.ID, what).
		Advise(ivoa.RemedyForce, "; wait until the job has ended, cancel it, or add --even-if-needed", "job", oldest.ID.String())
}
