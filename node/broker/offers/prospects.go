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
	"starling/node/verdict"
	"starling/scheduling"
)

// prospects are what this node could offer, not yet held.
type prospects struct {
	sessions []*store.Session
	pools    []*booking.Pool
	reasons  []ivoa.Message  // why nothing, or not more
	verdict  verdict.Verdict // if there is nothing; zero: the job may not run here anyway
	short    bool            // some are left out since nobody could pay for them
}

// refuse adds reasons for which one executor, or the whole site, offers nothing.
func (own *prospects) refuse(cause verdict.Cause, reasons ...ivoa.Message) {
	for _, m := range reasons {
		own.verdict = own.verdict.Or(verdict.Because(cause, m.Text))
		if !slices.ContainsFunc(own.reasons, func(said ivoa.Message) bool { return said.Text == m.Text }) { // executors may have the same
			own.reasons = append(own.reasons, m)
		}
	}
}

// prospects looks for offers of this node's.
func (svc *Service) prospects(tx *engine.Tx, caller identity.Caller, q *Inquiry, set *store.OfferSet) (own prospects) {
	now := set.Created
	switch {
	case len(q.Objections) > 0:
		return prospects{reasons: q.Objections, verdict: q.Here}
	case q.keeper != (identity.Tag{}) && q.keeper != svc.Name.Tag() && svc.AsksOthers(caller):
		return prospects{reasons: []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site} doesn't have the job's directory or kept storage", "site", string(svc.Name))}}
	case !q.mayOffer(svc.Name):
		return prospects{reasons: []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site} was not asked: the request is for {sites}", "site", string(svc.Name), "sites", q.wantedSites())}}
	}
	q.withdrawOldest(tx, set)
	own.refuse(verdict.Full, append(q.fullOfKept(tx), q.inUse(tx)...)...)
	if len(own.reasons) > 0 {
		return own
	}
	room := q.roomFor(tx)
	if room.verdict.IsPlaced() {
		return q.search(tx, caller, set, room)
	}
	own = prospects{reasons: room.objections, verdict: room.verdict}
	if room.verdict.Passes() && q.Purpose != ToChoose { // a job is to wait for a quota only if it could run after that
		room.offers = 1
		if beyond := q.search(tx, caller, set, room); len(beyond.sessions) == 0 && !beyond.verdict.Passes() {
			own.reasons, own.verdict = append(beyond.reasons, own.reasons...), beyond.verdict
		}
	}
	return own
}

// search looks at the executors and their timelines, within what the quotas leave.
func (q *Inquiry) search(tx *engine.Tx, caller identity.Caller, set *store.OfferSet, room room) (own prospects) {
	svc, now, demand := q.svc, set.Created, q.Demand
	demand.Max = room.Max
	own.refuse(verdict.Unfit, q.bringFirst(&demand, now)...)
	if len(own.reasons) > 0 {
		return own
	}
	q.lendTokens(tx, caller)
	closures := svc.booking.ClosureMessages(tx, demand.Total(), ivoa.LevelError)
	candidates, pools, able := svc.candidates(tx, caller, q)
	if len(candidates) == 0 {
		own.refuse(verdict.Unfit, q.unable(tx))
		if why := q.unlocated(); why != nil {
			own.verdict = verdict.Because(verdict.InputDown, why.Text)
		}
		if svc.booking.MayHaveStoppedExecutors(tx) {
			own.refuse(verdict.Drain, closures...)
		} else {
			own.reasons = append(own.reasons, closures...)
		}
		return own
	}
	at := search{Inquiry: q, tx: tx, caller: caller, set: set, candidates: candidates, pools: pools, able: able, offers: room.offers}
	at.array = booking.ArrayKey(q.Owners, q.Part)
	var found found
	svc.booking.WithoutSlotOf(tx, tx.Session(q.replaced()), func() { found = at.lookWithinRules(demand) })
	closed := false
	for _, r := range found.refusals {
		outlook := candidates[r.Candidate].Outlook
		isAway := outlook.Away || outlook.Refusal == "" && able[r.Candidate].HasMachineAway(q.PerMachine().Min)
		if _, drained := svc.booking.ClosureOf(tx, pools[r.Candidate]); drained && r.Code == scheduling.CodeNoWindow {
			closed = true // the closure is told below, with its reason
		} else if r.Code == scheduling.CodeTooLarge && isAway {
			own.refuse(verdict.Drain, ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported, booking.MachineAway, "site", string(svc.Name)), svc.refusal(r, now))
			own.verdict.Fits = true
		} else if r.Code != scheduling.CodeTooLarge || len(found.sessions) == 0 { // else another executor has it
			own.refuse(refusalCauses[r.Code], svc.refusal(r, now))
		}
	}
	if len(found.sessions) == 0 {
		own.refuse(verdict.Unfit, q.whyNeverKept(tx)...)
	}
	if closed {
		own.refuse(verdict.Drain, closures...)
	} else {
		own.reasons = append(own.reasons, closures...)
	}
	for _, lacks := range found.unpaid {
		own.verdict = own.verdict.Or(lacks.Verdict(now))
		own.refuse(verdict.Funds, lacks.Message(now, ivoa.LevelError))
	}
	for _, no := range found.forbidden {
		own.reasons, own.verdict = append(own.reasons, no.Message), own.verdict.Or(no.Verdict)
	}
	// A peer passes on only the first reason. That a small executor lacks the size says less than why the large one has none.
	if i := slices.IndexFunc(own.reasons, func(m ivoa.Message) bool { return m.Text == own.verdict.Reason }); i > 0 {
		own.reasons = slices.Concat(own.reasons[i:i+1], own.reasons[:i], own.reasons[i+1:])
	}
	own.sessions, own.pools, own.short = found.sessions, pools, len(found.unpaid) > 0
	return own
}

