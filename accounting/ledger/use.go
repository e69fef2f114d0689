package ledger

import (
	"cmp"
	"maps"
	"slices"

	"starling/accounting"
)

// UseCounter sums attempts a page at a time, so that no view has to stay open for long.
type UseCounter struct {
	filter   accounting.UseFilter
	rows     map[accounting.ChargeKey]*accounting.Charge
	byBudget map[accounting.BudgetID]accounting.Total
	next     accounting.Cursor
	// Attempts is how many are counted so far.
	Attempts int
}

// NewUseCounter counts all of an owner's attempts for those who see its account, and for others their own.
func NewUseCounter(filter accounting.UseFilter) *UseCounter {
	if !filter.Owner.IsZero() && filter.Caller.SeesAccount(filter.Owner) {
		filter.Caller = accounting.Everyone()
	}
	return &UseCounter{filter: filter, rows: map[accounting.ChargeKey]*accounting.Charge{}, byBudget: map[accounting.BudgetID]accounting.Total{}}
}

// Count reads the next page. After the last one it returns the result, and until then nil.
func (c *UseCounter) Count(view accounting.View) (*accounting.Use, error) {
	f := c.filter
	page, next, err := Histories(view, accounting.HistoryFilter{Caller: f.Caller, Owner: f.Owner, Since: f.Since, Until: f.Until}, c.next, accounting.MaxLimit)
	for i := 0; i < len(page) && err == nil; i++ {
		attempt := &page[i]
		if cmp.Or(f.Period, attempt.Period) == attempt.Period && (!f.Paid || slices.Contains(attempt.Owners.Path(), f.Owner)) {
			err = c.add(attempt)
		}
	}
	c.next = next
	if err != nil || next != "" {
		return nil, err
	}
	use := &accounting.Use{Charges: []accounting.Charge{}}
	for _, row := range slices.SortedFunc(maps.Values(c.rows), func(a, b *accounting.Charge) int {
		return cmp.Or(cmp.Compare(b.Month, a.Month), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Proposal, b.Proposal), cmp.Compare(a.User, b.User))
	}) {
		use.Charges = append(use.Charges, *row)
	}
	return use, c.addClosed(view, use)
}

func (c *UseCounter) add(attempt *accounting.HistoryEntry) (err error) {
	key := accounting.ChargeKey{Month: string(monthOf(attempt.Opened)), Node: attempt.Node, Proposal: attempt.Owners.Proposal.ID}
	if c.filter.ByUser {
		key.Node, key.User = "", attempt.Owners.User.ID
	}
	if c.rows[key] == nil {
		c.rows[key] = &accounting.Charge{ChargeKey: key}
	}
	row := c.rows[key]
	row.Attempts++
	c.Attempts++
	if c.filter.ByUser {
		row.UserName = cmp.Or(row.UserName, attempt.Owners.User.Name)
	}
	for _, q := range attempt.Billed() {
		budget := accounting.BudgetOf(c.filter.Owner, attempt.Period, q)
		c.byBudget[budget], err = c.byBudget[budget].Add(q.Amount)
		if err = cmp.Or(err, addTo(&row.Charges, q)); err != nil {
			return err
		}
	}
	return nil
}

// addClosed says what closings have removed: how much where the budgets tell, and else of which periods.
func (c *UseCounter) addClosed(view accounting.View, use *accounting.Use) error {
	closings, err := Closings(view, c.filter.Period)
	if err != nil {
		return err
	}
	var periods []accounting.Period
	for _, closing := range closings {
		if closing.Removed > 0 && closing.Began >= c.filter.Since { // its attempts had all ended when it began
			periods = append(periods, closing.Period)
		}
	}
	periods = slices.Compact(periods)
	if !c.coversBudgets() {
		use.Closed = periods
		return nil
	}
	for _, period := range periods {
		missing, err := c.missing(view, period)
		if err != nil {
			return err
		}
		if len(missing) > 0 {
			use.Archived = append(use.Archived, accounting.ArchivedCharge{Period: period, Charges: missing})
		}
	}
	return nil
}

// coversBudgets reports whether the attempts that are wanted are just those that the owner's budgets count.
func (c *UseCounter) coversBudgets() bool {
	f := c.filter
	isInTree := slices.Contains([]accounting.OwnerKind{accounting.KindProposal, accounting.KindProgramme, accounting.KindTAG}, f.Owner.Kind)
	return f.Caller.All && f.Since == 0 && f.Until == 0 && (f.Paid || isInTree)
}

// missing is what the budgets of a period were charged beyond the attempts that were counted.
func (c *UseCounter) missing(view accounting.View, period accounting.Period) (amounts []accounting.Quantity, err error) {
	budgets, _, err := Budgets(view, accounting.BudgetFilter{Caller: c.filter.Caller, Owner: c.filter.Owner, Period: period}, "", accounting.MaxLimit)
	if err != nil {
		return nil, err
	}
	for _, b := range budgets {
		rest, err := b.Charged.Minus(c.byBudget[b.BudgetID])
		if err != nil {
			return nil, err
		}
		if rest.Cmp(accounting.Total{}) > 0 {
			amounts = append(amounts, accounting.Quantity{Name: b.Resource, Amount: rest.Amount(), Unit: b.Unit})
		}
	}
	return amounts, nil
}
