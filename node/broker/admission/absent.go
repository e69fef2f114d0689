package admission

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// checkLookUps refuses a draft that would have to ask a peer about its predecessors or its files, and has no token for that.
func (svc *Service) checkLookUps(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, a *store.Array, tokens site.PeerTokens) error {
	if !tokens.Incomplete() {
		return nil
	}
	for _, id := range svc.lookedUp(ctx, caller, request, a) {
		if peer, _ := svc.PeerWith(id); tokens.Missing(peer) != nil {
			return problem.New(problem.CodeConflict, "job %s is at %s, which can't be asked about that job later, in your absence: %v", id, peer, tokens.Missing(peer))
		}
	}
	for _, d := range request.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is && a.Unlisted && listsLater(Wanted(request), simple) {
			if peer := identity.NodeName(simple.Location.Site()); tokens.Missing(peer) != nil {
				return problem.New(problem.CodeConflict, "the files at %s can't be listed in your absence: %v", peer, tokens.Missing(peer))
			}
		}
	}
	return nil
}

func listsLater(timing *ivoa.ArrayTiming, d *ivoa.SimpleDataResource) bool {
	isOf := func(in ivoa.ArrayInput) bool { return in.Data == d.Name() }
	return isOf(*timing.Each) || slices.ContainsFunc(timing.Sources, isOf)
}

// lookedUp returns the jobs of which the record doesn't say enough for a draft: arrays, and those whose files it reads.
func (svc *Service) lookedUp(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, a *store.Array) []identity.UUID {
	jobs := slices.Clone(a.AfterEach)
	refs, _ := referencesIn(request) // readAfter has checked them
	for _, ref := range refs {
		jobs = append(jobs, ref.id.Session)
	}
	for _, id := range a.After {
		if before, err := svc.sessions.Anywhere(ctx, caller, id.Session); err != nil || before.Array != nil || hasLayerOf(request, id.String()) {
			jobs = append(jobs, id.Session)
		}
	}
	return jobs
}

// askOthers asks the peers for the first run as they will be asked for the others.
func (svc *Service) askOthers(ctx context.Context, caller identity.Caller, q *offers.Inquiry, tokens site.PeerTokens) {
	needsRole := caller.Outsider || q.Priority == scheduling.Urgent && caller.Has(identity.RoleOperator)
	if needsRole && svc.Network != nil && svc.PeerKeeper == nil {
		q.Remarks = append(q.Remarks, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, ivoa.MessageDelegation,
			"{site} will submit this job later, in your absence, and in that case your role operator doesn't count at other sites: submit the job at the site that should run it", "site", string(svc.Name)))
	}
	svc.offers.AskOthers(ctx, svc.AsIfAbsent(caller, tokens), q)
}
