package record

import (
	"cmp"
	"context"
	"math"
	"slices"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// The other commands about use lead to the one with which an investigator begins.
const (
	beginWithBudgets = "\n\nFor a proposal's grant, use and members, begin with starling budgets --proposal NAME."
	seeBudgets       = "; `starling budgets --proposal NAME` shows a proposal's grant and use"
)

// printProposal shows a proposal's grants, what each member has used of them, and the commands for more.
func printProposal(ctx context.Context, a *cli.App, c *client.Client, proposal string, filter client.AccountFilter, list *client.BudgetList) error {
	whole, err := c.ProposalBudgets(ctx, proposal)
	if err != nil {
		return err
	}
	hasGrants := len(list.Budgets) > 0
	if !hasGrants && filter.Resource == "" { // its use counts all the same
		list.Budgets = slices.DeleteFunc(slices.Clone(whole.Budgets), func(b client.Budget) bool {
			return b.Resource != accounting.CoreSeconds || filter.Period != "" && string(b.Period) != filter.Period
		})
	}
	list.Members = nil // they get a table of their own
	if err := printBudgetList(a, list, "the proposal has no allocation that you may see"); err != nil {
		return err
	}
	members := memberTable(list.Budgets, whole.Members)
	if members.Len() > 0 {
		cli.Say(a.Out, "")
		if err := a.WriteTable(members, ""); err != nil {
			return err
		}
	}
	if len(whole.Budgets) == 0 {
		return nil
	}
	cli.Say(a.Out, "")
	name := display.Clean(display.ShellWord(proposal))
	if hasGrants && !filter.BySite {
		cli.Say(a.Out, "By site:   starling budgets --proposal %s --by site", name)
	}
	cli.Say(a.Out, "By month:  starling charges --proposal %s --by user", name)
	cli.Say(a.Out, "Jobs:      starling jobs --proposal %s", name)
	return nil
}

// memberTable lists the members' parts of each grant, the largest first. What they leave unexplained gets a row too, since
// only a manager sees all members.
func memberTable(grants, members []client.Budget) *display.Table {
	t := display.NewTable(
		display.Column{Name: "member", Flexible: true}, display.Column{Name: "period"}, display.Column{Name: "unit"},
		display.Column{Name: "used", Right: true}, display.Column{Name: "held", Right: true}, display.Column{Name: "limit", Right: true},
	)
	slices.SortStableFunc(members, func(x, y client.Budget) int { return cmp.Compare(y.Value(y.Charged), x.Value(x.Charged)) })
	for _, grant := range grants {
		used, held, listed := grant.Value(grant.Charged), grant.Value(grant.Held), t.Len()
		for _, m := range members {
			if m.Period != grant.Period || m.Resource != grant.Resource || m.Unit != grant.Unit || m.Unseen && m.Limit == accounting.Unlimited {
				continue
			}
			_, id, _ := m.Owner.SplitMember()
			t.Add(accounting.Party{ID: id, Name: m.OwnerName}.Label(), string(m.Period), m.UnitName(), m.Round(m.Charged), m.Round(m.Held), limitCell(m))
			if m.Unseen {
				t.Below(waitsForJob)
			}
			used, held = used-m.Value(m.Charged), held-m.Value(m.Held)
		}
		const roundingError = 1e-6
		if t.Len() > listed && max(used, held) > roundingError {
			rest := func(amount float64) string {
				return text.Grouped(math.Round(max(0, amount)/roundingError) * roundingError)
			}
			t.Add("(others)", string(grant.Period), grant.UnitName(), rest(used), rest(held), "")
		}
	}
	return t
}

func limitCell(member client.Budget) string {
	switch {
	case member.Limit == accounting.Unlimited:
		return "none"
	case member.State == accounting.Withdrawn:
		return "0"
	}
	return member.Round(member.Allocated)
}
