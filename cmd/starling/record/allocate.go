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
	"starling/cmd/starling/internal/spreadsheet"
	"starling/cmd/starling/internal/when"
)

// allocation is what the flags of `allocate` say.
type allocation struct {
	period, resource, reason, key, sheet    string
	start, end, lastDay                     time.Time
	soft, dryRun, yes, stop, resume, labels bool
}

func NewAllocate(a *cli.App) *cobra.Command {
	var o allocation
	cmd := &cobra.Command{
		Use:   "allocate (OWNER AMOUNT [UNIT] | OWNER --stop | TABLE) --reason TEXT",
		Short: "Raise or lower an allocation, or set many from a table",
		Long: `Raise or lower the amount that OWNER may be charged in a semester. OWNER is a
user, a proposal, a programme or a time allocation group. This command is for operators
and accountants.

AMOUNT is added to OWNER's allocation; a negative amount lowers the
allocation. UNIT is a currency, core-hours or GPU-hours. The default unit is the
node's currency. To allocate another resource, such as energy, use --resource.

TABLE is an .xlsx or CSV file, or - for CSV on the standard input, with the columns
"proposal" and "core-hours", and optionally "first day" and "last day". Its amounts are
totals, so repeating a table changes nothing. The command shows what would change, and
takes all rows or none. Flags apply where a row has no value of its own.

The allocation is a hard limit unless you give --soft. Sites refuse jobs that would
exceed a hard limit. A hard limit can't be lower than the amount already charged plus
the amounts held for unfinished jobs and set aside by sites.
The limit of a programme or a time allocation group
(TAG) applies to all its proposals together (see starling enrol).

--stop makes all sites refuse OWNER's new jobs, and keeps the amounts. Jobs that were
accepted still run. --resume undoes it. A total of 0 in a table withdraws a grant.

An allocation belongs to the site that first granted it. Other nodes forward your change
to that site, so you must be an accountant or operator of that site.`,
		Example: `  starling allocate 2027A.csv --reason "TAC, 12 December"
  starling allocate proposal:P-7 100 EUR --reason "TAC, 12 June"
  starling allocate proposal:P-7 50000 core-hours --reason "TAC, 12 June"
  starling allocate proposal:P-7 --reason "returned" -- -20 EUR
  starling allocate programme:surveys 500 kWh --resource energy --soft --reason "green plan"`,
		Args: func(_ *cobra.Command, args []string) error {
			if o.state() != "" {
				if len(args) != 1 {
					return cli.Usage("--stop and --resume take only an owner, as in `starling allocate proposal:P-7 --stop --reason TEXT`")
				}
				return nil
			}
			if len(args) < 1 || len(args) > 3 || len(args) == 1 && !isTable(args[0]) {
				return cli.Usage("give an owner and an amount, as in `starling allocate proposal:P-7 100 EUR`, or an .xlsx or CSV file; the amount 0 changes only the dates")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.state() != "" {
				return o.setState(cmd.Context(), a, args[0])
			}
			if !o.lastDay.IsZero() {
				o.end = o.lastDay.Truncate(24*time.Hour).AddDate(0, 0, 1)
			}
			if o.lastDay.IsZero() && o.end.Equal(o.end.Truncate(24*time.Hour)) && o.end.Day() != 1 { // the first of a month is rarely meant as a last day
				cli.Say(a.Err, "warning: it ends when %s begins; --last-day would include that day", o.end.Format(time.DateOnly))
			}
			if o.sheet != "" && !spreadsheet.IsWorkbook(args[0]) {
				return cli.Usage("--sheet is for an .xlsx file")
			}
			if len(args) == 1 {
				return o.allocateTable(a, cmd, args[0])
			}
			if o.dryRun {
				return cli.Usage("--dry-run is for a table")
			}
			if o.labels {
				return cli.Usage("--labels is for a table; starling enrol labels one proposal")
			}
			return o.allocate(a, cmd, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.reason, "reason", "", "the reason, which is recorded")
	f.StringVar(&o.period, "period", "", "the semester, such as 2026B (default: the current one; in a table, that of a row's dates)")
	f.StringVar(&o.resource, "resource", string(accounting.Monetary), "the resource: monetary, core-hours, energy, carbon, …")
	f.BoolVar(&o.soft, "soft", false, "allow the limit to be exceeded")
	f.Var(a.Time(&o.start, when.Forward), "start", "start of the period, such as 2026-09-01 (default: the semester's start)")
	f.Var(a.Time(&o.lastDay, when.Forward), "last-day", "last day of the period, such as 2027-06-30 (default: the semester's last day)")
	f.Var(a.Time(&o.end, when.Forward), "end", "the moment at which the period ends; a date means the beginning of that day")
	f.StringVar(&o.key, "key", "", "any text that identifies this change. If you repeat the change with the same key, the change is not applied twice. A table needs none")
	f.StringVar(&o.sheet, "sheet", "", "the sheet of an .xlsx file, if several are filled")
	f.BoolVar(&o.dryRun, "dry-run", false, "only show what a table would change")
	f.BoolVar(&o.labels, "labels", false, `also record a table's columns "title" and "PI" or "investigator"`)
	f.BoolVar(&o.yes, "yes", false, "at a terminal, don't ask before a table is applied")
	f.BoolVar(&o.stop, "stop", false, "refuse all new jobs of OWNER until its grants end, or are resumed")
	f.BoolVar(&o.resume, "resume", false, "undo --stop")
	cmd.MarkFlagsMutuallyExclusive("end", "last-day")
	for _, other := range []string{"resource", "soft", "start", "end", "last-day", "key", "sheet", "dry-run", "labels"} {
		cmd.MarkFlagsMutuallyExclusive("stop", "resume", other)
	}
	_ = cmd.MarkFlagRequired("reason")
	return cmd
}

func (o allocation) allocate(a *cli.App, cmd *cobra.Command, args []string) error {
	owner, err := ownerOf(args[0])
	if err != nil {
		return err
	}
	number, err := accounting.ParseAmount(args[1], "")
	if err != nil {
		return cli.Usage("%q is not an amount, as 100 or -12.5", args[1])
	}
	c, err := a.ConnectWithoutPayer()
	if err != nil {
		return err
	}
	period := cmp.Or(accounting.Period(o.period), accounting.PeriodAt(a.Now()))
	var existing []client.Budget // of the period, for the amount 0
	if number == 0 {
		existing = slices.DeleteFunc(allocationsOf(cmd.Context(), c, owner), func(b client.Budget) bool { return b.Period != period })
	}
	redates := number == 0 && !cmp.Or(o.start, o.end).IsZero()
	if redates && len(args) == 2 && !cmd.Flags().Changed("resource") && len(existing) > 0 && !slices.ContainsFunc(existing, o.isMeant("")) {
		o.resource, args = string(existing[0].Resource), append(args, string(existing[0].Unit)) // a new limit of 0 in money would refuse all jobs
	}
	unit := strings.Join(args[2:], "")
	meant := slices.IndexFunc(existing, o.isMeant(unit))
	limit := accounting.Hard
	if o.soft || redates && !cmd.Flags().Changed("soft") && meant >= 0 && existing[meant].Limit == accounting.Soft {
		limit = accounting.Soft
	}
	amount := map[string]any{"name": o.resource, "amount": args[1]}
	if len(args) == 3 {
		amount["unit"] = unit
	}
	order := map[string]any{"owner": owner.String(), "amount": amount, "limit": limit, "reason": o.reason, "period": period}
	setDates(order, o.start, o.end)
	o.warnOfSlips(a, cmd, c, owner, args)
	answer, err := c.Allocate(cmd.Context(), order, o.key)
	if err != nil {
		return err
	}
	switch {
	case redates:
		warnOfOtherDates(a, cmd, answer.Budget, existing)
	case meant >= 0 && existing[meant].Limit == limit:
		cli.Say(a.Err, "adding 0 doesn't withdraw a grant: give it the total 0 in a table, or use --stop")
	}
	return printAllocation(a, answer)
}

// isMeant returns the test of whether an order in some unit is about a grant.
func (o allocation) isMeant(unit string) func(client.Budget) bool {
	resource := cmp.Or(accounting.ResourceOfHours(unit), accounting.ResourceOfHours(o.resource), accounting.Resource(o.resource))
	return func(b client.Budget) bool {
		return b.Resource == resource && (resource != accounting.Monetary || isIn(b, unit))
	}
}

// setDates adds to an order those of its dates that were given.
func setDates(order map[string]any, start, end time.Time) {
	for name, at := range map[string]time.Time{"start": start, "end": end} {
		if !at.IsZero() {
			order[name] = at.Format(time.RFC3339)
		}
	}
}

// canConfirm reports whether a person is there to confirm.
func (o allocation) canConfirm(a *cli.App) bool {
	return !o.yes && !a.ForPrograms() && a.ErrWidth > 0 && cli.AtTerminal(a.In)
}

func printAllocation(a *cli.App, answer *client.AllocationAnswer) error {
	warn(a, answer.Messages)
	if a.ForPrograms() {
		return a.WriteDocument(answer)
	}
	if answer.Duplicate {
		cli.Say(a.Err, "this was allocated before, with the same key; nothing has changed")
	}
	return printBudgets(a, []client.Budget{answer.Budget}, "")
}

// ownerOf reads kind:id; a bare name is a user's.
func ownerOf(text string) (owner accounting.Owner, err error) {
	if !strings.Contains(text, ":") {
		return accounting.User(accounting.OwnerID(text)), nil
	}
	if err := owner.UnmarshalText([]byte(text)); err != nil {
		return owner, cli.Usage("%q is not an owner; write proposal:ID, programme:ID, tag:ID, group:ID or user:NAME", text)
	}
	return owner, nil
}
