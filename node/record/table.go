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

const repeatTheTable = "repeat the table to see what came of it"

// AllocateTable sets many allocations to the totals of a table: all of them, or none.
func (svc *Service) AllocateTable(ctx context.Context, caller identity.Caller, table wire.AllocationTable) (wire.AllocationChanges, error) {
	answer := wire.AllocationChanges{Changes: []wire.AllocationChange{}}
	order := accounting.AllocateTable{
		ID: svc.orderID(caller, ""), Node: accounting.NodeName(svc.Name), Reason: table.Reason, By: accounting.OwnerID(caller.User), Time: accounting.Instant(svc.Now()),
	}
	svc.refresh(ctx)
	rows, invalid := svc.completeRows(ctx, table.Rows)
	for _, r := range rows {
		order.Rows = append(order.Rows, r.AllocationRow)
	}
	did, err := svc.mayJudge(ctx, caller, audit.ActionAllocate, fmt.Sprintf("budgets:a table of %d rows", len(table.Rows)), order)
	if err = firstProblem(err, cmp.Or(svc.Require(feature.AllocationTables, "a table of allocations"), invalid)); err != nil {
		return answer, err
	}
	var enrolments []accounting.EnrolOwner
	if err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		enrolments, err = svc.enrolmentsFor(view, order, table.Labels)
		return cmp.Or(svc.compare(view, audit.Asker(caller), order, rows, &answer), err)
	}); err != nil {
		return answer, err
	}
	order.Rows, answer.Labelled = nil, len(enrolments)
	for _, change := range answer.Changes {
		order.Rows = append(order.Rows, change.After)
	}
	if _, err := accounting.Encode(order); err != nil && len(order.Rows) > 0 { // its rows are valid
		return answer, problem.New(problem.CodeInvalid, "%d changes are too many to be made at once; split the table into parts of 1,000 rows or fewer", len(order.Rows))
	}
	if table.DryRun || len(order.Rows)+len(enrolments) == 0 {
		return answer, nil
	}
	if len(order.Rows) > 0 {
		_, err = svc.order(ctx, did, order, order.ID, repeatTheTable)
	}
	if err == nil && len(enrolments) > 0 {
		err = svc.enrolAll(ctx, did, enrolments)
	}
	if err != nil {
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

// compare enters into an answer what a table would change, or refuses its first bad row.
func (svc *Service) compare(view accounting.View, asker accounting.Caller, table accounting.AllocateTable, rows []tableRow, answer *wire.AllocationChanges) error {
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
		change := wire.AllocationChange{Row: i, After: table.Rows[i], Beside: rows[i].beside}
		if known.Limit != accounting.Unlimited {
			change.Before = &accounting.AllocationRow{
				Owner: known.Owner, Period: known.Period, Start: known.Start, End: known.End, Limit: known.Limit, Amount: billing.QuantityOf(known.BudgetID, known.Allocated.Amount()),
				State: known.State,
			}
			if known.State == accounting.Withdrawn { // its amount is only what was in use then
				change.Before.Amount.Amount = 0
			}
		}
		if change.Before != nil && isUnchanged(*change.Before, change.After) {
			answer.Unchanged++
			continue
		}
		answer.Changes = append(answer.Changes, change)
		warnings, err := svc.warnOfLimit(view, asker, order)
		if err != nil {
			return err
		}
		warnings = append(warnings, warnOfState(known, order)...)
		if order.State != "" {
			known.State = order.State
			answer.Messages = append(answer.Messages, warnOfHolds(known)...)
		}
		if change.Beside != "" {
			warnings = append(warnings, fmt.Sprintf("this adds a grant for %s beside that for %s. %s", order.Period, change.Beside, choiceBetween(change.Beside, order.Period)))
		}
		for _, warning := range warnings {
			answer.Messages = append(answer.Messages, order.Owner.String()+": "+warning)
		}
	}
	if i, err := ledger.CheckTable(view, orders); err != nil {
		return atRow(i, err)
	}
	answer.Messages = append(answer.Messages, warnOfUnseen(view, rows)...)
	return nil
}

func isUnchanged(before, after accounting.AllocationRow) bool {
	switch after.State {
	case "":
		after.State = before.State
	case accounting.Open:
		after.State = ""
	}
	return before == after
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
