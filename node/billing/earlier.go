package billing

import (
	"slices"

	"starling/accounting"
	"starling/node/store"
	"starling/scheduling"
)

// EarliestAtPrice is how early a plan for some work may start, so that it costs no more than it
// does: no earlier than the plan says, nor than any start that would cost more.
func EarliestAtPrice(costs accounting.CostModel, work accounting.Work, plan store.Plan, now scheduling.Instant) scheduling.Instant {
	start, length, from := plan.Start, plan.Preparing+plan.Duration, max(plan.Earliest, now)
	if from >= start || len(costs.Changes(from.Add(plan.Preparing).Add(1).Time(), start.Add(length).Time())) == 0 {
		return plan.Earliest
	}
	billFrom := func(start scheduling.Instant) (accounting.Bill, error) {
		return Estimate(costs, work, start.Add(plan.Preparing).Time(), plan.Duration.Duration())
	}
	planned, err := billFrom(start)
	if err != nil {
		return start
	}
	// The cost grows or falls steadily between the starts at which a change of the price
	// comes to lie at the beginning or the end.
	starts := []scheduling.Instant{from}
	for _, edge := range []scheduling.Span{plan.Preparing, length} {
		for _, change := range costs.Changes(from.Add(edge).Time(), start.Add(edge).Time()) {
			starts = append(starts, scheduling.InstantOf(change).Add(-edge))
		}
	}
	slices.Sort(starts)
	for _, earlier := range slices.Backward(starts) {
		if bill, err := billFrom(earlier); err != nil || dearer(bill.Net(), planned.Net()) {
			return start
		}
		start = earlier
	}
	return plan.Earliest
}

// dearer reports whether any charge is greater than it was, by more than rounding makes.
func dearer(charges, before []accounting.Quantity) bool {
	const rounding = 2
	return slices.ContainsFunc(charges, func(q accounting.Quantity) bool {
		i := slices.IndexFunc(before, func(b accounting.Quantity) bool { return b.Name == q.Name && b.Unit == q.Unit })
		return i < 0 || q.Amount > before[i].Amount+rounding
	})
}
