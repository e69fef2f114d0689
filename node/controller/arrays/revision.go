package arrays

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/engine"
	"starling/node/site"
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
		deductSpent(request, s.Requeued.Costs)
	}
}

// deductSpent lowers the maximum costs of a request by those of the job's earlier attempts.
func deductSpent(request *ivoa.ExecutionRequest, spent []store.Amount) {
	for _, cost := range request.Costs {
		for _, amount := range spent {
			if limit, is := cost.(*ivoa.FloatCost); is && limit.Max != nil && limit.Type == amount.Type {
				limit.Min, limit.Max = nil, new(max(0, *limit.Max-amount.Value))
			}
		}
	}
}

// sample returns the request of a deferred job, or of a run of an array, without the data that don't exist yet.
func (svc *Service) sample(ctx context.Context, owner identity.Caller, s *store.Session, request *ivoa.ExecutionRequest) (*ivoa.ExecutionRequest, error) {
	if s.Array != nil {
		asked.Resize(request, s.Revision.Change)
		return svc.trial(ctx, owner, request, draft{session: s, unfinished: s.Array.After})
	}
	svc.dropUnwritten(ctx, owner, request, s.Deferred.After)
	return request, svc.Runnable(ctx, owner, s, request)
}

// passOnRevision changes a run that was being submitted while its array was changed.
func (svc *Service) passOnRevision(ctx context.Context, was *store.Session, run identity.UUID) {
	var is *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { is = arrayOf(tx, was.ID) })
	if is == nil || is.Revision.Number == was.Revision.Number {
		return
	}
	c := is.Revision.Change
	c.Sites = is.Sites
	if err := svc.sessions.ChangeRun(ctx, svc.absent(is), run, c); err != nil {
		svc.Log.WarnContext(site.ThreadOf(is), "a run is not changed as its array is", "session", run.String(), "error", err)
	}
}
