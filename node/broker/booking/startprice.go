package booking

import (
	"slices"

	"starling/node/billing"
	"starling/node/broker/request"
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

// checkCostLimits refuses a planned start that costs more than the job's request allows. The job waits without a time limit
// only if a later start can be cheap enough. A series always can, since it follows the site's tariff.
func (svc *Service) checkCostLimits(tx *engine.Tx, s, planned *store.Session) error {
	if slices.Equal(planned.Costs, s.Costs) {
		return nil
	}
	limits, err := svc.costLimitsOf(s)
	if err != nil {
		return err
	}
	refusal := firstExceeded(limits, planned.Costs)
	if refusal == nil {
		return nil
	}
	refusal.Reason.Values["type"] = billing.MeasureName(svc.Costs(), refusal.Reason.Values["type"])
	reason := refusal.Reason.String() + ", the limit in its request. "
	isAffordable := func(later *store.Session) bool { return firstExceeded(limits, later.Costs) == nil }
	if store.Repeats(s) || svc.anyLaterStart(tx, planned, svc.billing.TariffOf(s).ByTime(), isAffordable) {
		return verdict.Because(verdict.Funds, reason+"Wait for a lower price, or submit the job again with a higher limit")
	}
	return verdict.Because(verdict.Unfit, reason+"No start within a week is cheap enough, so submit the job again with a higher limit")
}

// costLimit has the maximum costs of a request, and the earlier attempts that count towards them.
type costLimit struct {
	maximum []scheduling.Amount
	spent   store.Requeued
}

// costLimitsOf returns the limits of a job, without those beyond which its user has extended the job.
func (svc *Service) costLimitsOf(s *store.Session) ([]costLimit, error) {
	placed, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	limits := []costLimit{{maximum: request.CostLimits(placed)}}
	if len(s.Requeued.Costs) > 0 {
		// The limits of a job that was placed again have been lowered by some of its attempts, which must not count twice.
		submitted, err := svc.SubmittedRequestOf(s)
		if err != nil {
			return nil, err
		}
		limits = append(limits, costLimit{maximum: request.CostLimits(submitted), spent: s.Requeued})
	}
	return slices.DeleteFunc(limits, func(limit costLimit) bool { return limit.exceededBy(s.Costs) != nil }), nil
}

func (limit costLimit) exceededBy(next []store.Amount) *scheduling.Refusal {
	return scheduling.Constraints{AtMost: limit.maximum}.Broken(scheduling.Quote{Costs: Quoted(limit.spent.CostsWith(next))})
}

func firstExceeded(limits []costLimit, next []store.Amount) *scheduling.Refusal {
	for _, limit := range limits {
		refusal := limit.exceededBy(next)
		if refusal != nil {
			return refusal
		}
	}
	return nil
}