// lookWithinRules looks again where the rules deny what was found: for the length and the size that a cap allows, and from the next hour
// that they allow.
func (at search) lookWithinRules(demand scheduling.Demand) found {
	seen := at.lookAtHealthy(demand)
	capped := slices.IndexFunc(seen.forbidden, func(no *booking.Denial) bool { return no.MaxDuration > 0 })
	if capped >= 0 && len(seen.sessions) == 0 && !at.namesDuration() {
		demand.Duration = scheduling.SpanOf(seen.forbidden[capped].MaxDuration)
		at.Demand.Duration = demand.Duration
		seen = at.lookAtHealthy(demand)
	}
	if i := slices.IndexFunc(seen.forbidden, func(no *booking.Denial) bool { return no.Max != scheduling.Resources{} && demand.Min.Fits(no.Max) }); i >= 0 {
		demand.Max = seen.forbidden[i].Max
		if smaller := at.lookAtHealthy(demand); len(smaller.sessions) > 0 || len(seen.sessions) == 0 {
			smaller.forbidden = append(seen.forbidden, smaller.forbidden...)
			seen = smaller
		}
	}
	if start, allowed := at.allowedLater(seen, demand); allowed {
		demand.Start.Earliest = start
		later := at.lookAtHealthy(demand)
		later.forbidden, later.unpaid = append(seen.forbidden, later.forbidden...), append(seen.unpaid, later.unpaid...)
		seen = later
	}
	return seen
}

// maxAutomaticSets bounds the offer sets that a faulty peer can keep open in a user's name.
const maxAutomaticSets = 4 * fanout.CallsAtOnce

