package offers

import (
	"cmp"
	"context"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/documents"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Answer decides on offers, and holds them. A NO for want of funds is given only on the
// strength of a record that has all that was decided before, where that can be had. Then,
// if not nil, is done in the same decision; its error isn't the answer's.
func (svc *Service) Answer(ctx context.Context, caller identity.Caller, q *Inquiry, then func(*engine.Tx, *store.OfferSet, []*store.Session)) (set *store.OfferSet, sessions []*store.Session, err error) {
	ctx, span := tracing.Start(ctx, "make offers")
	defer func() { span.Count(tracing.Offers, len(sessions)); span.End() }()
	defer func() { q.releaseBrokerOffers(sessions) }()
	q.askBatchSystems(ctx)
	for fresh := false; ; fresh = true {
		short, stale := false, false
		var pending error
		err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			if set, sessions, short = svc.propose(tx, caller, q); short && !set.Yes() && !fresh {
				stale = true // decide again once the record has caught up
				return nil   // not an error: propose may have withdrawn the user's oldest offers
			}
			if !set.Yes() {
				if pending = q.pendingElsewhere(); pending != nil {
					return nil
				}
			}
			tx.PutOfferSet(set)
			svc.Notify(tx, Traced(caller, q.Others.unwanted(set))...)
			if then != nil {
				then(tx, set, sessions)
			}
			return nil
		})
		if err = cmp.Or(err, pending); err != nil || !stale {
			return set, sessions, err
		}
		_ = svc.billing.CatchUp(ctx, q.recordTimeout())
		if err = q.readFunds(ctx); err != nil {
			return nil, nil, err
		}
	}
}

// recordTimeout is how long a refusal for lack of funds waits for the record. A peer's request gets half of the time
// that the peer waits: it would otherwise take this site for hung, and leave it out for other users too.
func (q *Inquiry) recordTimeout() time.Duration {
	switch {
	case q.For.IsZero():
		return site.RecordPatience
	case len(q.Sites) == 1 || q.keeper != identity.Tag{}:
		return max(q.svc.Placement.Deadline, onlySiteTimeout) / 2
	}
	return q.svc.Placement.Deadline / 2
}

// propose decides on offers, beside those of other nodes, and holds its own. The sessions of a NO are none; short says that some were left out since
// nobody could pay for them.
func (svc *Service) propose(tx *engine.Tx, caller identity.Caller, q *Inquiry) (set *store.OfferSet, sessions []*store.Session, short bool) {
	now := tx.Now()
	set = &store.OfferSet{
		ID: q.set, User: caller.User, Created: now, Request: q.encoded, For: q.Asked, Automatic: q.automatic(), Estimate: q.Estimate,
		Expires: now.Add(scheduling.SpanOf(svc.Offers.HoldTime)), Messages: slices.Clone(q.Remarks),
	}
	svc.billing.KeepTariff(tx)
	own := svc.prospects(tx, caller, q, set)
	q.brokerProspects(tx, set, &own)
	sessions = q.choose(tx, set, own)
	level := ivoa.LevelError
	if set.Yes() { // then it is only worth knowing
		level = ivoa.LevelInfo
	}
	for _, why := range own.reasons {
		why.Level = level
		set.Messages = append(set.Messages, why)
	}
	set.Messages = append(set.Messages, q.messagesOfOthers(set, level)...)
	set.Messages = append(set.Messages, q.messagesOfBrokers(set, own, sessions, level)...)
	q.putWantedFirst(set)
	q.Here = own.verdict
	if !set.Yes() {
		set.Verdict = q.verdictOn(set.Messages)
	}
	if len(sessions) == 0 {
		if len(set.Elsewhere) == 0 {
			set.Expires = 0
		}
		return set, nil, own.short
	}
	if !q.Estimate {
		set.Origin = q.origin
		svc.booking.OpenSet(tx, set)
	}
	return set, sessions, own.short
}

// automatic reports whether the request is one of many that a node makes and accepts for a user.
func (q *Inquiry) automatic() bool {
	return q.Purpose == ToPlace || q.Purpose != ToChoose && !q.Part.Of.IsZero()
}

// holdShare is how much of a pool all offers together may hold.
func (q *Inquiry) holdShare() float64 {
	if q.automatic() || q.Purpose != ToChoose && q.For.IsZero() {
		return 0
	}
	return q.svc.Offers.HoldShare
}

// candidates are the pools that could run a question's executable, and of each the executor
// that would.
func (svc *Service) candidates(tx *engine.Tx, caller identity.Caller, q *Inquiry) (candidates []scheduling.Candidate, pools []*booking.Pool, able []*booking.Executor) {
	now := tx.Now()
	taken := svc.taken(tx, q)
	all, terms := svc.booking.PoolsInOrder(tx), q.terms()
	candidates = make([]scheduling.Candidate, 0, len(all))
	for _, p := range all {
		e := p.Able(&q.Parsed, now)
		if e == nil || e.Registration.Simulated && taken || q.neverKept(tx, e) {
			continue
		}
		candidates = append(candidates, scheduling.Candidate{
			Timeline: p.Timeline, Terms: executorTerms{terms, e}, Shared: p.Shared(), MaxDuration: p.MaxDuration, Outlook: q.outlooks[e.ID],
		})
		pools, able = append(pools, p), append(able, e)
	}
	return candidates, pools, able
}

// taken reports whether an executor of any pool really runs what a question asks for. Then
// nobody simulates it.
func (svc *Service) taken(tx *engine.Tx, q *Inquiry) bool {
	now := tx.Now()
	for _, e := range svc.booking.Executors(tx) {
		if e.Alive(now) && !e.Registration.Simulated && e.RunsLike(&q.Parsed) {
			return true
		}
	}
	return false
}

