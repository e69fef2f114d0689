package billing

import (
	"slices"
	"time"

	"starling/accounting"
	"starling/node/store"
	"starling/scheduling"
)

// EarliestAtPrice is how early a plan for some work may start, so that it costs no more than it
// does: no earlier than the plan says, nor than any start that would cost more.
func EarliestAtPrice(costs accounting.CostModel, work accounting.Work, plan store.Plan, now scheduling.Instant) scheduling.Instant {
	start, length, from := plan.Start, plan.Preparing+plan.Duration, max(plan.Earliest, now)
	if from >= start || !costs.ByTime() && len(costs.Changes(from.Add(plan.Preparing).Add(1).Time(), start.Add(length).Time())) == 0 {
		return plan.Earliest
	}
	billFrom := func(start scheduling.Instant) (accounting.Bill, error) {
		return Estimate(costs, work, start.Add(plan.Preparing).Time(), plan.Duration.Duration())
	}
	planned, err := billFrom(start)
	if err != nil {
		return start
	}
	for _, earlier := range slices.Backward(CandidateStarts(costs, plan, from, start, costs.ByTime())) {
		if bill, err := billFrom(earlier); err != nil || dearer(bill.Net(), planned.Net()) {
			return start
		}
		start = earlier
	}
	return plan.Earliest
}

// TariffCycle is the time after which a tariff's bands repeat.
const TariffCycle = 7 * 24 * scheduling.Hour

// CandidateStarts returns, in order, the starts of a plan from <= t < until among which are its cheapest and its dearest: the
// cost grows or falls steadily between the starts at which a change of the price lies at the beginning or the end of the run.
// Nobody knows when an expression changes, so hourly adds a start for each hour of the last cycle.
func CandidateStarts(costs accounting.CostModel, plan store.Plan, from, until scheduling.Instant, hourly bool) []scheduling.Instant {
	starts := []scheduling.Instant{from}
	for _, edge := range []scheduling.Span{plan.Preparing, plan.Preparing + plan.Duration} {
		for _, change := range costs.Changes(from.Add(edge).Time(), until.Add(edge).Time()) {
			starts = append(starts, scheduling.InstantOf(change).Add(-edge))
		}
	}
	if hourly {
		lastHour := scheduling.InstantOf(until.Add(plan.Preparing - 1).Time().Truncate(time.Hour))
		for start := lastHour.Add(-plan.Preparing); start > max(from, until.Add(-TariffCycle)); start = start.Add(-scheduling.Hour) {
			starts = append(starts, start)
		}
	}
	slices.Sort(starts)
	return starts
}

// dearer reports whether any charge is greater than it was, by more than rounding makes.
func dearer(charges, before []accounting.Quantity) bool {
	const rounding = 2
	return slices.ContainsFunc(charges, func(q accounting.Quantity) bool {
		i := slices.IndexFunc(before, func(b accounting.Quantity) bool { return b.Name == q.Name && b.Unit == q.Unit })
		return i < 0 || q.Amount > before[i].Amount+rounding
	})
}
