package steps

import (
	"context"
	"errors"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/verdict"
)

// checkCores returns an error if a step that can do with fewer cores must not be deferred: nobody knows the size of a
// site that is away, and a deferred step can't be halved.
func (svc *Service) checkCores(ctx context.Context, caller identity.Caller, step []byte, how offers.Asking, refusal error) error {
	asked, err := decode(step)
	if err != nil {
		return err
	}
	compute, isSimple := asked.Compute.(*ivoa.SimpleComputeResource)
	hasSeveral := isSimple && compute.Cores != nil && compute.Cores.Min != nil && *compute.Cores.Min > 1
	if !how.FewerCores || !hasSeveral || svc.hasWorkingSite(ctx, caller, step, how) {
		return nil
	}
	compute.Cores = ivoa.Exactly(1)
	narrow, err := ivoa.Encode(ivoa.JSON, asked)
	if err != nil {
		return err
	}
	if svc.hasWorkingSite(ctx, caller, narrow, how) {
		return forGood(refusal)
	}
	return sendAgain(refusal)
}

// hasWorkingSite reports whether a site that is neither drained nor down would run a step, however late.
func (svc *Service) hasWorkingSite(ctx context.Context, caller identity.Caller, step []byte, how offers.Asking) bool {
	how, hasSite := svc.avoidDeadlock(step, how)
	asked, err := decode(step)
	if err != nil || !hasSite {
		return false
	}
	how.Estimate = true
	q, err := svc.offers.Inquire(ctx, caller, asked, nil, how)
	if err != nil {
		return false
	}
	svc.offers.AskOthers(ctx, caller, q)
	estimates, _, err := svc.offers.Answer(ctx, caller, q, nil)
	if err != nil {
		return false
	}
	refusals, _ := q.Refusals()
	return estimates.Yes() || slices.ContainsFunc(refusals, func(v verdict.Verdict) bool {
		return v.Passes() && v.Cause != verdict.Drain && v.Cause != verdict.SiteDown
	})
}

// avoidDeadlock keeps a step from this site if the engines here leave it no room.
func (svc *Service) avoidDeadlock(step []byte, how offers.Asking) (_ offers.Asking, hasSite bool) {
	if svc.fitsBeside(step) {
		return how, true
	}
	how.Sites = svc.otherSites(how.Sites)
	return how, len(how.Sites) > 0
}

// otherSites are the permitted sites but this one. Where none are named, all are permitted.
func (svc *Service) otherSites(permitted []identity.NodeName) (others []identity.NodeName) {
	if svc.Network == nil {
		return nil
	}
	for _, k := range svc.Network.Known() {
		if k.Node != svc.Name && (len(permitted) == 0 || slices.Contains(permitted, k.Node)) {
			others = append(others, k.Node)
		}
	}
	return others
}

// fitsBeside reports whether this node has room for a step beside all engines that run: otherwise they
// would wait for each other, whatever time they have.
func (svc *Service) fitsBeside(step []byte) (fits bool) {
	asked, err := decode(step)
	if err != nil {
		return false
	}
	parsed, err := request.Parse(asked, nil, svc.Now().Time(), svc.Offers)
	if err != nil {
		return false
	}
	svc.Engine.Decide(func(tx *engine.Tx) { fits = svc.sessions.FitsBesideEngines(tx, parsed.PerMachine().Min) })
	return fits
}

// forGood returns the NO to a step that must not wait: for the cores of engines that wait for it, or for a site that is
// away while fewer cores would do.
func forGood(refusal error) error {
	if no, is := errors.AsType[*problem.Problem](refusal); is {
		no.Verdict = verdict.Because(verdict.Unfit, no.Verdict.Reason)
	}
	return refusal
}
