package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/problem"
)

// maxTableRows bounds a table. Those that change must also fit into one command of the log.
const maxTableRows = 5000

// AllocateTable sets many allocations to the totals of a table: all of them, or none.
func (svc *Service) AllocateTable(ctx context.Context, caller identity.Caller, table wire.AllocationTable) (wire.AllocationChanges, error) {
	answer := wire.AllocationChanges{Changes: []wire.AllocationChange{}}
	order := accounting.AllocateTable{
		ID: svc.orderID(caller, ""), Node: accounting.NodeName(svc.Name), Reason: table.Reason, By: accounting.OwnerID(caller.User), Time: accounting.Instant(svc.Now()),
	}
	svc.refresh(ctx)
	rows, invalid := svc.completeRows(ctx, table.Rows)
	order.Rows = rows
	did, err := svc.mayJudge(ctx, caller, audit.ActionAllocate, fmt.Sprintf("budgets:a table of %d rows", len(table.Rows)), order)
	if err = firstProblem(err, cmp.Or(svc.Require(feature.AllocationTables, "a table of allocations"), invalid)); err != nil {
		return answer, err
	}
	if err := svc.onRecord(ctx, func(view accounting.View) error { return svc.compare(view, audit.Asker(caller), order, &answer) }); err != nil {
		return answer, err
	}
	order.Rows = nil
	for _, change := range answer.Changes {
		order.Rows = append(order.Rows, change.After)
	}
	if len(order.Rows) == 0 {
		return answer, nil
	}
	if _, err := accounting.Encode(order); err != nil { // its rows are valid
		return answer, problem.New(problem.CodeInvalid, "%d changes are too many to be made at once; split the table into parts of 1,000 rows or fewer", len(order.Rows))
	}
	if table.DryRun {
		return answer, nil
	}
	if _, err := svc.order(ctx, did, order, order.ID, "repeat the table to see what came of it"); err != nil {
		return answer, err
	}
	answer.Applied, answer.Unconfirmed = true, svc.Record.Spread(ctx)
	answer.Messages = append(answer.Messages, warnOfUnconfirmed(answer.Unconfirmed)...)
	return answer, nil
}

// atRow makes a refusal that of one row.
func atRow(i int, err error) error {
	refusal, is := errors.AsType[*problem.Problem](billing.RefusedByRecord(err))
	if !is {
		return err
	}
	return &problem.Problem{Code: refusal.Code, Detail: refusal.Detail, Field: fmt.Sprintf("/rows/%d", i)}
}

// completeRows puts the amounts into the units that are charged, and fills in periods, dates and kinds of limits.
func (svc *Service) completeRows(ctx context.Context, given []accounting.AllocationRow) (rows []accounting.AllocationRow, err error) {
	if len(given) == 0 || len(given) > maxTableRows {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/rows", Detail: fmt.Sprintf("a table has 1 to %d rows, not %d", maxTableRows, len(given))}
	}
	today := accounting.PeriodAt(svc.Now().Time())
	rows = slices.Clone(given)
	err = svc.onRecord(ctx, func(view accounting.View) error {
		for i := range rows {
			r := &rows[i]
			r.Amount, err = svc.limitedIn(view, accounting.Allocate{Owner: r.Owner, Period: r.Period, Amount: r.Amount})
			if err == nil {
				err = completeRow(view, r, today)
			}
			if err != nil {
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

func completeRow(view accounting.View, r *accounting.AllocationRow, today accounting.Period) error {
	if r.Owner.IsZero() {
		return accounting.Invalid("row", "it has no owner")
	}
	limits, err := limitsForOrder(view, r.Owner)
	if err != nil {
		return err
	}
	r.Period = cmp.Or(r.Period, periodFor(*r, limits), today)
	known, err := ledger.FindBudget(view, accounting.BudgetOf(r.Owner, r.Period, r.Amount))
	start, end, _ := r.Period.Semester()
	r.Start, r.End = cmp.Or(r.Start, known.Start, accounting.At(start)), cmp.Or(r.End, known.End, accounting.At(end))
	r.Limit = cmp.Or(r.Limit, known.Limit, accounting.Hard)
	if err == nil && (r.Start == 0 || r.End == 0) {
		return accounting.Invalid("period "+string(r.Period), "it is no semester such as 2026B, so give its first and last days")
	}
	return err
}

// periodFor returns the period that a row's dates mean: that of the owner's allocation with a date in common, so that a
// table can change the other date, or else the semester of their middle. It is "" without dates.
func periodFor(r accounting.AllocationRow, limits []accounting.Budget) accounting.Period {
	if r.Start == 0 && r.End == 0 {
		return ""
	}
	for _, b := range limits {
		if b.Start == r.Start || b.End == r.End {
			return b.Period
		}
	}
	first, last := cmp.Or(r.Start, r.End-1), cmp.Or(r.End, r.Start+1)-1
	return accounting.PeriodAt((first + (last-first)/2).Time())
}

// compare enters into an answer what a table would change, or refuses its first bad row.
func (svc *Service) compare(view accounting.View, asker accounting.Caller, table accounting.AllocateTable, answer *wire.AllocationChanges) error {
	spellings, err := ledger.ProposalsBySpelling(view)
	if err != nil {
		return err
	}
	orders, isSeen := table.Orders(), map[accounting.BudgetID]bool{}
	for i, order := range orders {
		known, err := ledger.FindBudget(view, order.Budget())
		if err == nil {
			err = checkRow(view, order, spellings, isSeen[order.Budget()])
		}
		if err != nil {
			return atRow(i, err)
		}
		isSeen[order.Budget()] = true
		change := wire.AllocationChange{Row: i, After: table.Rows[i]}
		if known.Limit != accounting.Unlimited {
			change.Before = &accounting.AllocationRow{
				Owner: known.Owner, Period: known.Period, Start: known.Start, End: known.End, Limit: known.Limit, Amount: billing.QuantityOf(known.BudgetID, known.Allocated.Amount()),
			}
		}
		if change.Before != nil && *change.Before == change.After {
			answer.Unchanged++
			continue
		}
		answer.Changes = append(answer.Changes, change)
		warnings, err := svc.warnOfLimit(view, asker, order)
		if err != nil {
			return err
		}
		for _, warning := range warnings {
			answer.Messages = append(answer.Messages, order.Owner.String()+": "+warning)
		}
	}
	if i, err := ledger.CheckTable(view, orders); err != nil {
		return atRow(i, err)
	}
	return nil
}

func checkRow(view accounting.View, order accounting.Allocate, spellings map[string][]accounting.OwnerID, isRepeated bool) error {
	subject, alike := order.Budget().String(), spellings[strings.ToLower(string(order.Owner.ID))]
	switch {
	case isRepeated:
		return accounting.Invalid(subject, "an earlier row has it too; give its total in one row")
	case order.Owner.Kind == accounting.KindMember:
		return accounting.Invalid(subject, "a table sets no member's limit; use starling limit")
	case order.Owner.Kind == accounting.KindProposal && len(alike) > 0 && !slices.Contains(alike, order.Owner.ID):
		return accounting.Invalid(subject, "the record spells this proposal %s, and case matters", alike[0])
	case order.Start >= order.End:
		return accounting.Invalid(subject, "its last day is before its first, %s", order.Start.Time().Format("2006-01-02"))
	}
	_, err := ledger.Try(view, order)
	return err
}
