package mobility

import (
	"context"
	"fmt"
	"strings"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling/placement"
)

// PlaceDeferred implements dependencies.Placer. The job moves while it is still deferred, and its new node places it.
func (svc *Service) PlaceDeferred(ctx context.Context, s *store.Session, here func() error) error {
	asks := s.Custody.Kept && s.Deferred.Bid.IsZero() && svc.Network != nil
	current := asks && svc.catchUp(ctx)
	// One at a time for each user: jobs that become due together would all be offered the same idle cores.
	defer svc.placing.Claim(string(s.Owners.User.ID), "place")()
	if !asks {
		return here()
	}
	k, err := svc.Kept(ctx, s.ID)
	switch {
	case err != nil:
		return err
	case k != nil && (k.Epoch > s.Custody.Epoch || k.Closed != ""): // the inbox ends this copy
		return nil
	case s.Custody.Fixed != "" || current && (k == nil || k.Origin == nil):
		return here()
	case prefersItsSite(s) && here() == nil:
		return nil
	case !current || svc.Record.Status().Leader == "":
		return orElsewhere(here(), verdict.Because(verdict.SiteDown, "it can't move to another site until a majority of the sites can be reached"))
	}
	k.Described.Admission = store.AdmissionOf(s)
	if store.HasOutgrown(s) {
		k.Described.Placement = placement.Cheapest
	}
	bid, v, err := svc.firstBid(ctx, k)
	switch {
	case err != nil || bid != nil && bid.Node == svc.Name:
		return here() // which meets the same error
	case bid == nil:
		return orElsewhere(here(), v)
	}
	when := "the jobs before it had ended"
	switch {
	case len(s.Predecessors) > 0:
	case !s.Part.During.IsZero():
		when = "a site could take it"
	case s.Terms.News != "":
		when = "it was changed"
	default:
		when = "it was released"
	}
	_, err = svc.letGo(ctx, k, bid, fmt.Sprintf("%s made the best offer when %s", bid.Node, when), store.Placeable)
	return err
}

// orElsewhere combines this site's error for a job with the verdict of the others. It is nil if this site has taken the job.
func orElsewhere(err error, elsewhere verdict.Verdict) error {
	here := problem.VerdictOf(err)
	switch {
	case here.IsPlaced() || here.Outcome == verdict.Never || here.Cause == verdict.Pending:
		return err
	case elsewhere.Outcome == verdict.Never:
		return elsewhere
	}
	v := here.Or(elsewhere)
	v.Reason = elsewhere.Reason
	if !strings.Contains(v.Reason, here.Reason) {
		v.Reason += "; " + here.Reason
	}
	return v
}

// prefersItsSite reports whether a job stays if it can: it is at the front of this queue, its user has chosen this site's
// offer, or its agreed price or the logs of an earlier attempt are here.
func prefersItsSite(s *store.Session) bool {
	return !store.HasOutgrown(s) && (s.Front || !s.Custody.Auto || store.KeptTariff(s) != "" || !s.Attempt.Ref.IsZero())
}

// catchUp reports whether this node's commands reach the log, and its record is up to date.
func (svc *Service) catchUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return svc.Record.Status().Leader != "" && svc.Barrier(ctx) == nil && svc.Strong(ctx) == nil
}

// firstBid asks all sites for a job that has none yet. One that can't send its notifications is the last resort.
func (svc *Service) firstBid(ctx context.Context, k *site.Kept) (best *offers.Bid, v verdict.Verdict, err error) {
	skipped := false
	best, v, err = svc.bestBid(ctx, k, nil, func(bid offers.Bid) string {
		if bid.Silent && !store.IsSilent(k.Described.Notify) {
			skipped = true
			return "its notifications would be lost"
		}
		return ""
	})
	if best == nil && skipped {
		return svc.bestBid(ctx, k, nil, func(offers.Bid) string { return "" })
	}
	return best, v, err
}

// adoptDeferred takes a job that hasn't been placed. Its owner has the rights that this site gives her.
func (in *inbox) adoptDeferred(ctx context.Context, k *site.Kept, owner identity.Caller, news string) error {
	s := k.Described
	s.Admission = store.Admit(owner)
	s.Deferred.For, s.Deferred.ByOperator = store.SubjectOf(owner), owner.Has(identity.RoleOperator)
	s.Deferred.Bid, _ = identity.ParseUUID(k.OfferSet) // zero if there is none
	s.Times.Hold = in.Mint.New(in.Now())               // a node that is only cut off may use the first
	if err := in.Record.View(ctx, func(view accounting.View) (err error) {
		s.Attempt.Number, err = attemptsOf(view, k)
		s.Fence = uint64(s.Attempt.Number)
		return err
	}); err != nil {
		return err
	}
	if err := in.planNotifications(k); err != nil {
		return err
	}
	return in.admission.Adopt(ctx, s, k.Origin.Request, news)
}
