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
	if err == nil && s.Terms.Number > 0 && s.Array == nil {
		asked.Unparse(request)
		asked.MarkExisting(request, s.Places)
	}
	return request, err
}

// applyTerms gives the request of a job or an array its terms.
func (svc *Service) applyTerms(s *store.Session, request *ivoa.ExecutionRequest) {
	now := svc.Now()
	// A longer interval bounds the start of every run, and of a job that has had no plan to keep it in.
	if store.DeferredOf(s) != nil && (s.Array != nil || s.Plan.NotAfter == 0) && !asked.StartsAtInstant(request) {
		now = s.Created
	}
	asked.Apply(request, s.Terms, s.Spent, now.Time())
}

// sample returns the request of a deferred job, or of a run of an array, without the data that don't exist yet.
func (svc *Service) sample(ctx context.Context, owner identity.Caller, s *store.Session, request *ivoa.ExecutionRequest) (*ivoa.ExecutionRequest, error) {
	if s.Array != nil {
		svc.applyTerms(s, request)
		return svc.trial(ctx, owner, request, draft{session: s, unfinished: s.Array.After})
	}
	svc.dropUnwritten(ctx, owner, request, s.Deferred.After)
	return request, svc.Runnable(ctx, owner, s, request)
}
