package record

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewBudgets(a *cli.App) *cobra.Command {
	var filter client.AccountFilter
	var how cli.Reading
	var all bool
	cmd := &cobra.Command{
		Use:   "budgets",
		Short: "List allocations, and what is left of them",
		Long: `List what was allocated to the owners that you may see: how much of it is
charged, how much is held for jobs, and how much is left.

Nothing is charged beyond a hard limit: what jobs use beyond it is shown as
overrun. A soft limit can be exceeded; the list then shows which jobs did, and
why. Nodes keep a part of each allocation, so that they can accept jobs while
they are cut off. That part counts as used.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter.Resource = cmp.Or(string(accounting.ResourceOfHours(filter.Resource)), filter.Resource)
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Budgets(cmd.Context(), filter, all)
				if err != nil {
					return err
				}
				if a.ForPrograms() {
					return a.WriteDocument(list)
				}
				if err := a.WriteTable(budgetTable(list.Budgets, true), cli.Nothing(cmd, "there are no allocations that you may see; starling allocate makes them")); err != nil {
					return err
				}
				explainOverdrafts(a, list.Budgets)
				a.More(list.Next)
				return nil
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.Owner, "owner", "", "only this owner: proposal:ID, programme:ID, tag:ID or user:NAME")
	f.StringVar(&filter.Period, "period", "", "only this semester: 2026B")
	f.StringVar(&filter.Resource, "resource", "", "only this resource: monetary")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on a page")
	f.BoolVar(&all, "all-pages", false, "list all pages, not only the first")
	how.Flag(cmd)
	return cmd
}

// explainOverdrafts says why soft limits are below zero.
func explainOverdrafts(a *cli.App, budgets []client.Budget) {
	for _, b := range budgets {
		if len(b.Overdrafts) == 0 {
			continue
		}
		cli.Say(a.Out, "")
		cli.Say(a.Out, "%s exceeds its limit in %s (%s %s left), because of these jobs, the newest first:", b.Owner, b.Period, b.Left, b.Unit)
		for _, o := range b.Overdrafts {
			cli.Say(a.Out, "  %s  job %s took %s %s: %s", o.Time, o.Session, o.Amount, b.Unit, o.Reason)
		}
	}
}

// budgetTable lists budgets, with their owners and periods unless it is clear
// whose they are.
func budgetTable(budgets []client.Budget, whose bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "owner", Flexible: whose, Optional: true},
		display.Column{Name: "period", Optional: true},
		display.Column{Name: "budget", Flexible: !whose},
		display.Column{Name: "limit"},
		display.Column{Name: "allocated", Right: true},
		display.Column{Name: "charged", Right: true},
		display.Column{Name: "held", Right: true},
		display.Column{Name: "nodes", Right: true, Optional: true},
		display.Column{Name: "left", Right: true},
	)
	for _, b := range budgets {
		owner, period, entrusted := b.Owner.String(), string(b.Period), b.Entrusted
		if !whose {
			owner, period = "", ""
		}
		if entrusted == "0" {
			entrusted = ""
		}
		budget, amount := measure(b.Resource, b.Unit), func(d accounting.Decimal) string { return string(d) }
		if hours := accounting.HourName(b.Resource, b.Unit); hours != "" {
			budget, amount = hours, func(d accounting.Decimal) string { return string(d.Hours()) }
		}
		t.Add(owner, period, budget, string(b.Limit), amount(b.Allocated), amount(b.Charged), amount(b.Held), amount(entrusted), amount(b.Left))
		var notes []string
		if whose && b.OwnerName != "" {
			notes = append(notes, b.OwnerName)
		}
		if b.Overrun != "" {
			notes = append(notes, "overrun: "+amount(b.Overrun)+" more were due, and are unbilled")
		}
		if len(notes) > 0 {
			t.Below(strings.Join(notes, "; "))
		}
	}
	return t
}