// offer makes a session of a proposal.
func (q *Inquiry) offer(set *store.OfferSet, p scheduling.Proposal) *store.Session {
	s := &store.Session{
		ID: q.svc.Mint.New(set.Created), OfferSet: set.ID, Owners: q.Owners, Name: q.Name,
		Kind: q.Kind, Schemes: q.Schemes, Stages: q.LastStaged(), Staging: q.Staging, Actions: request.OwnActions(q.Request.Executable), Steps: request.Steps(q.Request.Executable),
		Groups: q.Groups, Modified: set.Created, Expires: set.Expires,
		Costs: q.svc.amounts(p.Quote.Costs), Metrics: q.svc.amounts(p.Quote.Metrics), Tariff: q.costs().Hash(),
		Plan: store.Plan{
			Resources: p.Resources,
			Machines:  q.Demand.Machines,
			Start:     p.Preparing.Start,
			End:       p.Slot.End,
			Latest:    p.Start.Latest.Add(-q.Demand.Preparing),
			Preparing: q.Demand.Preparing, Duration: q.Demand.Duration, Releasing: q.Demand.Releasing,
			Bytes: q.Bytes, Label: string(p.Label),
			Unreserved: p.Commitment != scheduling.Reservation, Queued: p.Commitment == scheduling.QueuePlace,
		},
		Interactive: q.interactive(),
		Carried: store.Carried{
			Created: set.Created, Asked: q.asker.Trace, Part: q.Part, RerunOf: q.Request.RerunOf, Options: q.Options, Terms: store.Terms{MaxCost: q.MaxCost},
		},
	}
	s.Summary = store.Summary(q.Request.Executable)
	s.Labels = request.Labels(q.Request.Executable)
	s.Expires = min(s.Expires, max(s.Plan.Latest, s.Plan.Start))
	window := q.window(p.Available.Start)
	s.Plan.Earliest, s.Plan.NotAfter = booking.StartBounds(window, q.Demand.Preparing)
	if q.Part.Name != "" && q.Times.Kind == "" && request.StartsAtInstant(q.Request) {
		s.Plan.NotAfter = 0 // the time is its array's, so a run that is delayed still follows
	}
	if q.Bringing > 0 {
		s.NotBefore = set.Created.Add(q.Bringing)
	}
	if q.Times.Kind != "" {
		s.Times = store.Times{Timing: q.Times, Window: window}
	}
	for range documents.Walk(&q.Request.Components) {
		s.Components = append(s.Components, q.svc.Mint.New(set.Created))
	}
	for _, w := range q.Storages {
		if w.Existing != nil {
			s.Components[w.Place] = w.Existing.ID
		}
	}
	s.Pinned, s.Results, s.Lent, s.OpenEnd = q.Executor, q.Results, q.Lent, q.openEnd()
	s.StoreAccess, s.Needs, s.Admission, s.Room = q.storeAccess, q.needs, q.Admitted, q.Room
	if q.Demand.Min != p.Resources || q.Demand.Max != p.Resources {
		s.Wanted = &store.SizeRange{Min: q.Demand.Min, Max: q.Demand.Max.Max(p.Resources)}
	}
	if q.RetryWithMore > 0 {
		s.RetryFor = &q.Admitted.Subject
	}
	s.SendsAlways = request.SendsAlways(q.Request.Executable)
	s.Storage = request.StoragesOf(&q.Parsed, s)
	pairs := pairsOf(p.Reason.Values, "site", string(q.svc.Name), "label", string(p.Label))
	s.Messages = []ivoa.Message{ivoa.NewMessage(set.Created.Time(), ivoa.LevelInfo, store.MessageOffer, "{site}: "+p.Reason.Template, pairs...)}
	if store.Repeats(s) {
		s.Messages = append(s.Messages, q.svc.booking.SeriesMessage(s))
	}
	s.Messages = slices.Concat(s.Messages, q.svc.NoTakeover(set.Created.Time()), q.MountWarnings())
	q.notifications.Apply(s)
	store.Fire(s, store.EventOffer, set.Created)
	return s
}

// openEnd is on whose behalf the node gives a session more time when its time is nearly up; nil:
// it doesn't. Clients that send tasks and workflows can't say how long these take, and a notebook
// lasts as long as it is used. Whoever limits the costs hasn't agreed to more.
func (q *Inquiry) openEnd() *store.Subject {
	_, notebook := q.Request.Executable.(*ivoa.JupyterNotebook)
	if q.Kind != ivoa.KindTask && q.Kind != ivoa.KindWorkflow && !notebook || q.namesDuration() || q.Times.Repeats() || len(q.MaxCost) > 0 {
		return nil
	}
	return &q.Admitted.Subject
}

func (q *Inquiry) namesDuration() bool {
	s := q.Request.Schedule
	return s != nil && s.Requested != nil && s.Requested.Duration != ""
}

// window is when the request lets work begin, about an instant.
func (q *Inquiry) window(at scheduling.Instant) scheduling.StartInterval {
	times := q.Times
	if times.Kind == "" {
		times = scheduling.Timing{Kind: scheduling.Flexible, Start: q.Demand.Start}
	}
	window, _ := times.Next(at, scheduling.Executed{})
	return window
}

func (svc *Service) amounts(list []scheduling.Amount) []store.Amount {
	var out []store.Amount
	for _, a := range list {
		out = append(out, store.Amount{Type: a.Type, Value: a.Value, Unit: billing.UnitOf(svc.Costs(), a.Type)})
	}
	return out
}