// withdrawOldest makes room for another of a user's open offer sets. Automatic ones push out only their own kind, and an estimate none.
func (q *Inquiry) withdrawOldest(tx *engine.Tx, next *store.OfferSet) {
	svc := q.svc
	limit := svc.Offers.HoldGroupsPerUser
	if next.Automatic {
		limit = maxAutomaticSets
	}
	open := svc.booking.OpenSetsOf(tx, next.User)
	if len(open) < limit || q.Estimate {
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
	sessions  []*store.Session
	refusals  []scheduling.Refusal
	unpaid    []*billing.Shortage
	forbidden []*booking.Denial
	denied    *scheduling.Proposal // the best that a rule about times forbids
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
	if at.Purpose == ToPlace { // or all sessions that move together would be offered the same slot
		limits.Own = nil
	}
	who := svc.booking.Applicant(at.tx, booking.AccountPath(at.Owners), at.caller.User)
	who.Priority, who.Interactive, who.Replaces = at.Priority, at.interactive(), store.EntryID(at.replaced())
	scheduler := svc.booking.Scheduler(at.tx)
	proposals, refusals := scheduler.Offer(who, at.candidates, demand, at.Constraints, limits)
	who.MustReserve = slices.ContainsFunc(proposals, func(p scheduling.Proposal) bool {
		// Only a queued job can preempt. The rules judge it again when it starts.
		preempts := at.Priority == scheduling.Urgent && p.Slot.Start <= now.Add(svc.SchedulingPolicy().Grace)
		return (p.Commitment != scheduling.Reservation && !preempts || demand.Starts != nil) && at.timeBound(p)
	})
	if who.MustReserve {
		proposals, refusals = scheduler.Offer(who, at.candidates, demand, at.Constraints, limits)
	}
	seen.refusals = refusals
	for _, p := range proposals {
		queue, no := at.permit(p)
		if no != nil {
			if seen.denied == nil && no.Verdict.Cause == verdict.Hours {
				seen.denied = &p
			}
			seen.forbidden = append(seen.forbidden, no)
			continue
		}
		s, e, pool := at.offer(at.set, p), at.able[p.Candidate], at.pools[p.Candidate]
		s.Queue, s.Data, s.TimeBound = queue, at.NeedsAt(e.Registration), who.MustReserve || at.timeBound(p)
		s.Custody = at.custodyOf(s)
		s.Plan.Pool, s.Plan.Simulated = pool.ID, e.Registration.Simulated
		if svc.Policy().JudgesTimes() && !s.Plan.Queued && !at.mayMoveEarlier(s, p.Quote) {
			s.Plan.Earliest = max(s.Plan.Earliest, s.Plan.Start)
		}
		s.Plan.Earliest = billing.EarliestAtPrice(svc.billing.TariffOf(s), svc.billing.Work(at.tx, s), s.Plan, now)
		s.Messages = append(s.Messages, at.remarks(s, e, pool)...)
		if lacks := at.afford(at.tx, s); lacks != nil {
			seen.unpaid = append(seen.unpaid, lacks)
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
		say(ivoa.LevelWarn, messageSick, "the most recent runs of this array failed immediately at {site}")
	}
	if s.Plan.Simulated {
		say(ivoa.LevelWarn, store.MessageSimulated, "{site} has no executor that runs {program}: this is only a simulation, and nothing really runs",
			"program", ivoa.ShortKind(at.Kind), "kind", at.Kind)
	}
	if e.Registration.OtherPaths && len(at.Request.Compute.Mounted().Volumes) > 0 {
		say(ivoa.LevelWarn, store.MessagePaths, "{site} can't mount volumes at the requested paths: programs must locate /input and /output through the variables STARLING_INPUT and STARLING_OUTPUT")
	}
	if pool.Shared() {
		say(ivoa.LevelWarn, store.MessageExpected, "{site} shares these machines with others: the start is an estimate, not a guarantee")
	} else if len(e.Registration.Machines) > 0 {
		say(ivoa.LevelInfo, store.MessageExpected, "the start at {site} is an estimate, since its batch system chooses the machine")
	}
	if start, sooner := svc.booking.Sooner(at.tx, s); sooner {
		say(ivoa.LevelInfo, store.MessageOffer, "{site}: if accepted now, it starts at {sooner}", "sooner", ivoa.FormatInstant(start.Add(s.Plan.Preparing).Time()))
	}
	if until, behind := pool.BehindOffers(at.tx, s); behind {
		say(ivoa.LevelWarn, ivoa.MessageOpenOffer, "another user's open offer holds the resources at {site} until {until}, or for longer if that offer is accepted",
			"until", ivoa.FormatInstant(until.Time()))
	}
	if yields := svc.booking.Yields(at.set); yields < s.Expires && at.Purpose == ToChoose && !at.Estimate && !s.Plan.Queued {
		say(ivoa.LevelInfo, ivoa.MessageOpenOffer, "{site} holds the slot until {until}; if the offer is accepted later, its start is an estimate",
			"until", ivoa.FormatInstant(yields.Time()))
	}
	list = slices.Concat(list, at.roomRemarks(s, e), at.inPlaceMessages(now), at.transferMessages(now), at.bringMessages(now), at.loginRemarks())
	list = append(list, svc.billing.PriceMessages(at.tx, s)...)
	return append(list, tokenMessages(at.Inquiry, s, now)...)
}

// allowedLater is the next full hour at which the site's policy lets work begin that it forbids now.
func (at search) allowedLater(seen found, demand scheduling.Demand) (start scheduling.Instant, allowed bool) {
	if len(seen.sessions) > 0 || seen.denied == nil {
		return 0, false
	}
	p := seen.denied
	offer := at.svc.booking.OfferAt(p.Start.Earliest, p.Available.Length().Duration(), p.Resources, p.Quote)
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
