package sessions

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// withOwnRun serves clients that look for the run of a job with predecessors, which earlier releases kept as an array of
// one. Once such a job is placed, the list of its parts has the job itself.
func (svc *Service) withOwnRun(ctx context.Context, caller identity.Caller, filter SessionFilter, cursor string, page SessionPage) SessionPage {
	accepted := func(s *ivoa.Session) bool { return store.Accepted(&store.Session{Phase: s.Phase}) }
	if filter.PartOf.IsZero() || filter.Part != "" || slices.ContainsFunc(page.Sessions, accepted) || cursor != "" || len(caller.Via) > 0 || !caller.Run.IsZero() {
		return page
	}
	if filter.Here && svc.Locate(ctx, filter.PartOf).Node != svc.Name {
		return page
	}
	job, err := svc.Anywhere(ctx, caller, filter.PartOf)
	if err != nil || len(job.After) == 0 { // the page names a silent site
		return page
	}
	if _, hasSteps := job.Executable.(*ivoa.Workflow); hasSteps {
		return page
	}
	page.Sessions, page.Cursor = []*ivoa.Session{}, "" // without the offers that told its price
	deferred := slices.ContainsFunc(job.NeedMeta().Messages, func(m ivoa.Message) bool { return m.Kind == store.MessageDeferred })
	if !deferred && (len(filter.Phases) == 0 || slices.Contains(filter.Phases, job.Phase)) {
		job.PartOf = job.UUID()
		page.Sessions = append(page.Sessions, job)
	}
	return page
}
