package record

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// printBudgets writes one table. If the terminal is too narrow for that table, each owner gets a heading and a table of
// its own, so that no name is cut.
func printBudgets(a *cli.App, budgets []client.Budget, nothing string) error {
	var uncut strings.Builder
	if err := roundedTable(budgets, true, a.Now()).Write(&uncut, math.MaxInt32); err != nil {
		return err
	}
	isTooWide := func(line string) bool {
		return !strings.HasPrefix(line, " ") && utf8.RuneCountInString(line) > a.OutWidth
	} // notes are wrapped
	if a.OutWidth == 0 || !slices.ContainsFunc(strings.Split(uncut.String(), "\n"), isTooWide) || len(budgets) == 0 {
		return printBudgetTable(a, budgets, true, nothing)
	}
	for gap := ""; len(budgets) > 0; gap = "\n" {
		first, n := budgets[0], 1
		for n < len(budgets) && budgets[n].Owner == first.Owner {
			n++
		}
		cli.Say(a.Out, "%s%s", gap, display.Clean(named(ownerCell(first.Owner), first.OwnerName)))
		if err := printBudgetTable(a, budgets[:n], false, ""); err != nil {
			return err
		}
		budgets = budgets[n:]
	}
	return nil
}

// printBudgetTable lists budgets, with their owners if whose is set.
func printBudgetTable(a *cli.App, budgets []client.Budget, whose bool, nothing string) error {
	if a.OutWidth > 0 {
		return a.WriteTable(roundedTable(budgets, whose, a.Now()), nothing)
	}
	for _, b := range budgets { // scripts count the columns, so a last day that the period doesn't tell is said beside them
		if _, end, _ := b.Period.Semester(); b.End != 0 && b.End != accounting.At(end) && b.Owner.Kind != accounting.KindMember {
			cli.Say(a.Err, "the last day of %s's %s for %s is %s", b.Owner, b.UnitName(), b.Period, lastDay(b.End))
		}
	}
	return a.WriteTable(exactTable(budgets, whose), nothing)
}

func lastDay(end accounting.Instant) string {
	if end == 0 {
		return ""
	}
	return accounting.LastDay(end).Format(time.DateOnly)
}

// ownerCell leaves out the kind of a proposal, which most owners are.
func ownerCell(o accounting.Owner) string {
	if o.Kind == accounting.KindUser {
		return o.String()
	}
	return o.Called("")
}

// asShown gives a withdrawn grant nothing: its amount is only what was in use then.
func asShown(b client.Budget) client.Budget {
	if b.State == accounting.Withdrawn {
		b.Allocated, b.Entrusted, b.Left = "0", "0", "0"
	}
	return b
}

func roundedTable(budgets []client.Budget, whose bool, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "owner", Optional: true},
		display.Column{Name: "period", Optional: true},
		display.Column{Name: "granted", Right: true, Optional: true},
		display.Column{Name: "unit", Flexible: !whose},
		display.Column{Name: "used", Right: true},
		display.Column{Name: "%", Right: true, Optional: true},
		display.Column{Name: "held", Right: true},
		display.Column{Name: "left", Right: true, Optional: true},
		display.Column{Name: "last day", Optional: true},
	)
	for _, b := range budgets {
		owner, granted, percent, left := "", "", "", ""
		if whose {
			owner = ownerCell(b.Owner)
		}
		if b.Limit != accounting.Unlimited {
			granted, left = b.Round(asShown(b).Allocated), text.Grouped(b.Available())
		}
		if part, has := b.PartUsed(); has {
			percent = fmt.Sprint(accounting.Percent(part))
		}
		t.Add(owner, string(b.Period), granted, b.UnitName(), b.Round(b.Charged), percent, b.Round(b.Held), left, lastDay(b.End))
		notes := notesOn(b, whose, b.Round)
		if b.Limit == accounting.Soft {
			notes = append(notes, "a soft limit")
		}
		if start, _, _ := b.Period.Semester(); b.Start.Time().After(now) && b.Start != accounting.At(start) {
			notes = append(notes, "from "+b.Start.Time().Format(time.DateOnly))
		}
		addNotes(t, notes)
	}
	return t
}

// exactTable is for scripts, and stays as it was released.
func exactTable(budgets []client.Budget, whose bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "owner", Optional: true},
		display.Column{Name: "period", Optional: true},
		display.Column{Name: "budget"},
		display.Column{Name: "limit"},
		display.Column{Name: "allocated", Right: true},
		display.Column{Name: "charged", Right: true},
		display.Column{Name: "held", Right: true},
		display.Column{Name: "nodes", Right: true, Optional: true},
		display.Column{Name: "left", Right: true},
	)
	for _, b := range budgets {
		b = asShown(b)
		owner, period, entrusted := b.Owner.String(), string(b.Period), b.Entrusted
		if !whose {
			owner, period = "", ""
		}
		if entrusted == "0" {
			entrusted = ""
		}
		amount := func(d accounting.Decimal) string { return export.AmountCell(b.BudgetID, d) }
		t.Add(owner, period, cmp.Or(accounting.HourName(b.Resource, b.Unit), measure(b.Resource, b.Unit)), string(b.Limit),
			amount(b.Allocated), amount(b.Charged), amount(b.Held), amount(entrusted), amount(b.Left))
		addNotes(t, notesOn(b, whose, amount))
	}
	return t
}

func notesOn(b client.Budget, whose bool, amount func(accounting.Decimal) string) (notes []string) {
	if whose && b.OwnerName != "" {
		notes = append(notes, b.OwnerName)
	}
	if b.Investigator != "" {
		notes = append(notes, "investigator: "+b.Investigator)
	}
	if b.Unseen {
		notes = append(notes, waitsForJob)
	}
	switch {
	case b.State == accounting.Withdrawn && b.Owner.Kind == accounting.KindMember: // as `limit` calls it
		notes = append(notes, string(accounting.Stopped))
	case b.State != "":
		notes = append(notes, string(b.State))
	}
	if b.Overrun != "" {
		notes = append(notes, "overrun: "+amount(b.Overrun)+" more were due, and are unbilled")
	}
	if b.Use != nil {
		notes = append(notes, "by site: "+useText(b.Use, amount))
	}
	return notes
}

func useText(use *accounting.BudgetUse, amount func(accounting.Decimal) string) string {
	var parts []string
	for _, site := range slices.Sorted(maps.Keys(use.Sites)) {
		parts = append(parts, string(site)+" "+amount(use.Sites[site]))
	}
	if use.Archived != "" {
		parts = append(parts, "archived "+amount(use.Archived))
	}
	return cmp.Or(strings.Join(parts, ", "), "nothing yet")
}

func addNotes(t *display.Table, notes []string) {
	if len(notes) > 0 {
		t.Below(strings.Join(notes, "; "))
	}
}
