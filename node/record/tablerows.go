package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/node/problem"
)

// A tableRow is a row of a table, with all that it has left out filled in.
type tableRow struct {
	accounting.AllocationRow
	// grants are its owner's, of any resource.
	grants []accounting.Budget
	// fellToSemester says that it has neither a period nor a date of one of those.
	fellToSemester bool
	hasStart       bool
	// beside is the period of the grant that it may have been meant to change, if it adds one instead.
	beside accounting.Period
}

func (r tableRow) budget() accounting.BudgetID {
	return accounting.BudgetOf(r.Owner, r.Period, r.Amount)
}

// completeRows puts the amounts into the units that are charged, and fills in periods, dates and kinds of limits.
func (svc *Service) completeRows(ctx context.Context, given []accounting.AllocationRow) ([]tableRow, error) {
	if len(given) == 0 || len(given) > maxTableRows {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/rows", Detail: fmt.Sprintf("a table has 1 to %d rows, not %d", maxTableRows, len(given))}
	}
	rows, isNamed := make([]tableRow, len(given)), map[accounting.BudgetID]bool{}
	err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		for i, r := range given {
			rows[i], err = svc.completeRow(view, r)
			if err != nil {
				return atRow(i, err)
			}
			isNamed[rows[i].budget()] = true
		}
		for i := range rows {
			if err := rows[i].findGrantBeside(isNamed); err != nil {
				return atRow(i, err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return rows, nil
}

func (svc *Service) completeRow(view accounting.View, given accounting.AllocationRow) (r tableRow, err error) {
	r = tableRow{AllocationRow: given, hasStart: given.Start != 0}
	r.Amount, err = svc.limitedIn(view, accounting.Allocate{Owner: r.Owner, Period: r.Period, Amount: r.Amount})
	if err != nil {
		return r, err
	}
	if r.Owner.IsZero() {
		return r, accounting.Invalid("row", "it has no owner")
	}
	r.grants, err = limitsForOrder(view, r.Owner)
	if err == nil && r.Period == "" {
		r.Period, err = r.periodWithItsDates()
	}
	if err != nil {
		return r, err
	}
	if r.Period == "" {
		r.Period, r.fellToSemester = r.semester(accounting.Instant(svc.Now())), true
	}
	known, err := ledger.FindBudget(view, r.budget())
	start, end, _ := r.Period.Semester()
	r.Start, r.End = cmp.Or(r.Start, known.Start, accounting.At(start)), cmp.Or(r.End, known.End, accounting.At(end))
	r.Limit = cmp.Or(r.Limit, known.Limit, accounting.Hard)
	if err == nil && (r.Start == 0 || r.End == 0) {
		return r, accounting.Invalid("period "+string(r.Period), "it is no semester such as 2026B, so give its first and last days")
	}
	if err == nil {
		r.State, err = svc.stateFor(view, accounting.Allocate{Owner: r.Owner, Period: r.Period, Limit: r.Limit, Amount: r.Amount, Total: true, State: r.State})
	}
	return r, err
}

// periodWithItsDates returns the period of the grant with both of the row's dates, or else with one, so that a table can
// change the other. Of two such grants, that of the row's own resource is meant. It is "" if there is none.
func (r tableRow) periodWithItsDates() (accounting.Period, error) {
	var best []accounting.Period
	bestRank := 0
	for _, b := range r.grants {
		rank := 0
		switch {
		case b.Start == r.Start && b.End == r.End:
			rank = 3
		case b.Start == r.Start || b.End == r.End:
			rank = 1
		default:
			continue
		}
		if b.Resource == r.Amount.Name {
			rank++
		}
		if rank > bestRank {
			best, bestRank = nil, rank
		}
		if rank == bestRank && !slices.Contains(best, b.Period) {
			best = append(best, b.Period)
		}
	}
	if len(best) > 1 {
		return "", accounting.Invalid(r.Owner.String(), "its dates fit the grants for both %s and %s; name one in a column period, or with --period", best[0], best[1])
	}
	return cmp.Or(best...), nil
}

// semester is that of the middle of the row's dates, or today's.
func (r tableRow) semester(now accounting.Instant) accounting.Period {
	if r.Start == 0 && r.End == 0 {
		return accounting.PeriodAt(now.Time())
	}
	first, last := cmp.Or(r.Start, r.End-1), cmp.Or(r.End, r.Start+1)-1
	return accounting.PeriodAt((first + (last-first)/2).Time())
}

// findGrantBeside sets the field beside. It refuses a row that looks more like an edit of another grant than like a renewal.
func (r *tableRow) findGrantBeside(isNamed map[accounting.BudgetID]bool) error {
	if !r.fellToSemester || slices.ContainsFunc(r.grants, func(b accounting.Budget) bool { return b.BudgetID == r.budget() }) {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(r.grants), func(b accounting.Budget) bool {
		return b.Resource != r.Amount.Name || b.Period == r.Period || isNamed[b.BudgetID]
	})
	start, end, _ := r.Period.Semester()
	isSemester := r.Start == accounting.At(start) && r.End == accounting.At(end)
	for _, b := range others {
		if r.hasStart && !isSemester && b.Start < r.End && r.Start < b.End {
			return accounting.Invalid(r.Owner.String(), "its dates overlap those of its grant for %s. %s", b.Period, choiceBetween(b.Period, r.Period))
		}
	}
	if len(others) > 0 {
		r.beside = slices.MaxFunc(others, func(a, b accounting.Budget) int { return cmp.Compare(a.End, b.End) }).Period
	}
	return nil
}

func choiceBetween(old, added accounting.Period) string {
	return fmt.Sprintf("Give --period %s to change that grant, or --period %s to add one; a column period does the same for one row", old, added)
}
