package offers

import (
	"slices"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/scheduling"
)

// prospects are what this node could offer, not yet held.
type prospects struct {
	sessions []*store.Session
	pools    []*booking.Pool
	reasons  []ivoa.Message // why nothing, or not more
	short    bool           // some are left out since nobody could pay for them
}

// prospects looks for offers of this node's.
func (svc *Service) prospects(tx *engine.Tx, caller identity.Caller, q *Inquiry, set *store.OfferSet) (own prospects) {
	now := set.Created
	if len(q.Objections) > 0 {
		own.reasons = q.Objections
		return own
	}
	if q.keeper != (identity.Tag{}) && q.keeper != svc.Name.Tag() && svc.AsksOthers(caller) {
		own.reasons = []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site} doesn't have the job's directory or kept storage", "site", string(svc.Name))}
		return own
	}
	if !q.mayOffer(svc.Name) {
		own.reasons = []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site} was not asked: the request is for {sites}", "site", string(svc.Name), "sites", q.wantedSites())}
		return own
	}
	svc.withdrawOldest(tx, set)
	if own.reasons = append(q.fullOfKept(tx), q.inUse(tx)...); len(own.reasons) > 0 {
		return own
	}
	room := q.roomFor(tx)
	if own.reasons = room.objections; len(own.reasons) > 0 {
		return own
	}
	demand := q.Demand
	demand.Max = room.Max
	if own.reasons = q.bringFirst(&demand, now); len(own.reasons) > 0 {
		return own
	}
	q.lendTokens(tx, caller)
	candidates, pools, able := svc.candidates(tx, caller, q)
	if len(candidates) == 0 {
		own.reasons = append([]ivoa.Message{q.unable(tx)}, svc.booking.ClosureMessages(tx, demand.Total(), ivoa.LevelError)...)
		return own
	}
	at := search{Inquiry: q, tx: tx, caller: caller, set: set, candidates: candidates, pools: pools, able: able, offers: room.offers}
	at.array = booking.ArrayKey(q.Owners, q.Part)
	found := at.lookAtHealthy(demand)
	if start, allowed := at.allowedLater(found, demand); allowed {
		demand.Start.Earliest = start
		later := at.lookAtHealthy(demand)
		later.forbidden, later.unpaid = append(found.forbidden, later.forbidden...), append(found.unpaid, later.unpaid...)
		found = later
	}
	for _, r := range found.refusals {
		if _, closed := svc.booking.ClosureOf(tx, pools[r.Candidate]); closed && r.Code == scheduling.CodeNoWindow {
			continue // the closure is told below, with its reason
		}
		if r.Code == scheduling.CodeTooLarge && len(found.sessions) > 0 {
			continue // another executor has it
		}
		own.reasons = append(own.reasons, svc.refusal(r, now))
	}
	if len(found.sessions) == 0 {
		own.reasons = append(own.reasons, q.whyNeverKept(tx)...)
	}
	own.reasons = append(own.reasons, svc.booking.ClosureMessages(tx, demand.Total(), ivoa.LevelError)...)
	own.reasons = append(append(own.reasons, found.unpaid...), found.forbidden...)
	own.sessions, own.pools, own.short = found.sessions, pools, len(found.unpaid) > 0
	return own
}

// maxAutomaticSets bounds the offer sets that a faulty peer can keep open in a user's name.
const maxAutomaticSets = 4 * fanout.CallsAtOnce

// withdrawOldest makes room for another of a user's open offer sets. Automatic ones push out only their own kind.
func (svc *Service) withdrawOldest(tx *engine.Tx, next *store.OfferSet) {
	limit := svc.Offers.HoldGroupsPerUser
	if next.Automatic {
		limit = maxAutomaticSets
	}
	open := svc.booking.OpenSetsOf(tx, next.User)
	if len(open) < limit {
		return
	}
	open = slices.DeleteFunc(slices.Clone(open), func(set *store.OfferSet) bool { return set.Automatic != next.Automatic })
	for _, set := range open[:max(0, len(open)-limit+1)] {
		svc.booking.WithdrawSet(tx, set)
	}
}

// search is where offers for a question are looked for: in pools, each with the executor that
// would run it.
type search struct {
	*Inquiry
	tx         *engine.Tx
	caller     identity.Caller
	set        *store.OfferSet
	candidates []scheduling.Candidate
	pools      []*booking.Pool
	able       []*booking.Executor
	offers     int // at most
	array      scheduling.ArrayKey
}

// found is what a search has found, and what it has left out.
type found struct {
	sessions          []*store.Session
	refusals          []scheduling.Refusal
	unpaid, forbidden []ivoa.Message
	denied            *scheduling.Proposal // the best that a rule about times forbids
}

