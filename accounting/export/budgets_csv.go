package export

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"time"

	"starling/accounting"
)

// BudgetRow is a budget as a committee reads it.
type BudgetRow struct {
	accounting.BudgetID
	OwnerName, Investigator string
	Limit                   accounting.Limit
	State                   accounting.State
	Start, End              accounting.Instant
	// Left includes what sites have set aside.
	Granted, Used, Held, Left accounting.Decimal
	Use                       *accounting.BudgetUse
}

// shown gives a withdrawn grant nothing: its amount is only what was in use then.
func (b BudgetRow) shown() BudgetRow {
	if b.State == accounting.Withdrawn {
		b.Granted, b.Left = "0", "0"
	}
	return b
}

// RowOf returns the row of a budget.
func RowOf(b accounting.Budget) (BudgetRow, error) {
	row := BudgetRow{
		BudgetID: b.BudgetID, OwnerName: b.OwnerName, Investigator: b.Investigator, Limit: b.Limit, State: b.State, Start: b.Start, End: b.End,
		Granted: b.Allocated.Format(b.Unit), Used: b.Charged.Format(b.Unit), Held: b.Held.Format(b.Unit), Use: b.Use,
	}
	if b.Limit == accounting.Unlimited {
		return row, nil
	}
	left, err := b.Left()
	row.Left = left.Format(b.Unit).Plus(b.Entrusted.Format(b.Unit))
	return row, err
}

// WriteBudgetsCSV writes a table that `starling allocate` can read again. Columns are only ever added, at the end.
func WriteBudgetsCSV(to io.Writer, budgets []BudgetRow) error {
	rows := [][]string{{"owner", "name", "period", "resource", "unit", "limit", "granted", "used", "held", "left", "percent", "firstDay", "lastDay", "startsAt", "endsAt", "state", "investigator"}}
	for _, b := range budgets {
		row := slices.Concat([]string{Text(b.Owner.String()), Text(b.OwnerName), Text(string(b.Period))}, ResourceCells(b.BudgetID), []string{string(b.Limit)})
		b = b.shown()
		for _, amount := range []accounting.Decimal{b.Granted, b.Used, b.Held, b.Left} {
			row = append(row, AmountCell(b.BudgetID, amount))
		}
		rows = append(rows, append(row, b.percentCell(), b.firstDay(), b.lastDay(),
			instantCell(b.Start), instantCell(b.End), b.stateCell(), Text(b.Investigator)))
	}
	return writeCSV(to, rows)
}

func (b BudgetRow) firstDay() string { return b.Start.Time().Format(time.DateOnly) }

func (b BudgetRow) lastDay() string {
	if b.End == 0 {
		return ""
	}
	return accounting.LastDay(b.End).Format(time.DateOnly)
}

func (b BudgetRow) stateCell() string { return string(cmp.Or(b.State, accounting.Open)) }

func instantCell(at accounting.Instant) string {
	if at == 0 {
		return ""
	}
	return at.String()
}

func (b BudgetRow) percentCell() string {
	part, has := accounting.PartUsed(b.Value(b.Used), b.Value(b.Granted), b.State)
	if !has {
		return ""
	}
	return strconv.FormatFloat(100*part, 'f', 2, 64)
}

// ResourceCells are the resource and the unit of AmountCell.
func ResourceCells(in accounting.BudgetID) []string {
	if hours := accounting.HourName(in.Resource, in.Unit); hours != "" {
		return []string{hours, "h"}
	}
	return []string{Text(string(in.Resource)), Text(string(in.Unit))}
}

// AmountCell has all digits of an amount, in the unit in which it is allocated.
func AmountCell(in accounting.BudgetID, amount accounting.Decimal) string {
	if accounting.HourName(in.Resource, in.Unit) != "" {
		return string(amount.Hours())
	}
	return string(amount)
}
