package mobility

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"starling/accounting"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
	"starling/scheduling"
)

// moveRequest is a session's request, ready to be asked again.
type moveRequest struct {
	caller identity.Caller
	body   *ivoa.ExecutionRequest
	how    offers.Asking
	// unknown is why this site doesn't take the user; nil if it does.
	unknown error
}

// requestOf rebuilds the request of a session that can move.
func (svc *Service) requestOf(k *site.Kept) (r moveRequest, err error) {
	s := k.Described
	if r.body, err = site.DecodeRequest(&store.OfferSet{ID: s.ID, Request: k.Origin.Request}); err != nil {
		return r, err
	}
	r.how.Options, r.how.Grants, r.how.Currency = s.Options, k.Origin.Grants, s.Terms.Currency()
	r.how.Admitted = s.Admission // only a job that is here has one
	r.caller = k.Origin.Subject.Caller()
	r.caller.Subject.Email = k.Origin.Email
	if own, err := svc.ownCaller(r.caller); err != nil {
		r.unknown = err
	} else {
		r.caller = own
	}
	r.caller.Trace = s.Accepted
	return r, nil
}

// ownCaller judges a user by this site's configuration, as if another node asked on her behalf.
func (svc *Service) ownCaller(asked identity.Caller) (identity.Caller, error) {
	if svc.Delegated == nil {
		return asked, fmt.Errorf("%s doesn't accept users who were authenticated by another node", svc.Name)
	}
	caller, err := svc.Delegated(asked.Subject)
	switch {
	case err != nil:
		return asked, fmt.Errorf("%s doesn't take %s: %w", svc.Name, asked.User, err)
	case caller.User != asked.User:
		return asked, fmt.Errorf("%s knows %s by another name", svc.Name, asked.User)
	case asked.Proposal != "" && asked.Proposal != caller.Proposal && !slices.Contains(caller.Proposals, asked.Proposal) && !caller.Has(identity.RoleOperator):
		return asked, fmt.Errorf("%s doesn't let %s charge proposal %s", svc.Name, asked.User, asked.Proposal)
	}
	caller.Charge(asked.Proposal)
	return caller, nil
}

// bestBid asks the living sites that a session may run at, except some.
func (svc *Service) bestBid(ctx context.Context, k *site.Kept, except []identity.NodeName, refuse func(offers.Bid) string) (best *offers.Bid, v verdict.Verdict, err error) {
	r, err := svc.requestOf(k)
	if err != nil {
		return nil, v, err
	}
	job := *k.Described
	if !svc.Enabled(feature.MovingCostLimits) { // an older node would take the job, and then refuse it by the limit in its request
		job.Terms.Extra = nil
	}
	if err := svc.admission.Runnable(ctx, r.caller, &job, r.body); err != nil {
		return nil, problem.VerdictOf(problem.OfInputs(err)), nil
	}
	named := r.how.Sites
	excluded := func(node identity.NodeName) bool {
		return slices.Contains(except, node) || len(named) > 0 && !slices.Contains(named, node) || node == svc.Name && r.unknown != nil
	}
	r.how.Sites = slices.DeleteFunc(svc.Living(), excluded)
	someDown := slices.ContainsFunc(svc.Sites(), func(s site.Site) bool {
		return s.IsRecorded && !excluded(s.Node) && !slices.Contains(r.how.Sites, s.Node)
	})
	defer func() {
		if someDown && v.Cause == verdict.Unfit {
			v.Cause = verdict.SiteDown
		}
	}()
	if len(r.how.Sites) == 0 {
		return nil, verdict.Because(verdict.Unfit, "no other site that may run it can be reached"), nil
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		r.how.ArrayWorks = svc.booking.Scheduler(tx).HasLastingRun(booking.ArrayKey(k.Owners, k.Described.Part), tx.Now())
	})
	best, v, err = svc.offers.BestBid(ctx, r.caller, r.body, r.how, func(bid offers.Bid) string {
		if why := booking.TooDear(k.Described, bid.Node, bid.Costs); why != "" {
			return why
		}
		return refuse(bid)
	})
	if problem.Is(err, problem.CodeInvalid) || problem.Is(err, problem.CodeForbidden) {
		return nil, problem.VerdictOf(err), nil
	}
	return best, v, err
}

func (svc *Service) move(k *site.Kept, to identity.NodeName, set identity.UUID, reason string) accounting.MoveSession {
	move := accounting.MoveSession{Session: k.Session, Epoch: k.Epoch, To: accounting.NodeName(to), Reason: line(reason), Time: accounting.Instant(svc.Now())}
	if !set.IsZero() {
		move.OfferSet = set.String()
	}
	return move
}

func line(reason string) string { return text.Line(reason, accounting.MaxNoteBytes) }