// look looks for offers.
func (at search) look(demand scheduling.Demand) (seen found) {
	svc, now := at.svc, at.set.Created
	limits := scheduling.Limits{
		Now:       now,
		HeldUntil: at.set.Expires,
		Horizon:   scheduling.SpanOf(svc.Offers.Horizon),
		HoldShare: at.holdShare(),
		MaxOffers: at.offers,
		Own:       sync.OnceValue(func() []scheduling.EntryID { return svc.booking.OwnGroups(at.tx, at.caller.User) }),
	}
	if at.moving { // or all sessions that move together would be offered the same slot
		limits.Own = nil
	}
	who := svc.booking.Applicant(at.tx, booking.AccountPath(at.Owners), at.caller.User)
	who.Priority, who.Interactive = at.Priority, at.interactive()
	scheduler := svc.booking.Scheduler(at.tx)
	proposals, refusals := scheduler.Offer(who, at.candidates, demand, at.Constraints, limits)
	who.MustReserve = slices.ContainsFunc(proposals, func(p scheduling.Proposal) bool {
		return (p.Commitment != scheduling.Reservation || demand.Starts != nil) && at.timeBound(p)
	})
	if who.MustReserve {
		proposals, refusals = scheduler.Offer(who, at.candidates, demand, at.Constraints, limits)
	}
	seen.refusals = refusals
	for _, p := range proposals {
		queue, no := at.verdict(at.caller, p)
		if no != nil {
			if seen.denied == nil && svc.Policy().JudgesTimes(no.Rule) {
				seen.denied = &p
			}
			seen.forbidden = append(seen.forbidden, policyMessage(svc.Name, *no.Message, now, ivoa.LevelError))
			continue
		}
		s, e, pool := at.offer(at.set, p), at.able[p.Candidate], at.pools[p.Candidate]
		s.Queue, s.Data, s.TimeBound = queue, at.NeedsAt(e.Registration), who.MustReserve || at.timeBound(p)
		s.Custody = at.custodyOf(s)
		s.Plan.Pool, s.Plan.Simulated = pool.ID, e.Registration.Simulated
		s.Plan.Earliest = billing.EarliestAtPrice(svc.Costs(), svc.billing.Work(at.tx, s), s.Plan, now)
		s.Messages = append(s.Messages, at.remarks(s, e, pool)...)
		if lacks := at.afford(at.tx, s); lacks != nil {
			seen.unpaid = append(seen.unpaid, lacks.Message(now, ivoa.LevelError))
			continue
		}
		seen.sessions = append(seen.sessions, s)
	}
	return seen
}

// remarks are what there is to know of an offer beside its size, time and price.
func (at search) remarks(s *store.Session, e *booking.Executor, pool *booking.Pool) (list []ivoa.Message) {
	svc, now := at.svc, at.set.Created
	say := func(level ivoa.Level, kind, template string, pairs ...string) {
		list = append(list, ivoa.NewMessage(now.Time(), level, kind, template, append(pairs, "site", string(svc.Name))...))
	}
	if e.Sick(now) {
		kind := messageTrial
		if e.Shunned(at.NoRestart, now) {
			kind = messageSick
		}
		say(ivoa.LevelWarn, kind, "the executor at {site} is sick ({cause}): the job may start late, or elsewhere", "cause", e.Fault.Cause)
		say(ivoa.LevelInfo, store.MessageExpected, "the start at {site} is an estimate")
	}
	if at.avoids(e) {
		say(ivoa.LevelWarn, messageSick, "the last runs of this array have failed at once at {site}")
	}
	if s.Plan.Simulated {
		say(ivoa.LevelWarn, store.MessageSimulated, "{site} has no executor that runs {program}: this is only a simulation, and nothing really runs",
			"program", ivoa.ShortKind(at.Kind), "kind", at.Kind)
	}
	if e.Registration.OtherPaths && len(at.Request.Compute.Mounted().Volumes) > 0 {
		say(ivoa.LevelWarn, store.MessagePaths, "{site} can't show volumes at their paths: programs find /input and /output by the variables STARLING_INPUT and STARLING_OUTPUT")
	}
	if pool.Shared() {
		say(ivoa.LevelWarn, store.MessageExpected, "{site} shares these machines with others: the start is expected, not promised")
	}
	if start, sooner := svc.booking.Sooner(at.tx, s); sooner {
		say(ivoa.LevelInfo, store.MessageOffer, "{site}: if accepted now, it starts at {sooner}", "sooner", ivoa.FormatInstant(start.Add(s.Plan.Preparing).Time()))
	}
	list = slices.Concat(list, at.roomRemarks(s, e), at.inPlaceMessages(now), at.transferMessages(now), at.bringMessages(now))
	list = append(list, svc.billing.PriceMessages(at.tx, s)...)
	return append(list, tokenMessages(at.Inquiry, s, now)...)
}

// allowedLater is the next full hour at which the site's policy lets work begin that it forbids now.
func (at search) allowedLater(seen found, demand scheduling.Demand) (start scheduling.Instant, allowed bool) {
	if len(seen.sessions) > 0 || seen.denied == nil {
		return 0, false
	}
	p := seen.denied
	offer := policy.Offer{
		Start: p.Start.Earliest.Time(), End: p.Start.Earliest.Add(p.Available.Length()).Time(), Size: p.Resources, Price: PricesOf(at.svc.Costs(), p.Quote),
	}
	later, allowed := PutOff(at.decision, offer, demand, at.svc.Offers.Horizon)
	return scheduling.InstantOf(later), allowed
}

// PutOff is when an offer that is forbidden could begin instead, within what was asked for and the
// site's horizon.
func PutOff(d *policy.Decision, o policy.Offer, demand scheduling.Demand, horizon time.Duration) (start time.Time, allowed bool) {
	if demand.Starts != nil {
		return time.Time{}, false
	}
	latest := scheduling.InstantOf(o.Start.Add(horizon))
	if demand.Start.Latest != 0 {
		latest = min(latest, demand.Start.Latest)
	}
	return d.NextAllowed(o, latest.Time())
}
