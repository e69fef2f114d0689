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

// sample returns the request of a deferred job, or of an array's next run, without the data that don't exist yet. The inputs
// of earlier runs may be gone.
func (svc *Service) sample(ctx context.Context, owner identity.Caller, s *store.Session, withOwnData bool) (*ivoa.ExecutionRequest, error) {
	request, err := svc.submitted(s)
	if err != nil {
		return nil, err
	}
	if s.Array != nil {
		d := draft{session: s, unfinished: s.Array.After, lacksOwnData: true}
		if next := s.Array.Pending().First(1); len(next) > 0 {
			d.position, d.lacksOwnData = next[0], !withOwnData
		}
		svc.applyTerms(s, request)
		return svc.trial(ctx, owner, request, d)
	}
	svc.dropUnwritten(ctx, owner, request, s.Deferred.After)
	return request, svc.Runnable(ctx, owner, s, request)
}
