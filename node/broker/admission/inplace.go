package admission

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// checkRerunInPlace is for a job that works in a directory at a site. Its rerun must not run beside a program that is
// still saving there, and one of the failed runs must not repeat what another rerun has done.
func (svc *Service) checkRerunInPlace(ctx context.Context, caller identity.Caller, id identity.UUID, onlyFailed bool) error {
	job, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil {
		return nil // its request may have come from a copy, and a site that doesn't answer runs nothing new
	}
	if job.Stopping {
		return errStillSaving(job)
	}
	for _, rerunID := range svc.rerunsOf(ctx, caller, id, job) {
		rerun, err := svc.sessions.Anywhere(ctx, caller, rerunID)
		switch {
		case err != nil:
			return err
		case rerun.Stopping:
			return errStillSaving(rerun)
		case !onlyFailed || rerun.Array == nil:
			continue
		}
		runs, err := svc.runsOf(ctx, caller, rerun, ivoa.SessionCompleted)
		if err != nil {
			return err
		}
		isOwn := func(run *ivoa.Session) bool { return run.PartOf == rerun.UUID() }
		if !store.Terminal(rerun.Phase) || slices.ContainsFunc(runs, isOwn) {
			return problem.New(problem.CodeConflict,
				"%s has already been rerun, so using --failed again would change its directory twice: continue with job %s", called(job), rerunID)
		}
	}
	return nil
}

func errStillSaving(job *ivoa.Session) error {
	return problem.New(problem.CodePending, "%s is still saving its files", called(job))
}
