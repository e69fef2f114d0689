package booking

import (
	"fmt"
	"math"
	"slices"

	"starling/accounting"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// plannedAt returns a copy of a job with its next start at an instant. A series may never end, so it can't keep the prices
// of its offer: each run has the tariff under which its hold is placed.
func (svc *Service) plannedAt(tx *engine.Tx, s *store.Session, start scheduling.Instant) store.Session {
	planned := *s
	planned.Plan = s.Plan.StartingAt(start)
	if store.Repeats(s) && s.Times.Unpaid {
		planned.Tariff = svc.Costs().Hash()
	}
	if svc.priceVaries(s, start) {
		planned.Costs = svc.billing.CostsOf(tx, &planned)
	}
	return planned
}

// priceVaries reports whether a start of a job may have another price than the job's offer.
func (svc *Service) priceVaries(s *store.Session, start scheduling.Instant) bool {
	tariff := svc.billing.TariffOf(s)
	return store.Repeats(s) || tariff.ByTime() || len(tariff.Changes(s.Created.Time(), start.Add(billing.TariffCycle).Time())) > 0
}

// keepsPrice reports whether an offer would cost no more at a later start, with no change of band between the two.
func (svc *Service) keepsPrice(tx *engine.Tx, s *store.Session, start scheduling.Instant) bool {
	return len(svc.billing.TariffOf(s).Changes(s.Plan.Start.Time(), start.Time())) == 0 &&
		slices.EqualFunc(svc.plannedAt(tx, s, start).Costs, svc.plannedAt(tx, s, s.Plan.Start).Costs,
			func(later, offered store.Amount) bool { return later.Value <= offered.Value })
}

// anyLaterStart reports whether a job would meet a condition if the job started at some time of the following week.
func (svc *Service) anyLaterStart(tx *engine.Tx, planned *store.Session, hourly bool, meets func(later *store.Session) bool) bool {
	from := planned.Plan.Start
	starts := billing.CandidateStarts(svc.billing.TariffOf(planned), planned.Plan, from, from.Add(billing.TariffCycle), hourly)
	return slices.ContainsFunc(starts, func(start scheduling.Instant) bool { return meets(new(svc.plannedAt(tx, planned, start))) })
}

// allowedAtLaterPrice reports whether the rules allow a job at some time of the following week.
func (svc *Service) allowedAtLaterPrice(tx *engine.Tx, d *policy.Decision, planned *store.Session) bool {
	const hourly = true // a rule can read the time too
	return d != nil && d.Allowed &&
		svc.anyLaterStart(tx, planned, hourly, func(later *store.Session) bool { return d.Offer(svc.offerOf(later)).Allowed })
}

// withinLimit refuses a planned start whose price passes what is left of the job's cost limit. The job waits without a time
// limit only if a later start can be cheap enough. A series always can, since it follows the site's tariff.
func (svc *Service) withinLimit(tx *engine.Tx, planned *store.Session) verdict.Verdict {
	excessOf := func(s *store.Session) []accounting.Quantity {
		return s.Terms.Excess(s.Spent, store.Quantities(s.Costs))
	}
	excess := excessOf(planned)
	if len(excess) == 0 {
		return verdict.Verdict{}
	}
	name := excess[0].Name
	limit, _ := billing.ValueOf(planned.Terms.Room(store.Spent{}), name)
	reason := fmt.Sprintf("the %s would be %.6g, more than %.6g, the limit in its request. ",
		billing.MeasureName(svc.Costs(), store.CostType(name)), limit+excess[0].Value(), limit)
	remedy := "submit the job again with a higher limit"
	if name == accounting.Monetary && store.WhyUnchangeable(planned) == "" {
		remedy = fmt.Sprintf("go on with a higher limit: give --max-cost %g to `starling change`, or to `starling rerun` once the job has ended", math.Ceil((limit+excess[0].Value())*1e3)/1e3)
	}
	isAffordable := func(later *store.Session) bool { return len(excessOf(later)) == 0 }
	if store.Repeats(planned) || svc.anyLaterStart(tx, planned, svc.billing.TariffOf(planned).ByTime(), isAffordable) {
		return verdict.Because(verdict.Funds, reason+"Wait for a lower price, or "+remedy)
	}
	return verdict.Because(verdict.Unfit, reason+"No start within a week is cheap enough, so "+remedy)
}
