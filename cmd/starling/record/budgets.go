package record

import (
	"cmp"
	"math"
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
		Long: `Show how much is left of your allocations, and of your proposals' allocations.
Operators, accountants and auditors see all allocations.

  CHARGED    the cost of the jobs that have run
  HELD       the estimated cost of unfinished jobs
  SET ASIDE  what a site reserves for your next jobs, in case that site loses
             contact with other sites. The site returns this amount after ten
             minutes without use. In a pipe, the column is called NODES
  LEFT       the allocation, minus the three amounts above

An allocation is either a hard limit or a soft limit. You are never charged more than a
hard limit. If jobs use more than a hard limit allows, the excess is shown as "overrun".
Jobs can exceed a soft limit; the list then shows which jobs did so.`,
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
				if a.OutWidth > 0 && list.Answer != "" {
					cli.Say(a.Out, "%s", display.Fill(display.Clean(list.Answer), a.OutWidth))
					if len(list.Budgets) == 0 {
						return nil
					}
					cli.Say(a.Out, "")
				}
				if err := printBudgets(a, list.Budgets, cli.Nothing(cmd, "there are no allocations that you may see; starling allocate makes them")); err != nil {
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
	f.StringVar(&filter.Period, "period", "", "only this semester, such as 2026B")
	f.StringVar(&filter.Resource, "resource", "", "only this resource, such as monetary or core-hours")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	how.Flag(cmd)
	return cmd
}

// printBudgets writes one table. If the terminal is too narrow for that table, each owner and period gets a heading
// and a table of its own, so that no name is cut.
func printBudgets(a *cli.App, budgets []client.Budget, nothing string) error {
	var uncut strings.Builder
	if err := budgetTable(budgets, true).Write(&uncut, math.MaxInt32); err != nil {
		return err
	}
	header, _, _ := strings.Cut(uncut.String(), "\n")
	if a.OutWidth == 0 || len(header) <= a.OutWidth || len(budgets) == 0 {
		return a.WriteTable(budgetTable(budgets, true), nothing)
	}
	for gap := ""; len(budgets) > 0; gap = "\n" {
		first, n := budgets[0], 1
		for n < len(budgets) && budgets[n].Owner == first.Owner && budgets[n].Period == first.Period {
			n++
		}
		cli.Say(a.Out, "%s%s", gap, display.Clean(named(first.Owner.String(), first.OwnerName)+", "+string(first.Period)))
		if err := a.WriteTable(budgetTable(budgets[:n], false), ""); err != nil {
			return err
		}
		budgets = budgets[n:]
	}
	return nil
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
		display.Column{Name: "owner", Optional: true},
		display.Column{Name: "period", Optional: true},
		display.Column{Name: "budget", Flexible: !whose},
		display.Column{Name: "limit"},
		display.Column{Name: "allocated", Right: true},
		display.Column{Name: "charged", Right: true},
		display.Column{Name: "held", Right: true},
		display.Column{Name: "nodes", Right: true, Optional: true, Pipe: true},
		display.Column{Name: "set aside", Right: true, Optional: true, Terminal: true},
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
		t.Add(owner, period, budget, string(b.Limit), amount(b.Allocated), amount(b.Charged), amount(b.Held), amount(entrusted), amount(entrusted), amount(b.Left))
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
