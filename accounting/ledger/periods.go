package ledger

import (
	"fmt"
	"slices"

	"starling/accounting"
)

// All charges of a job are in one period. So the limits that bind it together need a period in common, or a hard one
// would refuse every job and a soft one count none. Nodes check that before they send an order.

// CheckAllocation refuses a limit that has no period in common with another one on the same jobs.
func CheckAllocation(view accounting.View, c accounting.Allocate) error {
	limit, err := FindBudget(view, c.Budget())
	if err != nil || limit.Start <= c.Start && c.End <= limit.End {
		return err
	}
	limit.Start, limit.End = c.Start, c.End
	above, err := limitsOf(view, c.Owner, withAncestors)
	if err != nil {
		return err
	}
	below, err := limitsOf(view, c.Owner, withDescendants)
	if err != nil {
		return err
	}
	others := slices.Concat(above, below)
	return checkPeriods([]accounting.Budget{limit}, others, c.Time)
}

// CheckEnrolment refuses a move that would bring two such limits together.
func CheckEnrolment(view accounting.View, c accounting.EnrolOwner) error {
	known, err := (&state{under: view}).owner(c.Owner)
	if err != nil || known.Parent == c.Parent {
		return err
	}
	above, err := limitsOf(view, c.Parent, withAncestors)
	if err != nil {
		return err
	}
	below, err := limitsOf(view, c.Owner, withDescendants)
	if err != nil {
		return err
	}
	return checkPeriods(below, above, c.Time)
}

func checkPeriods(limits, others []accounting.Budget, now accounting.Instant) error {
	type limited struct {
		owner    accounting.Owner
		resource accounting.Resource
		period   accounting.Period
	}
	isLimited := map[limited]bool{}
	for _, b := range slices.Concat(limits, others) {
		isLimited[limited{b.Owner, b.Resource, b.Period}] = true
	}
	for _, a := range limits {
		for _, b := range others {
			overlap := max(a.Start, b.Start, now) < min(a.End, b.End)
			if overlap && !isLimited[limited{a.Owner, a.Resource, b.Period}] && !isLimited[limited{b.Owner, b.Resource, a.Period}] {
				return accounting.Conflict(a.BudgetID.String(), "%s has its limit (%s) for the period %s, and a job counts in only one period; "+
					"allocate both for the same --period, each with its own --start and --end", b.Owner, b.Resource, b.Period)
			}
		}
	}
	return nil
}

// relatives lists an owner, and those on one side of it in the tree.
type relatives func(accounting.View, accounting.Owner) ([]accounting.Owner, error)

func limitsOf(view accounting.View, owner accounting.Owner, with relatives) (limits []accounting.Budget, err error) {
	owners, err := with(view, owner)
	for _, owner := range owners {
		own, _, err := Budgets(view, accounting.BudgetFilter{Caller: accounting.Everyone(), Owner: owner, Limited: true}, "", accounting.MaxLimit)
		if err != nil {
			return nil, fmt.Errorf("read the limits of %s: %w", owner, err)
		}
		limits = append(limits, own...)
	}
	return limits, err
}
