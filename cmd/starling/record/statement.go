package record

import (
	"cmp"
	"slices"
	"strings"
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
		Long: `Show how much your jobs were charged in a semester, which resources they used,
and how much is left of your allocations. If charges were corrected, discounted
or refunded, another table shows how the amounts add up:

  priced + corrected - discounted - refunded = charged + unbilled

Unbilled is the part that was not charged because of a hard limit.` + beginWithBudgets,
		Example: `  starling statement
  starling statement --proposal P-7 --period 2026B --jobs
  starling statement --proposal P-7 -o csv > P-7.csv`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{cli.CSV: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if at, err := when.Parse(period, a.Now(), when.Back); err == nil {
				period = string(accounting.PeriodAt(at))
			}
			owner = a.OwnerOr(owner)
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
				if s.Owner.Kind == accounting.KindProposal {
					defer nameOtherAllocations(a, s, allocationsOf(cmd.Context(), c, s.Owner))
				}
				return printStatement(a, s, sessions || all)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&owner, "owner", "", "the owner: user:NAME, proposal:ID, programme:ID or tag:ID (default: you)")
	f.StringVar(&period, "period", "", "the semester, such as 2026B, or a date in the semester (default: today's, or that of the allocation in force)")
	f.BoolVar(&sessions, "jobs", false, "also show each job")
	f.BoolVar(&all, "all-pages", false, "list all jobs, not only the first page")
	cli.FlagAliases(cmd, map[string]string{"sessions": "jobs"})
	how.Flag(cmd)
	return cmd
}

// nameOtherAllocations names those of other periods that count in a statement's semester, or that are still to come if it has none.
func nameOtherAllocations(a *cli.App, s *client.Statement, all []client.Budget) {
	start, end, isSemester := s.Period.Semester()
	for _, b := range all {
		if isSemester && b.Period != s.Period && b.End > accounting.At(start) && (b.Start < accounting.At(end) || len(s.Budgets) == 0) {
			cli.Say(a.Err, "%s has %s %s until %s; their use is in the statement with --period %s", b.Owner, b.Round(asShown(b).Allocated), b.UnitName(), lastDay(b.End), b.Period)
		}
	}
}

