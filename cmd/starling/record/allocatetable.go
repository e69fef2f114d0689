package record

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/client"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/grants"
	"starling/cmd/starling/internal/spreadsheet"
)

// isTable tells a file from an owner whose amount was forgotten.
func isTable(name string) bool {
	_, err := os.Stat(name)
	return name == "-" || err == nil || slices.Contains([]string{".csv", ".tsv", ".txt", ".xlsx"}, strings.ToLower(filepath.Ext(name)))
}

func (o allocation) allocateTable(a *cli.App, cmd *cobra.Command, name string) error {
	table, err := o.readTable(a, cmd, name)
	if err != nil {
		return fmt.Errorf("%s: %w\nnothing was allocated", name, err)
	}
	for _, note := range table.Notes {
		cli.Say(a.Err, "%s: %s", name, note)
	}
	o.warnOfTitle(a, table)
	c, err := a.ConnectWithoutPayer()
	if err != nil {
		return err
	}
	send := func(dryRun bool) (*wire.AllocationChanges, error) {
		order := map[string]any{"rows": o.rowsOf(table), "reason": o.reason, "dryRun": dryRun}
		if o.labels {
			order["labels"] = labelsOf(table)
		}
		answer, err := c.AllocateTable(cmd.Context(), order)
		return answer, explainOldSite(atLine(err, name, table), "--labels", "/labels")
	}
	prompts := !o.dryRun && name != "-" && o.canConfirm(a)
	answer, err := send(o.dryRun || prompts)
	if err != nil {
		return err
	}
	if err := printChanges(a, answer); err != nil {
		return err
	}
	if prompts && len(answer.Changes)+answer.Labelled > 0 {
		if !confirmed(cmd.Context(), a, question(answer)) {
			return errors.New("nothing was allocated")
		}
		shown := answer.Messages
		if answer, err = send(false); err != nil {
			return err
		}
		warn(a, slices.DeleteFunc(answer.Messages, func(m string) bool { return slices.Contains(shown, m) }))
	}
	cli.Say(a.Err, "%s", outcome(answer))
	return nil
}

func (o allocation) readTable(a *cli.App, cmd *cobra.Command, name string) (grants.Table, error) {
	in := a.In
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return grants.Table{}, errors.Unwrap(err)
		}
		defer file.Close()
		in = file
	}
	options := grants.Options{Today: a.Now(), Labels: o.labels}
	if cmd.Flags().Changed("resource") {
		options.Resource = o.resource
	}
	if spreadsheet.IsWorkbook(name) {
		return grants.ReadWorkbook(in, o.sheet, options)
	}
	return grants.Read(in, options)
}

// warnOfTitle says so if rows go to today's semester, though the table's title names another.
func (o allocation) warnOfTitle(a *cli.App, table grants.Table) {
	today := accounting.PeriodAt(a.Now())
	isUndated := func(r grants.Row) bool {
		return cmp.Or(r.Period, o.period) == "" && cmp.Or(r.Start, r.End, o.start, o.end).IsZero()
	}
	if table.TitlePeriod != "" && table.TitlePeriod != today && slices.ContainsFunc(table.Rows, isUndated) {
		cli.Say(a.Err, "warning: the title names %s, but rows without dates are for %s; add --period %[1]s", table.TitlePeriod, today)
	}
}

// rowsOf lets the flags fill in what the rows leave out.
func (o allocation) rowsOf(table grants.Table) (rows []map[string]any) {
	for _, r := range table.Rows {
		amount := map[string]any{"name": r.Resource, "amount": r.Amount}
		row := map[string]any{"owner": r.Owner.String(), "amount": amount, "period": cmp.Or(r.Period, o.period), "limit": r.Limit}
		if r.Unit != "" {
			amount["unit"] = r.Unit
		}
		if r.Limit == "" && o.soft {
			row["limit"] = accounting.Soft
		}
		setDates(row, cmp.Or(r.Start, o.start), cmp.Or(r.End, o.end))
		rows = append(rows, row)
	}
	return rows
}

func labelsOf(table grants.Table) (labels []wire.RowLabel) {
	for i, r := range table.Rows {
		labels = append(labels, wire.RowLabel{Row: i, Title: r.Title, Investigator: r.Investigator})
	}
	return labels
}

