package admission

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/store"
)

// submitted returns the request of an array or a deferred job, which may have been placed before.
func (svc *Service) submitted(s *store.Session) (*ivoa.ExecutionRequest, error) {
	request, err := svc.SubmittedRequestOf(s)
	if err == nil {
		err = svc.RestoreItems(s, request)
	}
	if err == nil && s.Revision.Number > 0 && s.Array == nil {
		asked.Unparse(request)
		asked.MarkExisting(request, s.Places)
	}
	return request, err
}

// applyRevision gives the request of a single job its changes. The duration is that of its plan, which has any extension too.
func (svc *Service) applyRevision(s *store.Session, request *ivoa.ExecutionRequest) {
	c := s.Revision.Change
	if c.Duration = ""; s.Deferred != nil && s.Deferred.Extended {
		c.Duration = store.Duration(s.Plan.Duration)
	}
	asked.Resize(request, c)
	if s.Revision.Number > 0 {
		asked.DropPastStart(request, svc.Now().Time())
	}
	asked.LimitCosts(request, s.Terms.Room(s.Spent))
}

// sample returns the request of a deferred job, or of a run of an array, without the data that don't exist yet.
func (svc *Service) sample(ctx context.Context, owner identity.Caller, s *store.Session, request *ivoa.ExecutionRequest) (*ivoa.ExecutionRequest, error) {
	if s.Array != nil {
		svc.updateArrayRequest(s, request)
		return svc.trial(ctx, owner, request, draft{session: s, unfinished: s.Array.After})
	}
	svc.dropUnwritten(ctx, owner, request, s.Deferred.After)
	return request, svc.Runnable(ctx, owner, s, request)
}
