package record

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewBudgets(a *cli.App) *cobra.Command {
	var filter client.AccountFilter
	var how cli.Reading
	var all bool
	var order, by string
	cmd := &cobra.Command{
		Use:   "budgets",
		Short: "List allocations, and what is left of them",
		Long: `Show how much is used of your allocations, and of your proposals' allocations.
Managers also see the limits of their proposals' members. Operators, accountants and
auditors see all allocations.

  USED      the cost of the jobs that have run
  HELD      the estimated cost of unfinished jobs
  LEFT      what is granted, and neither used nor held
  LAST DAY  the last day, in UTC, on which jobs can start

The table is rounded. JSON, CSV and the table in a pipe have all digits. In JSON and in
a pipe, "left" leaves out what sites have set aside for your next jobs.

An allocation is either a hard limit or a soft limit. You are never charged more than a
hard limit. If jobs use more than a hard limit allows, the excess is shown as "overrun".
Jobs can exceed a soft limit; the list then shows which jobs did so.`,
		Example: `  starling budgets --proposal P-7
  starling budgets --period 2027A --sort use -o csv > 2027A.csv
  starling budgets --period 2027A --by site -o csv > final.csv`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{cli.CSV: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter.Resource = cmp.Or(string(accounting.ResourceOfHours(filter.Resource)), filter.Resource)
			filter.Owner = a.OwnerOr(filter.Owner)
			filter.Overlapping = a.Output == cli.CSV || a.OutWidth > 0 && !a.ForPrograms() // the other formats are as released
			byUse := slices.Contains([]string{"use", "used", "percent"}, strings.ToLower(order))
			if !byUse && !strings.EqualFold(order, "owner") {
				return cli.Usage("--sort: %q is neither owner nor use", order)
			}
			filter.BySite = strings.EqualFold(by, "site")
			if by != "" && !filter.BySite {
				return cli.Usage("--by takes only site; `starling budgets --proposal NAME` lists a proposal's members")
			}
			return a.Read(&how, func(c *client.Client) error {
				list, err := c.Budgets(cmd.Context(), filter, all || byUse || a.Output == cli.CSV)
				if client.RefusesParameter(err, "by") {
					return errors.New("the node's release is too old for --by site; ask another node")
				}
				if err != nil {
					return err
				}
				if byUse {
					slices.SortStableFunc(list.Budgets, func(x, y client.Budget) int {
						return cmp.Compare(accounting.Rank(y.PartUsed()), accounting.Rank(x.PartUsed()))
					})
				}
				if a.Output == cli.CSV {
					return writeBudgetsCSV(a.Out, list.Budgets, filter.BySite)
				}
				proposal, isProposal := strings.CutPrefix(filter.Owner, "proposal:")
				if isProposal && a.OutWidth > 0 && !a.ForPrograms() {
					return printProposal(cmd.Context(), a, c, proposal, filter, list)
				}
				return printBudgetList(a, list, cli.Nothing(cmd, "there are no allocations that you may see; starling allocate makes them"))
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.Owner, "owner", "", "only this owner: proposal:ID, programme:ID, tag:ID or user:NAME")
	f.StringVar(&filter.Period, "period", "", "only this semester, such as 2026B. A terminal and CSV also show the allocations of other periods that count in it")
	f.StringVar(&order, "sort", "owner", "the order: owner, or use, which begins with the allocation that is most nearly used up")
	f.StringVar(&by, "by", "", "site: also show what each site has charged, and what is archived")
	f.StringVar(&filter.Resource, "resource", "", "only this resource, such as monetary or core-hours")
	f.Var(cli.Positive(&filter.Limit), "limit", "number of entries on each page of the list")
	f.BoolVar(&all, "all-pages", false, "list all entries; without this flag, a long list stops after its first page")
	how.Flag(cmd)
	return cmd
}

func printBudgetList(a *cli.App, list *client.BudgetList, nothing string) error {
	switch {
	case a.ForPrograms():
		return a.WriteDocument(list)
	case a.OutWidth > 0 && list.Answer != "":
		cli.Say(a.Out, "%s", display.Fill(display.Clean(list.Answer), a.OutWidth))
		if len(list.Budgets) == 0 {
			return nil
		}
		cli.Say(a.Out, "")
	}
	if err := printBudgets(a, slices.Concat(list.Budgets, list.Members), nothing); err != nil {
		return err
	}
	explainOverdrafts(a, list.Budgets)
	a.More(list.Next)
	return nil
}

// explainOverdrafts says why soft limits are below zero.
func explainOverdrafts(a *cli.App, budgets []client.Budget) {
	for _, b := range budgets {
		if len(b.Overdrafts) == 0 {
			continue
		}
		cli.Say(a.Out, "")
		amount := func(d accounting.Decimal) string {
			if a.OutWidth > 0 {
				return b.Round(d) + " " + b.UnitName()
			}
			return string(d) + " " + string(b.Unit)
		}
		cli.Say(a.Out, "%s exceeds its limit in %s (%s left), because of these jobs, the newest first:", b.Owner, b.Period, amount(b.Left))
		for _, o := range b.Overdrafts {
			cli.Say(a.Out, "  %s  job %s took %s: %s", o.Time, o.Session, amount(o.Amount), o.Reason)
		}
	}
}

func writeBudgetsCSV(to io.Writer, budgets []client.Budget, bySite bool) error {
	var rows []export.BudgetRow
	for _, b := range budgets {
		rows = append(rows, export.BudgetRow{
			BudgetID: b.BudgetID, OwnerName: b.OwnerName, Investigator: b.Investigator, Limit: b.Limit, State: b.State, Start: b.Start, End: b.End,
			Granted: b.Allocated, Used: b.Charged, Held: b.Held, Left: b.Left.Plus(b.Entrusted), Use: b.Use,
		})
	}
	if bySite {
		return export.WriteUseCSV(to, rows)
	}
	return export.WriteBudgetsCSV(to, rows)
}
