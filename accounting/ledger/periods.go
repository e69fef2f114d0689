package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"starling/accounting"
)

// All charges of a job are in one period. So the limits that bind it together need a period in common, or a hard one
// would refuse every job and a soft one count none. Nodes check that before they send an order.

// CheckAllocation refuses a limit that has no period or unit in common with another one on the same jobs.
func CheckAllocation(view accounting.View, c accounting.Allocate) error {
	return planned{}.check(view, c)
}

// CheckTable is CheckAllocation for orders that are given together. It returns the index of the first that is refused.
func CheckTable(view accounting.View, orders []accounting.Allocate) (int, error) {
	table := planned{}
	for _, c := range orders {
		table[c.Owner] = append(table[c.Owner], accounting.Budget{BudgetID: c.Budget(), Limit: c.Limit, Start: c.Start, End: c.End})
	}
	for i, c := range orders {
		if err := table.check(view, c); err != nil {
			return i, err
		}
	}
	return 0, nil
}

// planned are limits that aren't on record yet.
type planned map[accounting.Owner][]accounting.Budget

// over returns the limits of some owners as they will be.
func (p planned) over(view accounting.View, owners []accounting.Owner) ([]accounting.Budget, error) {
	limits, err := limitsOfAll(view, owners)
	limits = slices.DeleteFunc(limits, func(b accounting.Budget) bool {
		return slices.ContainsFunc(p[b.Owner], func(next accounting.Budget) bool { return next.BudgetID == b.BudgetID })
	})
	for _, owner := range owners {
		limits = append(limits, p[owner]...)
	}
	return limits, err
}

func (p planned) check(view accounting.View, c accounting.Allocate) error {
	limit, err := FindBudget(view, c.Budget())
	if err != nil || limit.Start == c.Start && limit.End == c.End {
		return err
	}
	above, below, err := p.limitsAround(view, c.Owner, c.Owner)
	if err != nil {
		return err
	}
	before := slices.Concat(above, below)
	isLonger := c.Start < limit.Start || limit.End < c.End
	limit.Start, limit.End = c.Start, c.End
	after := append(slices.DeleteFunc(slices.Clone(before), func(b accounting.Budget) bool { return b.BudgetID == limit.BudgetID }), limit)

	// The owner's other limits may have had their period in common through this one.
	affected := slices.DeleteFunc(above, func(b accounting.Budget) bool {
		return b.Owner != c.Owner || b.BudgetID == limit.BudgetID || checkTogether([]accounting.Budget{b}, before, c.Time) != nil
	})
	if isLonger {
		affected = slices.Insert(affected, 0, limit)
	}
	return checkTogether(affected, after, c.Time)
}

// CheckEnrolment refuses a move that would bring two such limits together.
func CheckEnrolment(view accounting.View, c accounting.EnrolOwner) error {
	known, err := (&state{under: view}).owner(c.Owner)
	if err != nil || known.Parent == c.Parent {
		return err
	}
	above, below, err := planned{}.limitsAround(view, c.Parent, c.Owner)
	return cmp.Or(err, checkTogether(below, above, c.Time))
}

func checkTogether(limits, others []accounting.Budget, now accounting.Instant) error {
	type limited struct {
		owner    accounting.Owner
		resource accounting.Resource
		period   accounting.Period
	}
	all := map[limited][]accounting.Budget{}
	for _, b := range slices.Concat(limits, others) {
		key := limited{b.Owner, b.Resource, b.Period}
		all[key] = append(all[key], b)
	}
	for _, a := range limits {
		for _, b := range others {
			from, until := max(a.Start, b.Start, now), min(a.End, b.End)
			inCommon := slices.Concat(all[limited{a.Owner, a.Resource, b.Period}], all[limited{b.Owner, b.Resource, a.Period}])
			switch {
			case from >= until:
			case a.Period == b.Period && a.Resource == b.Resource && a.Unit != b.Unit && isUsage(a.Resource): // it would be charged in both
				return accounting.Conflict(a.BudgetID.String(), "%s has its limit (%s) in %s; allocate both in the same unit", b.Owner, b.Resource, b.Unit)
			case !slices.ContainsFunc(inCommon, func(c accounting.Budget) bool { return c.Start <= from && until <= c.End }):
				return accounting.Conflict(a.BudgetID.String(), "%s has its limit (%s) for the period %s, and a job counts in only one period; "+
					"allocate both for the same --period, each with its own --start and --end", b.Owner, b.Resource, b.Period)
			}
		}
	}
	return nil
}

func isUsage(r accounting.Resource) bool {
	return r != accounting.Monetary && r != accounting.Energy && r != accounting.Carbon
}

// limitsAround returns the limits of an owner and its ancestors, and those of another and its descendants.
func (p planned) limitsAround(view accounting.View, upper, lower accounting.Owner) (above, below []accounting.Budget, err error) {
	ancestors, err := withAncestors(view, upper)
	if err != nil {
		return nil, nil, err
	}
	descendants, err := withDescendants(view, lower)
	if err != nil {
		return nil, nil, err
	}
	above, err = p.over(view, ancestors)
	if err != nil {
		return nil, nil, err
	}
	below, err = p.over(view, descendants)
	return above, below, err
}

func limitsOfAll(view accounting.View, owners []accounting.Owner) (limits []accounting.Budget, err error) {
	for _, owner := range owners {
		own, _, err := Budgets(view, accounting.BudgetFilter{Caller: accounting.Everyone(), Owner: owner, Limited: true}, "", accounting.MaxLimit)
		if err != nil {
			return nil, fmt.Errorf("read the limits of %s: %w", owner, err)
		}
		limits = append(limits, own...)
	}
	return limits, nil
}
