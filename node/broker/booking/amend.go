package booking

import (
	"fmt"
	"slices"
	"sort"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Defer takes a job back to before it was placed, with new terms. It gives up its slot and its holds, so that every site
// judges and prices it anew.
func (svc *Service) Defer(tx *engine.Tx, s *store.Session, admitted *store.Admission, a store.Amendment) *store.Session {
	deferred := tx.Change(s, func(s *store.Session) {
		store.Defer(s, admitted, svc.Mint.New(tx.Now()), tx.Now())
		store.Amend(s, a, tx.Now())
		if !s.Attempt.Ref.IsZero() { // clients look for that attempt's files at the first site that a message names
			s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(tx.Now().Time(), ivoa.LevelInfo, store.MessageAttempt,
				"attempt {attempt} was at {site}", "attempt", strconv.Itoa(s.Attempt.Number), "site", string(svc.Name)))
		}
	})
	svc.Release(tx, s)
	tx.Record(svc.billing.VoidHold(s, tx.Now())...)
	return deferred
}

// DeferForMore is Defer for the node's own amendment, to which no user has agreed. So the job keeps its tariff, which gives
// the most that it may cost at another site.
func (svc *Service) DeferForMore(tx *engine.Tx, s *store.Session, admitted *store.Admission, a store.Amendment) {
	rates := svc.billing.Work(tx, s).Pool
	tx.Change(svc.Defer(tx, s, admitted, a), func(deferred *store.Session) {
		deferred.Rates = &rates
		svc.Reprice(tx, s, deferred)
	})
}

// Reprice gives the caller's own copy of a job that awaits more the price of its amended terms.
func (svc *Service) Reprice(tx *engine.Tx, was, s *store.Session) {
	if store.KeptTariff(s) != "" {
		s.Costs = svc.billing.CostsAt(tx, s, tx.Now())
	} else { // it was taken over, so only an extension has amended it
		s.Costs = slices.Clone(was.Costs)
		for i := range s.Costs {
			s.Costs[i].Value *= float64(s.Plan.Duration) / float64(max(1, was.Plan.Duration))
		}
	}
	store.AgreePrice(s)
}

// TooDear says why a job doesn't take a site's offer; "": it may.
func TooDear(s *store.Session, site identity.NodeName, costs []store.Amount) string {
	if store.Affordable(s, costs) {
		return ""
	}
	price, agreed := store.Price(costs), s.Terms.Price
	why := fmt.Sprintf("%s costs %s %s, but the accepted price is %s %s", site, PriceOf(price.Value), price.Unit, PriceOf(agreed.Value()), agreed.Unit)
	if store.AwaitsMore(s) {
		why += fmt.Sprintf(" (`starling change %s --site %s` pays that)", s.ID, site)
	}
	return why
}

// Amended returns a copy of a job of this site with new terms, and their price. A change takes today's tariff.
func (svc *Service) Amended(tx *engine.Tx, s *store.Session, admitted *store.Admission, a store.Amendment) *store.Session {
	amended, now := new(*s), tx.Now()
	amended.Admission, amended.Trail = admitted, slices.Clone(s.Trail)
	store.Amend(amended, a, now)
	amended.Messages = slices.DeleteFunc(slices.Clone(amended.Messages), func(m ivoa.Message) bool { // they are about the old price
		return m.Kind == store.MessagePrice && (!a.IsExtension || m.Level == ivoa.LevelInfo) || m.Kind == store.MessageFunds && !a.IsExtension || m.Kind == ivoa.MessageExchange
	})
	if a.IsExtension {
		amended.Costs = svc.billing.CostsOf(tx, amended)
		amended.Terms = amended.Terms.RaiseLimit(s.Spent, store.Quantities(svc.billing.CostsOf(tx, s)), store.Quantities(amended.Costs))
		store.Agree(amended)
		return amended
	}
	if s.Plan.Queued {
		amended.Plan = amended.Plan.StartingAt(max(now, s.Plan.Start))
	} else if svc.Policy().JudgesTimes() { // the rules see only this start
		amended.Plan.Earliest = max(s.Plan.Earliest, s.Plan.Start)
	}
	amended.Tariff, amended.Wanted = svc.Costs().Hash(), nil
	amended.Added, amended.Times.Paid = nil, nil // its new hold is a whole one
	amended.Costs = svc.billing.CostsOf(tx, amended)
	amended.Plan.Earliest = billing.EarliestAtPrice(svc.Costs(), svc.billing.Work(tx, amended), amended.Plan, now)
	amended.Metrics = slices.Clone(s.Metrics)
	for i, m := range amended.Metrics {
		if m.Type == ivoa.MetricComputePerformance {
			amended.Metrics[i].Value = svc.Site.ComputePerformance * float64(amended.Plan.Cores)
		}
	}
	store.Agree(amended)
	return amended
}

// CanRun says why a job's pool can't run it with new terms; nil: it can.
func (svc *Service) CanRun(tx *engine.Tx, amended *store.Session, o Occasion) error {
	p, length := svc.state(tx).pools[amended.Plan.Pool], amended.Plan.Duration
	switch {
	case length.Duration() > svc.Offers.MaxDuration:
		return problem.New(problem.CodeConflict, "%s runs nothing for longer than %s", svc.Name, text.Duration(svc.Offers.MaxDuration))
	case p.MaxDuration > 0 && length > p.MaxDuration:
		return problem.New(problem.CodeConflict, "its executor runs nothing for longer than %s", text.Duration(p.MaxDuration.Duration()))
	case o == Change && !(p.takes(tx, amended) && svc.keepsQueue(tx, amended)):
		return problem.New(problem.CodeConflict, "its executor can't run the changed job")
	}
	return nil
}

