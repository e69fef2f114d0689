package sessions

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// resolveMember replaces a name by the member's id, in a filter for one user's jobs within a proposal.
func resolveMember(ctx context.Context, c *client.Client, filter *client.SessionFilter) (member accounting.NamedMember, err error) {
	if filter.Proposal == "" || filter.Owner == "" {
		return member, nil
	}
	member, err = cli.Member(ctx, c, filter.Proposal, filter.Owner)
	filter.Owner = string(member.ID)
	return member, err
}

// printManaged lists a proposal's jobs for its manager.
func printManaged(a *cli.App, cmd *cobra.Command, c *client.Client, filter client.SessionFilter, all bool, self string) error {
	list, err := c.Sessions(cmd.Context(), filter, all)
	if err != nil {
		return err
	}
	costs, err := costsOf(cmd.Context(), c, filter.Proposal, list.Sessions, a.Now())
	if err != nil {
		return err
	}
	t := display.NewTable(
		display.Column{Name: "id", Short: display.Ids},
		display.Column{Name: "user", Flexible: true},
		display.Column{Name: "phase", Paint: display.ColourPhase},
		display.Column{Name: "site", Optional: true},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "memory", Right: true, Dispensable: true},
		display.Column{Name: "gpus", Right: true, Optional: true},
		display.Column{Name: "runs", Optional: true},
		display.Column{Name: "used", Right: true},
		display.Column{Name: "held", Right: true, Optional: true},
	)
	for _, s := range list.Sessions {
		cost, isListed := costs.byJob[s.UUID()]
		f, used, held := factsOf(s), text.Grouped(cost.charged), ""
		if !isListed && !s.Started.IsZero() { // it is archived, or not on record yet
			used = "?"
		}
		if cost.held > 0 {
			held = text.Grouped(cost.held)
		}
		gpus, _, _ := strings.Cut(f.gpus, " ") // without their model
		phase := string(s.Phase)
		if s.Waiting != nil && s.Waiting.Reason == ivoa.ReasonHeld {
			phase = "ON HOLD"
		}
		t.Add(s.UUID(), cmp.Or(ownerLabel(s), self), phase, f.site, f.cores, f.memory, gpus, seriesCell(s.Repeats, s.Array), used, held)
	}
	if err := a.WriteTable(t, cli.Nothing(cmd, "proposal "+filter.Proposal+" has paid for no job")); err != nil {
		return err
	}
	if t.Len() > 0 && costs.in.Resource != "" {
		cli.Say(a.Err, "USED and HELD are in %s", costs.in.UnitName())
	}
	printMessages(a, warnings(list.Messages))
	a.More(list.Next)
	return nil
}

type jobCost struct{ charged, held float64 }

// jobCosts are what a proposal's jobs have cost in one resource. An array's is the sum of its runs'.
type jobCosts struct {
	in    accounting.BudgetID
	byJob map[string]jobCost
}

// costsOf takes the costs of some jobs from their proposal's statements.
func costsOf(ctx context.Context, c *client.Client, proposal string, jobs []*ivoa.Session, now time.Time) (jobCosts, error) {
	costs := jobCosts{byJob: map[string]jobCost{}}
	list, err := c.ProposalBudgets(ctx, proposal)
	if err != nil || len(jobs) == 0 || len(list.Budgets) == 0 {
		return costs, err
	}
	costs.in = mainBudget(list.Budgets, now).BudgetID
	return costs, eachCharged(ctx, c, list.Budgets, jobs, costs.add)
}

// eachCharged reads a proposal's statements of the periods in which some jobs may be charged.
func eachCharged(ctx context.Context, c *client.Client, budgets []client.Budget, jobs []*ivoa.Session, visit func(accounting.SessionStatement)) error {
	oldest, isRead := accounting.At(firstCreated(jobs)), map[accounting.Period]bool{}
	for _, b := range budgets {
		_, semesterEnd, _ := b.Period.Semester()
		if isRead[b.Period] || max(b.End, accounting.At(semesterEnd)) <= oldest {
			continue
		}
		isRead[b.Period] = true
		if err := c.EachCharged(ctx, b.Owner, b.Period, visit); err != nil {
			return err
		}
	}
	return nil
}

func firstCreated(jobs []*ivoa.Session) time.Time {
	return slices.MinFunc(jobs, func(x, y *ivoa.Session) int { return x.NeedMeta().Created.Compare(y.NeedMeta().Created.Time) }).NeedMeta().Created.Time
}

// mainBudget prefers an allocation in force, and then core-hours, money and anything else, in that order.
func mainBudget(budgets []client.Budget, now time.Time) client.Budget {
	rank := func(b client.Budget) int {
		rank := slices.Index([]accounting.Resource{accounting.Monetary, accounting.CoreSeconds}, b.Resource)
		if b.Contains(now) {
			return rank + 3
		}
		return rank
	}
	return slices.MaxFunc(budgets, func(x, y client.Budget) int { return cmp.Compare(rank(x), rank(y)) })
}

func (costs jobCosts) add(job accounting.SessionStatement) {
	for _, id := range []accounting.SessionID{job.Session, job.Parent} {
		sum := costs.byJob[string(id)]
		for _, line := range job.Lines {
			if line.Resource == costs.in.Resource && line.Unit == costs.in.Unit {
				sum = jobCost{sum.charged + costs.in.Value(line.Charged), sum.held + costs.in.Value(line.Held)}
			}
		}
		costs.byJob[string(id)] = sum
	}
}
