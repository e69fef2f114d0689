package booking

import (
	"slices"
	"sort"

	"starling/api/ivoa"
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
	})
	svc.Release(tx, s)
	tx.Record(svc.billing.VoidHold(s, tx.Now())...)
	return deferred
}

// Amended returns a copy of a job of this site with new terms, and their price. A change takes today's tariff.
func (svc *Service) Amended(tx *engine.Tx, s *store.Session, admitted *store.Admission, a store.Amendment) *store.Session {
	amended, now := new(*s), tx.Now()
	amended.Admission, amended.Trail = admitted, slices.Clone(s.Trail)
	store.Amend(amended, a, now)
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
	amended.Messages = slices.DeleteFunc(slices.Clone(amended.Messages), func(m ivoa.Message) bool { // they are about the old price
		return m.Kind == store.MessagePrice || m.Kind == store.MessageFunds || m.Kind == ivoa.MessageExchange
	})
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
	if o == Extension {
		most, fits := lengthen(tx, svc.state(tx).pools[s.Plan.Pool], s, amended.Plan.Duration-s.Plan.Duration)
		if fits {
			return nil
		}
		return problem.New(problem.CodeConflict, "that much time isn't free: the job can run until %s, for %s in all",
			ivoa.FormatInstant(s.Plan.RunEnd().Add(most+late(tx, s)).Time()), text.Duration((s.Plan.Duration + most).Duration()))
	}
	if s.Plan.Queued {
		return nil
	}
	if svc.Scheduler(tx).Unschedulable(store.EntryID(s.ID)) {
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

// lengthen books more time behind a session, if nobody has booked or holds it.
// Otherwise it returns how much there is, in whole minutes.
func lengthen(tx *engine.Tx, p *Pool, s *store.Session, by scheduling.Span) (most scheduling.Span, fits bool) {
	booked, found := p.Timeline.Booking(store.EntryID(s.ID))
	if s.Plan.Queued {
		return by, true
	}
	if !found {
		return 0, false
	}
	end, delay := booked.Slot.End, late(tx, s)
	free := func(more scheduling.Span) bool {
		behind := end.From(delay + more)
		return !slices.ContainsFunc(p.svc.PoolsOf(tx, s), func(p *Pool) bool { return !booked.Slot.Resources.Fits(p.Timeline.Spare(behind, 0)) })
	}
	if free(by) {
		return by, p.Extend(tx, s, tx.Now(), end.Add(by))
	}
	minutes := sort.Search(int(by/scheduling.Minute), func(i int) bool { return !free(scheduling.Span(i+1) * scheduling.Minute) })
	return scheduling.Span(minutes) * scheduling.Minute, false
}