// atLine names the line of the row that a node has refused.
func atLine(err error, name string, table grants.Table) error {
	refused, is := errors.AsType[*client.Problem](err)
	if !is {
		return err
	}
	place, isRow := strings.CutPrefix(refused.Field, "/rows/")
	place, _, _ = strings.Cut(place, "/")
	i, unread := strconv.Atoi(place)
	if !isRow || unread != nil || i < 0 || i >= len(table.Rows) {
		return err
	}
	return fmt.Errorf("%s: line %d: %s\nnothing was allocated", name, table.Rows[i].Line, refused.Detail)
}

func warn(a *cli.App, messages []string) {
	for _, m := range messages {
		cli.Say(a.Err, "warning: %s", display.Clean(m))
	}
}

func printChanges(a *cli.App, answer *wire.AllocationChanges) error {
	defer warn(a, answer.Messages)
	if a.ForPrograms() {
		return a.WriteDocument(answer)
	}
	t := display.NewTable(
		display.Column{Name: "owner"}, display.Column{Name: "period"}, display.Column{Name: "was", Right: true}, display.Column{Name: "granted", Right: true},
		display.Column{Name: "unit"}, display.Column{Name: "first day"}, display.Column{Name: "last day"},
	)
	amount := func(r accounting.AllocationRow) string {
		return export.AmountCell(accounting.BudgetOf(r.Owner, r.Period, r.Amount), r.Amount.Amount.Format(r.Amount.Unit))
	}
	for _, change := range answer.Changes {
		after, was := change.After, "new"
		var notes []string
		if before := change.Before; before != nil {
			was = amount(*before)
			if before.Start != after.Start || before.End != after.End {
				notes = append(notes, "it was from "+before.Start.Time().Format(time.DateOnly)+" to "+lastDay(before.End))
			}
			if before.Limit != after.Limit {
				notes = append(notes, "it was a "+string(before.Limit)+" limit")
			}
		}
		if after.State == accounting.Withdrawn {
			notes = append(notes, "withdrawn: what is used stays charged")
		} else if change.Before != nil && change.Before.State == accounting.Stopped {
			notes = append(notes, "it stays stopped")
		}
		if after.Limit == accounting.Soft {
			notes = append(notes, "a soft limit")
		}
		t.Add(ownerCell(after.Owner), string(after.Period), was, amount(after), accounting.BudgetOf(after.Owner, after.Period, after.Amount).UnitName(),
			after.Start.Time().Format(time.DateOnly), lastDay(after.End))
		addNotes(t, notes)
	}
	if t.Len() == 0 {
		return nil
	}
	return a.WriteTable(t, "")
}

func question(answer *wire.AllocationChanges) string {
	asked := "Make " + display.Many(len(answer.Changes), "change")
	second := len(slices.DeleteFunc(slices.Clone(answer.Changes), func(c wire.AllocationChange) bool { return c.Beside == "" }))
	if second > 0 {
		asked += ", and add " + display.Many(second, "second grant")
	}
	if answer.Labelled > 0 {
		asked += ", and label " + display.Many(answer.Labelled, "proposal")
	}
	return asked + "?"
}

func outcome(answer *wire.AllocationChanges) string {
	if len(answer.Changes)+answer.Labelled == 0 {
		return "nothing to change: the allocations are as the table says"
	}
	verb, end := "", ""
	if !answer.Applied {
		verb, end = "would be ", "; nothing was allocated"
	}
	said := fmt.Sprintf("%s %smade, and %d unchanged", display.Many(len(answer.Changes), "change"), verb, answer.Unchanged)
	if answer.Labelled > 0 {
		said += fmt.Sprintf("; %s %slabelled", display.Many(answer.Labelled, "proposal"), verb)
	}
	return said + end
}

// confirmed asks a question that needs a yes.
func confirmed(ctx context.Context, a *cli.App, question string) bool {
	fmt.Fprintf(a.Err, "%s [y/N] ", question)
	line, _ := bufio.NewReader(cli.Interruptible(ctx, a.In)).ReadString('\n') // no answer is a no
	return slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(line)))
}
