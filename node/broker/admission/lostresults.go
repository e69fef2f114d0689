package admission

import (
	"cmp"
	"context"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// whyRepeated returns what says why `rerun --failed` repeats a job of a request that has completed.
func (svc *Service) whyRepeated(request *ivoa.ExecutionRequest) func(*ivoa.Session) string {
	if live, _ := asked.Live(request); len(live) > 0 { // its changes there outlast its results, and mustn't be made twice
		return (*ivoa.Session).ResultsLost
	}
	if len(asked.Sendings(request)) > 0 { // they were sent to a place where they last
		return (*ivoa.Session).ResultsRemoved
	}
	if !svc.Enabled(feature.SingleRunsRepeated) { // one run's expiry would repeat all of its site
		return (*ivoa.Session).ResultsRemoved
	}
	return (*ivoa.Session).ResultsGone
}

// lacksResults reports whether the results of a job that has completed, or those of one of its runs, are gone.
func (svc *Service) lacksResults(ctx context.Context, caller identity.Caller, id identity.UUID, gone func(*ivoa.Session) string) bool {
	s, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil || s.Array == nil {
		return err == nil && cmp.Or(s.ResultsRemoved(), gone(s)) != ""
	}
	runs, err := svc.runsOf(ctx, caller, s, ivoa.SessionCompleted)
	return err != nil || slices.ContainsFunc(runs, func(run *ivoa.Session) bool { return gone(run) != "" }) // keepCompleted reports the error
}

// errResultsLost refuses results as an input. A job that waits for them goes on waiting if their site may return.
func (svc *Service) errResultsLost(s *ivoa.Session, node identity.NodeName) error {
	code := problem.CodeConflict
	if s.ResultsLost() != "" && svc.IsMember(node) && !svc.Peer(node).Alive {
		code = problem.CodeUnreachable
	}
	refusal := problem.New(code, "%s is %s, but %s", called(s), s.Phase, s.ResultsGone())
	onlyFailed := s.ResultsRemoved() != "" // --failed doesn't repeat every job whose results have only expired
	return sessions.AdviseRerun(refusal, cmp.Or(s.PartOf, s.UUID()), onlyFailed, "makes them again")
}

// redirectUploads points the uploads of a request whose node has left the federation to a node that has a copy.
func (svc *Service) redirectUploads(request *ivoa.ExecutionRequest, to identity.NodeName) {
	for _, d := range request.Data {
		simple, is := d.(*ivoa.SimpleDataResource)
		if !is || to == "" {
			continue
		}
		if f, uploaded := simple.Location.Upload(); uploaded && !svc.IsMember(identity.NodeName(f.Node)) {
			f.Node = string(to)
			simple.Location = f.Location()
		}
	}
}
