package admission

import (
	"context"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
)

// Ask answers a request with offers, once the results of other jobs that it reads are located. The estimate for an array
// is that for its first run, with the number of runs.
func (svc *Service) Ask(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	if how.Estimate && Wanted(request) != nil {
		return svc.estimateArray(ctx, caller, request, notices, how)
	}
	if err := svc.Resolve(ctx, caller, request); err != nil {
		return nil, err
	}
	return svc.sessions.Ask(ctx, caller, request, notices, how)
}

func (svc *Service) estimateArray(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	d, err := svc.newArray(ctx, caller, request, how)
	if err != nil {
		return nil, err
	}
	svc.offers.MarkDirectories(ctx, caller, request)
	first, err := svc.trial(ctx, caller, request, d)
	if err != nil {
		return nil, err
	}
	first.Membership = ivoa.Membership{} // there is no array
	set, err := svc.sessions.Ask(ctx, caller, first, notices, how)
	if err != nil || set.Result != ivoa.Yes {
		return set, err
	}
	runs := ivoa.NewMessage(svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageRuns, "these figures are for one run of {runs}", "runs", strconv.Itoa(d.session.Array.Total))
	if d.session.Array.Unlisted {
		runs = ivoa.NewMessage(svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageRuns, "these figures are for one run; how many there are is known only when the jobs before it have ended")
	}
	set.AddMessages(runs)
	return set, nil
}