// retries spaces out the attempts to place sessions that have no node.
type retries map[identity.UUID]retry

type retry struct {
	epoch, tries int
	at, noted    scheduling.Instant
}

const (
	firstRetry = 2 * scheduling.Second
	lastRetry  = verdict.MaxPause
	// renoteAfter is how often a changed reason is recorded: reasons name times, which change with every try.
	renoteAfter = 10 * scheduling.Minute
)

// due reports whether it is time for another try, and counts it.
func (r retries) due(id identity.UUID, epoch int, now scheduling.Instant) bool {
	last := r[id]
	if last.epoch != epoch {
		last = retry{epoch: epoch}
	}
	if now < last.at {
		return false
	}
	last.at = now.Add(backoff.Delay(firstRetry, lastRetry, last.tries))
	last.tries++
	r[id] = last
	return true
}

// maxMoving returns for how many sessions one task asks other sites at a time.
func (svc *Service) maxMoving() int {
	if !svc.Enabled(feature.AutomaticOffers) { // more might push out their users' open offers at an older site
		return 1
	}
	return fanout.CallsAtOnce / 2
}

// orphan is a session that no living node has.
type orphan struct {
	*site.Kept
	from   identity.NodeName
	reason string
	// siteRemoved says that its site was taken out of the federation.
	siteRemoved bool
}

// place finds sites for orphans, all at once, and records their moves in order. Where there is no site, it records why.
func (svc *Service) place(ctx context.Context, tried retries, orphans ...orphan) error {
	bids, whyNot, failures := make([]*offers.Bid, len(orphans)), make([]verdict.Verdict, len(orphans)), make([]error, len(orphans))
	var asking worker.Group
	for i, o := range orphans {
		if svc.IsStruckOut(engine.SuspectOf(o.Described)) {
			whyNot[i] = verdict.Because(verdict.Invalid, store.WhyFailedByBug(svc.Name))
			continue
		}
		asking.Go(func() {
			failures[i] = svc.EvenIfQuarantined(ctx, o.Described.ID, func(ctx context.Context) (err error) {
				bids[i], whyNot[i], err = svc.bidFor(ctx, o)
				return err
			})
		})
	}
	asking.Wait()
	for i, o := range orphans {
		isHomeless := o.To != "" || o.siteRemoved // no site has it, and could return with it
		switch bid := bids[i]; {
		case failures[i] != nil:
			failures[i] = unlessPanicked(failures[i])
		case bid == nil && whyNot[i].Outcome == verdict.Never && isHomeless:
			failures[i] = svc.record(ctx, svc.failure(o.Kept, whyNot[i].Reason))
		case bid == nil:
			svc.NotNow(site.Mobility, o.Described.ID, noOffer(whyNot[i]))
			isStuck := (isHomeless || o.Stuck != 0) && whyNot[i].MayLastForEver(svc.Now()) // another node may know of a removal
			failures[i] = svc.note(ctx, o.Kept, whyNot[i].Reason, isStuck, tried)
		default:
			svc.Log.Info("a session is taken over", "session", string(o.Session), "from", o.from, "to", bid.Node)
			failures[i] = svc.record(ctx, svc.move(o.Kept, bid.Node, bid.Set, o.reason))
		}
	}
	return cmp.Or(failures...)
}

func (svc *Service) bidFor(ctx context.Context, o orphan) (bid *offers.Bid, whyNot verdict.Verdict, err error) {
	switch {
	case o.Origin == nil:
		return nil, verdict.Because(verdict.Unfit, o.Described.Custody.Fixed), nil
	case store.DeferredOf(o.Described) != nil && svc.Delegated != nil && o.from != svc.Name: // it needs no machine
		return &offers.Bid{Node: svc.Name}, whyNot, nil
	}
	return svc.bestBid(ctx, o.Kept, []identity.NodeName{o.from}, func(offers.Bid) string { return "" })
}

func (svc *Service) failure(k *site.Kept, why string) accounting.CloseSession {
	return accounting.CloseSession{Session: k.Session, Phase: string(ivoa.SessionFailed), Reason: line(why), Time: accounting.Instant(svc.Now())}
}

func (svc *Service) note(ctx context.Context, k *site.Kept, why string, isStuck bool, tried retries) error {
	last, now := tried[k.Described.ID], svc.Now()
	note := accounting.NoteSession{Session: k.Session, Epoch: k.Epoch, Note: line(why)}
	if isStuck && svc.Enabled(feature.StuckJobs) {
		note.Stuck = cmp.Or(k.Stuck, accounting.Instant(now))
	}
	if note.Stuck == k.Stuck && (note.Note == k.Note || k.Note != "" && now.Sub(last.noted) < renoteAfter) {
		return nil
	}
	last.noted = now
	tried[k.Described.ID] = last
	return svc.record(ctx, note)
}
