package site

import (
	"slices"

	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// ErrNeeded refuses to delete or move something that jobs need; nil if there are no jobs. It names the oldest that the
// caller may see, which is the array rather than one of its runs.
func ErrNeeded(caller identity.Caller, what string, jobs []store.Dependent) error {
	if len(jobs) == 0 {
		return nil
	}
	visible := slices.DeleteFunc(slices.Clone(jobs), func(job store.Dependent) bool { return !job.IsVisibleTo(caller) })
	if len(visible) == 0 {
		return problem.New(problem.CodeConflict,
			"a job of another user needs %s; wait until that job has ended, or add --even-if-needed", what)
	}
	oldest := slices.MinFunc(visible, func(a, b store.Dependent) int { return store.CompareUUIDs(a.ID, b.ID) })
	return problem.New(problem.CodeConflict,
		"job %s needs %s; wait until the job has ended, cancel it, or add --even-if-needed", oldest.ID, what)
}