// takes reports whether a pool has an executor for a waiting job, and could start it in time if it is queued.
func (p *Pool) takes(tx *engine.Tx, s *store.Session) bool {
	isAble := false
	for _, e := range p.Executors {
		isAble = isAble || e.Available(tx.Now()) && e.Unable(s) == ""
	}
	if !isAble || !s.Plan.Queued {
		return isAble
	}
	_, fits := p.Timeline.EarliestFit(scheduling.Query{
		Need: s.Plan.PerMachine(), Duration: store.SpanOf(s), NotBefore: max(tx.Now(), store.NotBefore(s)), NotAfter: store.LatestStart(s),
	})
	return fits
}

// keepsQueue reports whether the rules still send a job to the same queue of its batch system.
func (svc *Service) keepsQueue(tx *engine.Tx, s *store.Session) bool {
	d, _ := svc.RulesOn(tx, s)
	if d == nil || !d.Allowed {
		return true
	}
	v, no := svc.Permit(d, svc.offerOf(s))
	return no != nil || v.Queue == s.Queue // the gate reports a denial
}

// Refit gives a job's slot the size and the length of its new terms, at the same start. The error says that they don't fit.
func (svc *Service) Refit(tx *engine.Tx, s, amended *store.Session, o Occasion) error {
	hasSlot := store.InProgress(s) || svc.WaitOf(tx, s).HasSlot
	switch {
	case o == Extension && hasSlot:
		return svc.lengthen(tx, s, amended.Plan.Duration-s.Plan.Duration)
	case o == Extension:
		return svc.fitsBeforeClosure(tx, s, amended.Plan.Duration-s.Plan.Duration)
	case s.Plan.Queued:
		return nil
	case !hasSlot:
		return problem.New(problem.CodeConflict, "the job has no slot")
	}
	svc.Unbook(tx, s)
	err := svc.Book(tx, amended)
	if err != nil {
		svc.Unbook(tx, amended)
	}
	for _, p := range svc.PoolsOf(tx, s) {
		if err != nil {
			_ = scheduling.ForceBook(p.Timeline, store.BookingOf(s)) // it was there a moment ago
		}
		p.Free(tx)
	}
	if err != nil {
		return problem.New(problem.CodeConflict, "the changed job doesn't fit its slot")
	}
	return nil
}

// late is how much later than it is booked a session ends that ought to have begun; one that
// has begun ends as it is booked.
func late(tx *engine.Tx, s *store.Session) scheduling.Span {
	if !s.In(store.Waiting) {
		return 0
	}
	return max(0, tx.Now().Sub(s.Plan.Start))
}

// lengthen books more time behind a job, if nobody has booked or holds it.
func (svc *Service) lengthen(tx *engine.Tx, s *store.Session, by scheduling.Span) error {
	p, delay := svc.state(tx).pools[s.Plan.Pool], late(tx, s)
	booked, found := p.Timeline.Booking(store.EntryID(s.ID))
	isFree := func(more scheduling.Span) bool {
		behind := booked.Slot.End.From(delay + more)
		return found && !slices.ContainsFunc(svc.PoolsOf(tx, s), func(p *Pool) bool { return !booked.Slot.Resources.Fits(p.Timeline.Spare(behind, 0)) })
	}
	if isFree(by) && p.Extend(tx, s, tx.Now(), booked.Slot.End.Add(by)) {
		return nil
	}
	most := mostMinutes(by, isFree)
	return problem.New(problem.CodeConflict, "that much time isn't free: the job can run until %s, for %s in all",
		ivoa.FormatInstant(s.Plan.RunEnd().Add(most+delay).Time()), text.Duration((s.Plan.Duration + most).Duration()))
}

// fitsBeforeClosure refuses more time for a job without a slot only if that would put its start behind a closure.
func (svc *Service) fitsBeforeClosure(tx *engine.Tx, s *store.Session, by scheduling.Span) error {
	j, now := svc.jobOf(tx, s), tx.Now()
	turn, _ := svc.state(tx).site.Forecast(now).Of(j.ID) // no timeline has the queued jobs ahead
	earliest := func(more scheduling.Span) (scheduling.PoolID, scheduling.Slot, bool) {
		q := scheduling.Query{Need: j.PerMachine(), Duration: j.Duration + more, NotBefore: max(now, j.NotBefore, turn.Start), NotAfter: scheduling.Forever.Add(-2 * (j.Duration + more))}
		return svc.state(tx).site.Earliest(q, func(id scheduling.PoolID) bool { return svc.pool(tx, id).CanRun(j, now) })
	}
	pool, slot, found := earliest(0)
	closes := scheduling.Forever
	for _, c := range svc.Closures(tx) {
		if found && c.From >= slot.End && svc.concerns(c, svc.pool(tx, pool)) {
			closes = min(closes, c.From)
		}
	}
	fits := func(more scheduling.Span) bool {
		_, slot, found := earliest(more)
		return found && slot.Start < closes
	}
	if closes == scheduling.Forever || fits(by) {
		return nil
	}
	most := mostMinutes(by, fits)
	return problem.New(problem.CodeConflict, "the job would no longer fit before the maintenance at %s: it can run for %s in all, %s more",
		ivoa.FormatInstant(closes.Time()), text.Duration((s.Plan.Duration + most).Duration()), text.Duration(most.Duration()))
}

// mostMinutes returns the most whole minutes up to a limit that fit.
func mostMinutes(limit scheduling.Span, fits func(scheduling.Span) bool) scheduling.Span {
	minutes := sort.Search(int(limit/scheduling.Minute), func(i int) bool { return !fits(scheduling.Span(i+1) * scheduling.Minute) })
	return scheduling.Span(minutes) * scheduling.Minute
}