func printStatement(a *cli.App, s *client.Statement, sessions bool) error {
	if a.OutWidth > 0 {
		cli.Say(a.Out, "%s\n", display.Clean(chargedText(s)))
	}
	name := s.Owner.String()
	if s.Name != string(s.Owner.ID) {
		name = named(name, s.Name)
	}
	cli.Say(a.Out, "statement of %s for %s%s", display.Clean(name), display.Clean(string(s.Period)), span(s))
	if len(s.Budgets) > 0 {
		cli.Say(a.Out, "")
		if err := printBudgetTable(a, s.Budgets, false, ""); err != nil {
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
	switch {
	case a.OutWidth == 0:
	case s.Owner.Kind == accounting.KindProposal:
		cli.Say(a.Err, "for each member's use, see `starling budgets --proposal %s`; by month, `starling charges --proposal %[1]s --by user`", display.ShellWord(string(s.Owner.ID)))
	case len(s.Totals) == 0:
		cli.Say(a.Err, "this is the statement of %s"+seeBudgets, s.Owner)
	}
	if !sessions {
		return nil
	}
	for _, one := range s.Sessions {
		user := ""
		if s.Owner.Kind == accounting.KindProposal {
			user = "  " + string(one.User)
		}
		cli.Say(a.Out, "\njob %s  %s%s%s", display.Clean(string(one.Session)), display.Clean(string(one.Phase)), endText(one, a.Now()), user)
		if err := printLines(a, one.Lines, "nothing"); err != nil {
			return err
		}
	}
	a.More(string(s.Next))
	return nil
}

// chargedText says how much was charged and is held: of what is allocated in the period, or else of money.
func chargedText(s *client.Statement) string {
	var lines []accounting.StatementLine
	for _, b := range s.Budgets {
		if b.Limit != accounting.Unlimited || b.Resource == accounting.Monetary { // a programme has no totals
			lines = append(lines, accounting.StatementLine{Resource: b.Resource, Unit: b.Unit, Charged: b.Charged, Held: b.Held})
		}
	}
	if len(lines) == 0 || s.Owner.Kind == accounting.KindUser { // her totals also have what her proposals have paid
		lines = slices.DeleteFunc(slices.Clone(s.Totals), func(l accounting.StatementLine) bool {
			isAllocated := slices.ContainsFunc(lines, func(b accounting.StatementLine) bool { return b.Resource == l.Resource })
			return !isAllocated && (len(lines) > 0 || l.Resource != accounting.Monetary)
		})
	}
	var charged, held []string
	for _, l := range lines {
		in := accounting.BudgetID{Resource: l.Resource, Unit: l.Unit}
		charged = append(charged, in.Round(l.Charged)+" "+in.UnitName())
		if in.Value(l.Held) != 0 {
			held = append(held, in.Round(l.Held)+" "+in.UnitName())
		}
	}
	text := "Charged: " + cmp.Or(strings.Join(charged, " and "), "nothing") + " in " + string(s.Period) + "."
	if len(held) > 0 {
		text += " Unfinished jobs hold another " + strings.Join(held, " and ") + "."
	}
	return text
}

// rounded returns lines as people read them.
func rounded(lines []accounting.StatementLine) []accounting.StatementLine {
	lines = slices.Clone(lines)
	for i := range lines {
		l := &lines[i]
		in := accounting.BudgetID{Resource: l.Resource, Unit: l.Unit}
		for _, d := range []*accounting.Decimal{&l.Estimated, &l.Held, &l.Used, &l.Charged, &l.Unbilled, &l.Priced, &l.Corrected, &l.Discounted, &l.Refunded} {
			if *d != "" {
				*d = accounting.Decimal(in.Round(*d))
			}
		}
		if hours := accounting.HourName(l.Resource, l.Unit); hours != "" {
			l.Resource, l.Unit = accounting.Resource(hours), ""
		}
	}
	return lines
}

// splitMeters separates the lines that have a charge or an estimate, money first, from those that only count usage.
func splitMeters(lines []accounting.StatementLine) (billed []accounting.StatementLine, meters []accounting.Quantity) {
	var others []accounting.StatementLine
	for _, l := range lines {
		used, err := accounting.NewQuantity(l.Resource, string(l.Used), l.Unit)
		switch {
		case l.Resource == accounting.Monetary:
			billed = append(billed, l)
		case err == nil && l == accounting.StatementLine{Resource: l.Resource, Unit: l.Unit, Used: l.Used}:
			meters = append(meters, used)
		default:
			others = append(others, l)
		}
	}
	return append(billed, others...), meters
}

// printLines writes a statement's lines. At a terminal, the charges come first and the meters follow as text.
func printLines(a *cli.App, lines []accounting.StatementLine, nothing string) error {
	billed, meters := splitMeters(lines)
	if a.OutWidth == 0 || len(billed) == 0 {
		return printTables(a, lines, nothing)
	}
	if err := printTables(a, rounded(billed), nothing); err != nil || len(meters) == 0 {
		return err
	}
	booked, measured := display.Resources(meters)
	cli.Say(a.Out, "")
	cli.Label(a.Out, a.OutWidth, len("measured  "), "booked", booked)
	cli.Label(a.Out, a.OutWidth, len("measured  "), "measured", measured)
	return nil
}

// printTables sets lines in a table, and adjustments in another.
func printTables(a *cli.App, lines []accounting.StatementLine, nothing string) error {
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

// span names the months of a semester's grants, or without any those of the semester; "" for other periods.
func span(s *client.Statement) string {
	start, end, known := s.Period.Semester()
	if !known {
		return ""
	}
	var bounds []accounting.Instant
	for _, b := range s.Budgets {
		if b.Limit != accounting.Unlimited && b.Start != 0 && b.End != 0 {
			bounds = append(bounds, b.Start, b.End)
		}
	}
	if len(bounds) > 0 {
		start, end = slices.Min(bounds).Time(), slices.Max(bounds).Time()
	}
	return ", " + start.Format("January 2006") + " to " + accounting.LastDay(accounting.At(end)).Format("January 2006")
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
		display.Column{Name: "quantity", Right: true, Pipe: true},
		display.Column{Name: "quantity", Right: true, Terminal: true, Optional: true},
		display.Column{Name: "charged", Right: true},
		display.Column{Name: "held", Right: true, Optional: true},
		display.Column{Name: "unbilled", Right: true, Optional: true},
	)
	for _, l := range lines {
		t.Add(measure(l.Resource, l.Unit), string(l.Estimated), string(l.Used), string(l.Used), string(l.Charged), string(l.Held), string(l.Unbilled))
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
