package admission

import (
	"cmp"
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// hasLostResults reports whether a job that has completed, or one of its runs, has its results at a lost site, or deleted.
func (svc *Service) hasLostResults(ctx context.Context, caller identity.Caller, id identity.UUID) bool {
	s, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil || s.Array == nil {
		return err == nil && s.ResultsGone() != ""
	}
	runs, err := svc.runsOf(ctx, caller, s, ivoa.SessionCompleted)
	return err != nil || slices.ContainsFunc(runs, func(run *ivoa.Session) bool { return run.ResultsGone() != "" }) // keepCompleted reports the error
}

// errResultsLost refuses results as an input. A job that waits for them goes on waiting if their site may return.
func (svc *Service) errResultsLost(s *ivoa.Session, node identity.NodeName) error {
	code := problem.CodeConflict
	if s.ResultsLost() != "" && svc.IsMember(node) && !svc.Peer(node).Alive {
		code = problem.CodeUnreachable
	}
	return problem.New(code, "%s is %s, but %s; `starling rerun %s --failed` makes them again %s",
		called(s), s.Phase, s.ResultsGone(), cmp.Or(s.PartOf, s.UUID()), sessions.AsNewJob)
}

// redirectUploads points the uploads of a request whose node has left the federation to a node that has a copy.
func (svc *Service) redirectUploads(request *ivoa.ExecutionRequest, to identity.NodeName) {
	for _, d := range request.Data {
		simple, is := d.(*ivoa.SimpleDataResource)
		if !is || to == "" {
			continue
		}
		if f, sent, err := ivoa.ParseSent(simple.Location); sent && err == nil && !svc.IsMember(identity.NodeName(f.Node)) {
			f.Node = string(to)
			simple.Location = f.Location()
		}
	}
}
