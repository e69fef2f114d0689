package admission

import (
	"context"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	asked "starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
)

// A job that waits for others is deferred: it books nothing until they have ended, and is then placed under its own id.

// mayDefer reports whether a draft is a single job, and all nodes know deferred ones.
func (svc *Service) mayDefer(a *store.Array) bool {
	return a.Indices == "" && !a.Unlisted && svc.Enabled(feature.DeferredJobs)
}

// canReach reports whether a deferred job could get to a site that has made an offer for it, or will. No job moves to a
// broker of another make, and some never move. These stay an array of one, whose run is a new session at that site.
func canReach(s *store.Session, q *offers.Inquiry, own []*store.Session, tried *store.OfferSet) bool {
	canMove := s.Custody.Kept && s.Custody.Fixed == ""
	if !tried.Yes() {
		return q.Here.Passes() || canMove
	}
	return slices.ContainsFunc(own, func(offer *store.Session) bool { return offer.Remote == nil }) || len(tried.Elsewhere) > 0 && canMove
}

// deferJob turns the draft of a single job into a deferred one.
func (svc *Service) deferJob(tx *engine.Tx, s *store.Session, q *offers.Inquiry, tried *store.OfferSet, costs []store.Amount) {
	if s.Held && isAlone(s) { // it keeps its price here, as a job that is held later does
		s.Tariff = svc.Costs().Hash()
	}
	s.Deferred, s.Array = &s.Array.Deferred, nil
	for _, id := range s.Deferred.After {
		s.Predecessors = append(s.Predecessors, store.Predecessor{ID: id})
	}
	s.Summary, s.Labels = store.Summary(q.Request.Executable), asked.Labels(q.Request.Executable)
	s.Costs, s.Plan.Machines, s.Custody.Auto = costs, q.Demand.Machines, true
	template, pairs := store.NotPlacedYet(s, tx.Now()).Template, []string(nil)
	if len(s.Sites) > 0 { // clients check by this that the node has heeded them
		best := svc.Name
		if len(tried.Elsewhere) > 0 && tried.Elsewhere[0].Place == 0 {
			best = tried.Elsewhere[0].Node
		} else if !slices.Contains(s.Sites, best) {
			best = s.Sites[0]
		}
		template, pairs = template+", probably at {site}", []string{"site", string(best)}
	}
	s.Messages = slices.Insert(s.Messages, 0, ivoa.NewMessage(tx.Now().Time(), ivoa.LevelInfo, store.MessageDeferred, template, pairs...))
}

// Runnable turns the request that a job was submitted with into one that sites make offers for: with the changes since,
// and with the results of its predecessors, which have ended.
func (svc *Service) Runnable(ctx context.Context, owner identity.Caller, s *store.Session, request *ivoa.ExecutionRequest) error {
	svc.applyTerms(s, request)
	if len(s.Predecessors) == 0 || Wanted(request) == nil {
		return nil
	}
	var judged []identity.JobID
	for _, p := range s.Predecessors {
		if p.Phase != ivoa.SessionCompleted {
			judged = append(judged, p.ID)
		}
	}
	request.Schedule.Timing, request.Membership = nil, ivoa.Membership{}
	return svc.resolveFor(ctx, owner, s.ID, request, judged)
}

// Quote returns what a job, or one run of an array, would cost today after a change. The job's own booking and holds don't
// count against it. The error is a conflict if no site would take it. A job without a booking loses nothing by waiting,
// so it may be changed meanwhile; its costs are then unknown.
func (svc *Service) Quote(ctx context.Context, was, s *store.Session) ([]store.Amount, error) {
	costs, v, err := svc.quote(ctx, was, s, true)
	if s.Array != nil && problem.VerdictOf(problem.OfInputs(err)).And(v).Outcome == verdict.Never { // that may concern only one run
		costs, v, err = svc.quote(ctx, was, s, false)
	}
	if err == nil && !v.IsPlaced() && !(was.In(store.Unplaced) && v.MayAwaitSite()) {
		err = problem.New(problem.CodeConflict, "no site would run the job after this change: %s", v.Reason)
	}
	return costs, err
}

func (svc *Service) quote(ctx context.Context, was, s *store.Session, withOwnData bool) (costs []store.Amount, v verdict.Verdict, err error) {
	owner, err := svc.ownerOf(ctx, s)
	if err != nil {
		return nil, v, err
	}
	request, err := svc.sample(ctx, owner, s, withOwnData)
	if err != nil {
		return nil, v, err
	}
	request.Notify = nil
	how := offers.Again(s, offers.ToPlace)
	how.Estimate = true
	if was.In(store.Waiting) {
		how.Replaces = slices.Concat([]identity.UUID{was.ID, store.ExecutionOf(was)}, was.Added)
	}
	if s.Array == nil && (!s.Custody.Kept || s.Custody.Fixed != "") {
		how.Sites = []identity.NodeName{svc.Name}
	}
	offered := false
	_, v, err = svc.offers.BestBid(ctx, owner, request, how, func(bid offers.Bid) string {
		if !offered {
			offered, costs = true, bid.Costs
		}
		return "only the price is wanted"
	})
	if offered {
		v = verdict.Verdict{}
	}
	return costs, v, err
}

// PlaceHere books a deferred job at this site.
func (svc *Service) PlaceHere(ctx context.Context, s *store.Session) error {
	request, err := svc.submitted(s)
	if err != nil {
		return err
	}
	submitted, err := ivoa.Encode(ivoa.JSON, request)
	if err != nil {
		return err
	}
	owner, err := svc.ownerOf(ctx, s)
	if err != nil {
		return err
	}
	if err := svc.Runnable(ctx, owner, s, request); err != nil {
		return problem.OfInputs(err)
	}
	request.Notify = nil // the job has its targets already
	return svc.sessions.Place(ctx, owner, s, request, submitted)
}
