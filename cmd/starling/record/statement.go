package record

import (
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewStatement(a *cli.App) *cobra.Command {
	var owner, period string
	var how cli.Reading
	var sessions, all bool
	cmd := &cobra.Command{
		Use:   "statement",
		Short: "Show what was estimated, booked and charged in a semester",
		Long: `Show what was estimated, booked and charged in a semester, and what is left of
the allocations. If charges were corrected, discounted or refunded, a second
table shows how they add up:

  priced + corrected - discounted - refunded = charged + unbilled

Unbilled is the part that was not charged because of a hard limit.`,
		Example: `  starling statement
  starling statement --owner proposal:P-7 --period 2026B --jobs
  starling statement --owner proposal:P-7 -o csv > P-7.csv`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{cli.CSV: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if at, err := when.Parse(period, a.Now(), when.Back); err == nil {
				period = string(accounting.PeriodAt(at))
			}
			return a.Read(&how, func(c *client.Client) error {
				if a.Output == cli.CSV {
					return c.StatementCSV(cmd.Context(), owner, period, a.Out)
				}
				s, err := c.Statement(cmd.Context(), owner, period, all)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(s)
				}
				return printStatement(a, s, sessions || all)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&owner, "owner", "", "the owner: user:NAME, proposal:ID, programme:ID or tag:ID (default: you)")
	f.StringVar(&period, "period", "", "the semester, as 2026B, or a day in it (default: today)")
	f.BoolVar(&sessions, "jobs", false, "also show each job")
	f.BoolVar(&all, "all-pages", false, "list all jobs, not only the first page")
	cli.FlagAliases(cmd, map[string]string{"sessions": "jobs"})
	how.Flag(cmd)
	return cmd
}

func printStatement(a *cli.App, s *client.Statement, sessions bool) error {
	name := s.Owner.String()
	if s.Name != string(s.Owner.ID) {
		name = named(name, s.Name)
	}
	cli.Say(a.Out, "statement of %s for %s%s", display.Clean(name), display.Clean(string(s.Period)), span(s.Period))
	if len(s.Budgets) > 0 {
		cli.Say(a.Out, "")
		if err := a.WriteTable(budgetTable(s.Budgets, false), ""); err != nil {
			return err
		}
		explainOverdrafts(a, s.Budgets)
	}
	cli.Say(a.Out, "")
	nothing := "nothing was booked or charged"
	if s.Owner.Kind != accounting.KindUser && s.Owner.Kind != accounting.KindProposal {
		nothing = "the jobs are in the statements of the proposals and users who pay"
	}
	if err := printLines(a, s.Totals, nothing); err != nil {
		return err
	}
	if s.Archived > 0 {
		cli.Say(a.Out, "\narchived attempts, which are in these totals and no longer listed: %d", s.Archived)
	}
	if !sessions {
		return nil
	}
	for _, one := range s.Sessions {
		cli.Say(a.Out, "\njob %s  %s%s", display.Clean(string(one.Session)), display.Clean(string(one.Phase)), endText(one, a.Now()))
		if err := printLines(a, one.Lines, "nothing"); err != nil {
			return err
		}
	}
	a.More(string(s.Next))
	return nil
}

// printLines sets lines in a table, and adjustments in another.
func printLines(a *cli.App, lines []accounting.StatementLine, nothing string) error {
	if err := a.WriteTable(statementTable(lines), nothing); err != nil {
		return err
	}
	adjusted := adjustmentTable(lines)
	if adjusted.Len() == 0 {
		return nil
	}
	cli.Say(a.Out, "")
	return a.WriteTable(adjusted, "")
}

// span says from when to when a semester is, "" for other periods.
func span(period accounting.Period) string {
	start, end, known := period.Semester()
	if !known {
		return ""
	}
	return ", " + start.Format("January 2006") + " to " + end.AddDate(0, 0, -1).Format("January 2006")
}

func endText(s accounting.SessionStatement, now time.Time) string {
	if s.Ended.IsZero() {
		return ""
	}
	return "  " + display.Instant(s.Ended.Time(), now)
}

// measure is a resource with its unit: "monetary (EUR)".
func measure(name accounting.Resource, unit accounting.Unit) string {
	if unit == "" {
		return string(name)
	}
	return string(name) + " (" + string(unit) + ")"
}

func statementTable(lines []accounting.StatementLine) *display.Table {
	t := display.NewTable(
		display.Column{Name: "resource", Flexible: true},
		display.Column{Name: "estimated", Right: true},
		display.Column{Name: "quantity", Right: true},
		display.Column{Name: "charged", Right: true},
		display.Column{Name: "held", Right: true, Optional: true},
		display.Column{Name: "unbilled", Right: true, Optional: true},
	)
	for _, l := range lines {
		t.Add(measure(l.Resource, l.Unit), string(l.Estimated), string(l.Used), string(l.Charged), string(l.Held), string(l.Unbilled))
	}
	return t
}

// adjustmentTable has the lines of which anything was adjusted.
func adjustmentTable(lines []accounting.StatementLine) *display.Table {
	t := display.NewTable(
		display.Column{Name: "adjusted", Flexible: true},
		display.Column{Name: "priced", Right: true},
		display.Column{Name: "corrected", Right: true, Optional: true},
		display.Column{Name: "discounted", Right: true, Optional: true},
		display.Column{Name: "refunded", Right: true, Optional: true},
		display.Column{Name: "unbilled", Right: true, Optional: true},
		display.Column{Name: "charged", Right: true},
	)
	for _, l := range lines {
		if l.Priced == "" {
			continue
		}
		t.Add(measure(l.Resource, l.Unit), string(l.Priced), signed(l.Corrected, "+"), signed(l.Discounted, "-"), signed(l.Refunded, "-"),
			signed(l.Unbilled, "-"), string(l.Charged))
	}
	return t
}

// signed writes an amount with the sign with which it counts.
func signed(d accounting.Decimal, sign string) string {
	switch {
	case d == "" || d == "0":
		return ""
	case d[0] == '-':
		return string(d)
	}
	return sign + string(d)
}
