package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// warnOfSlips names a likely slip in `allocate OWNER AMOUNT [UNIT]`. It asks nothing: scripts may rely on the defaults,
// and run at terminals too.
func (o allocation) warnOfSlips(a *cli.App, cmd *cobra.Command, c *client.Client, owner accounting.Owner, args []string) {
	var slips []string
	meant := owner
	existing := allocationsOf(cmd.Context(), c, owner)
	if !strings.Contains(args[0], ":") && len(existing) == 0 {
		proposal := accounting.Proposal(owner.ID)
		existing = allocationsOf(cmd.Context(), c, proposal)
		if len(existing) > 0 {
			meant = proposal
			slips = append(slips, fmt.Sprintf("%s means the user of that name, not %s", owner.ID, proposal))
		}
	}
	unit := strings.Join(args[2:], "")
	switch {
	case cmd.Flags().Changed("resource"), o.resource != string(accounting.Monetary):
	case accounting.IsBareHours(unit): // the node refuses it
		unit, slips = "core-hours", append(slips, "hours may be core-hours or GPU-hours")
	case len(existing) > 0 && !slices.ContainsFunc(existing, func(b client.Budget) bool { return isIn(b, unit) }) && !isHoursBeside(existing, unit):
		slips = append(slips, fmt.Sprintf("%s has its allocation in %s, and this adds a second limit in %s", meant, existing[0].UnitName(), cmp.Or(unit, "money")))
		unit = unitWords(existing[0].BudgetID)
	}
	period, why := o.likelyPeriod(existing, a.Now())
	if period != "" {
		slips = append(slips, why)
	}
	if len(slips) == 0 {
		return
	}
	fmt.Fprintf(a.Err, "warning: %s. Did you mean:\n  %s\n", strings.Join(slips, "; "), corrected(cmd, meant, args[1], unit, period)) // unwrapped, for pasting
}

// warnOfOtherDates names the grants of a period that an order for new dates has left as they were.
func warnOfOtherDates(a *cli.App, cmd *cobra.Command, changed client.Budget, grants []client.Budget) {
	for _, b := range grants {
		if b.BudgetID != changed.BudgetID && (b.Start != changed.Start || b.End != changed.End) && !cmd.Flags().Changed("resource") && !cmd.Flags().Changed("key") {
			fmt.Fprintf(a.Err, "its %s keep their dates. To change those too:\n  %s\n", b.UnitName(), corrected(cmd, b.Owner, "0", unitWords(b.BudgetID), ""))
		}
	}
}

// likelyPeriod returns another period than today's, if that seems to be meant.
func (o allocation) likelyPeriod(existing []client.Budget, now time.Time) (period accounting.Period, why string) {
	today := accounting.PeriodAt(now)
	changesTodays := func(b client.Budget) bool {
		return b.Period == today && (o.start.IsZero() || b.Start == accounting.At(o.start) || b.End == accounting.At(o.end))
	}
	switch current := currentAllocations(existing, "", now); {
	case o.period != "" || slices.ContainsFunc(existing, changesTodays):
	case !o.start.IsZero() && !o.end.IsZero():
		period = accounting.PeriodAt(o.start.Add(o.end.Sub(o.start) / 2))
		why = fmt.Sprintf("these dates lie mostly in %s, and this allocates for %s", period, today)
	case len(current) > 0:
		period = current[0].Period
		why = fmt.Sprintf("%s has its allocation for %s, and this adds one for %s", current[0].Owner, period, today)
	}
	if period == today {
		return "", ""
	}
	return period, why
}

// allocationsOf returns none if they can't be read: the order itself then says why.
func allocationsOf(ctx context.Context, c *client.Client, owner accounting.Owner) []client.Budget {
	list, _ := c.Budgets(ctx, client.AccountFilter{Owner: owner.String()}, true)
	slices.SortStableFunc(list.Budgets, func(x, y client.Budget) int { return cmp.Compare(y.End, x.End) })
	return list.Budgets
}

// isIn reports whether a budget is counted in a unit as it was typed. No unit is money.
func isIn(b client.Budget, unit string) bool {
	if hours := accounting.ResourceOfHours(unit); hours != "" {
		return b.Resource == hours
	}
	return unit == "" && b.Resource == accounting.Monetary || strings.EqualFold(unit, string(b.Unit))
}

// isHoursBeside reports whether GPU-hours are added to core-hours, or the reverse, as committees do.
func isHoursBeside(existing []client.Budget, unit string) bool {
	return accounting.ResourceOfHours(unit) != "" && accounting.HourName(existing[0].Resource, existing[0].Unit) != ""
}

// unitWords is how `allocate` is told a budget's unit.
func unitWords(in accounting.BudgetID) string {
	if in.Resource == accounting.Monetary || accounting.HourName(in.Resource, in.Unit) != "" {
		return display.ShellWord(in.UnitName())
	}
	return display.ShellWord(string(in.Unit)) + " --resource " + display.ShellWord(string(in.Resource))
}

// corrected is the command that was typed, with another owner and unit, and perhaps a period.
func corrected(cmd *cobra.Command, owner accounting.Owner, amount, unit string, period accounting.Period) string {
	var flags []string
	if period != "" {
		flags = []string{"--period", display.ShellWord(string(period))}
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		switch {
		case !f.Changed:
		case f.NoOptDefVal != "":
			flags = append(flags, "--"+f.Name+"="+f.Value.String())
		default:
			flags = append(flags, "--"+f.Name, display.ShellWord(f.Value.String()))
		}
	})
	words := slices.Concat([]string{amount}, strings.Fields(unit), flags)
	if strings.HasPrefix(amount, "-") {
		words = slices.Concat(flags, []string{"--", amount}, strings.Fields(unit))
	}
	return display.Clean("starling allocate " + display.ShellWord(owner.String()) + " " + strings.Join(words, " "))
}
