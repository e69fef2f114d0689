package ledger

import (
	"bytes"
	"fmt"

	"starling/accounting"
)

// Budgets lists where owners stand, in order of owner, period and resource, and
// the cursor of the rest.
func Budgets(view accounting.View, filter accounting.BudgetFilter, cursor accounting.Cursor, limit int) ([]accounting.Budget, accounting.Cursor, error) {
	read := func(k, row []byte) (accounting.Budget, error) {
		b, err := budgetAt(k, row)
		b.Pending = accounting.IsPending(view, k)
		return b, err
	}
	spans := spansOf(filter.Caller, tagBudget, filter.Owner)
	if filter.Caller.All && filter.Owner.IsZero() {
		spans = withoutMembers(spans[0])
	}
	return listByOwner(view, spans, cursor, limit, read, func(b accounting.Budget) bool { return wantsBudget(filter, b) })
}

func wantsBudget(f accounting.BudgetFilter, b accounting.Budget) bool {
	return (f.Resource == "" || b.Resource == f.Resource) &&
		(f.Period == "" || b.Period == f.Period || f.Overlapping && countsIn(b, f.Period)) &&
		(!f.Limited || b.Limit != accounting.Unlimited)
}

func countsIn(b accounting.Budget, semester accounting.Period) bool {
	start, end, known := semester.Semester()
	return known && b.Limit != accounting.Unlimited && b.Start < accounting.At(end) && accounting.At(start) < b.End
}

// maxOverdrafts is how many reasons a budget is listed with.
const maxOverdrafts = 20

// Label adds to a budget what is known of its owner.
func Label(view accounting.View, b *accounting.Budget) {
	named := b.Owner
	if _, user, isMember := named.SplitMember(); isMember {
		named, b.Unseen = accounting.User(user), !HasRun(view, user)
	}
	if known, err := FindOwner(view, named); err == nil {
		b.OwnerName, b.Investigator = known.Name, known.Investigator
	}
}

// Explain adds to budgets their owners' names and their overruns, and to those that are below zero why they are.
func Explain(view accounting.View, budgets []accounting.Budget) error {
	for i := range budgets {
		b := &budgets[i]
		Label(view, b)
		left, err := b.Left()
		if err == nil && b.Limit != accounting.Unlimited {
			b.Overrun, err = overrun(view, b.BudgetID)
		}
		if err != nil {
			return err
		}
		if b.Limit != accounting.Soft || left.Cmp(accounting.Total{}) >= 0 {
			continue
		}
		if b.Overdrafts, err = Overdrafts(view, b.BudgetID, maxOverdrafts); err != nil {
			return err
		}
	}
	return nil
}

// budgetAt reads a budget from its row.
func budgetAt(k, row []byte) (accounting.Budget, error) {
	names := bytes.Split(k[1:], []byte{nul})
	if len(names) != 6 {
		return accounting.Budget{}, fmt.Errorf("%w: a budget's key of %d names", accounting.ErrCorrupt, len(names)-1)
	}
	return readBudget(budgetNamed(names), row)
}

// budgetNamed is the budget that a key names.
func budgetNamed(names [][]byte) accounting.BudgetID {
	return accounting.BudgetID{
		Owner: accounting.Owner{Kind: accounting.OwnerKind(names[0]), ID: accounting.OwnerID(names[1])}, Period: accounting.Period(names[2]), Resource: accounting.Resource(names[3]), Unit: accounting.Unit(names[4]),
	}
}

// FindBudget is where one budget stands; an empty one if nothing was ever
// allocated, held or charged. It is for the node, who asks on behalf of all.
func FindBudget(view accounting.View, id accounting.BudgetID) (accounting.Budget, error) {
	return readBudget(id, view.Get(budgetKey(id)))
}

// FindAllowance is what a node was entrusted with of a budget.
func FindAllowance(view accounting.View, node accounting.NodeName, id accounting.BudgetID) (accounting.Allowance, error) {
	return readAllowance(node, id, view.Get(allowanceKey(node, id)))
}

// Allowances is all that a node was entrusted with, and what of it is there.
func Allowances(view accounting.View, node accounting.NodeName) (list []accounting.Allowance, err error) {
	for k, row := range view.Scan(accounting.Prefix(nameKey(tagAllowance, string(node)))) {
		names := bytes.Split(k[1:], []byte{nul})
		if len(names) != 7 {
			return nil, fmt.Errorf("%w: an allowance's key of %d names", accounting.ErrCorrupt, len(names)-1)
		}
		a, err := readAllowance(node, budgetNamed(names[1:]), row)
		if err != nil {
			return nil, err
		}
		list = append(list, a)
	}
	return list, nil
}
