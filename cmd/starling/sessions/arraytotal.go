package sessions

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// printArrayTotal says what all runs of an array would take at the best offer, and whether the budgets cover that.
func printArrayTotal(ctx context.Context, a *cli.App, set *ivoa.OfferSet) error {
	runs := 0
	for _, m := range messagesOf(&set.Component) {
		if m.Kind == ivoa.MessageRuns {
			runs, _ = strconv.Atoi(m.Values["runs"]) // none, if the files are listed later
		}
	}
	if runs == 0 {
		return nil
	}
	best := set.Offers[0]
	totals := totalsOf(best, runs)
	var amounts []string
	for _, total := range totals {
		amounts = append(amounts, text.Grouped(total.amount)+" "+total.UnitName())
	}
	cli.Say(a.Out, "%s at %s: up to %s in all.", display.Many(runs, "run"), factsOf(best).site, strings.Join(amounts, ", "))
	budgets, err := payersBudgets(ctx, a)
	if err != nil {
		return err
	}
	for _, b := range budgets {
		for _, total := range totals {
			if b.Contains(cmp.Or(factsOf(best).start, a.Now())) && b.Resource == total.Resource && b.Unit == total.Unit {
				cli.Say(a.Out, "%s", coverage(b, total.amount, runs))
			}
		}
	}
	return nil
}

// An arrayTotal is what all runs take of one resource, in its UnitName.
type arrayTotal struct {
	accounting.BudgetID
	amount float64
}

func totalsOf(offer *ivoa.Session, runs int) (totals []arrayTotal) {
	add := func(resource accounting.Resource, unit accounting.Unit, each float64) {
		if each > 0 {
			totals = append(totals, arrayTotal{accounting.BudgetID{Resource: resource, Unit: unit}, each * float64(runs)})
		}
	}
	if compute, is := offer.Compute.(*ivoa.SimpleComputeResource); is {
		f := factsOf(offer)
		hours := f.length.Hours() * float64(max(1, compute.Machines))
		add(accounting.CoreSeconds, accounting.Seconds, hours*maxOf(compute.Cores))
		for _, extra := range compute.Extras {
			if gpus, is := extra.(*ivoa.GPUs); is {
				add(accounting.GPUSeconds, accounting.Seconds, hours*maxOf(gpus.Count))
			}
		}
	}
	amount, currency := price(offer)
	add(accounting.Monetary, accounting.Unit(currency), amount)
	return totals
}

// maxOf is 1 for a range that is absent.
func maxOf(r *ivoa.Range) float64 {
	if r == nil {
		return 1
	}
	return float64(*cmp.Or(r.Max, r.Min, new(int64(1))))
}

// payersBudgets returns the limits of the proposal or the user who pays, and the user's own within the proposal.
func payersBudgets(ctx context.Context, a *cli.App) ([]client.Budget, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	who, err := c.Whoami(ctx)
	if err != nil {
		return nil, err
	}
	owners := accounting.Owners{User: accounting.Party{ID: accounting.OwnerID(who.User)}, Proposal: accounting.Party{ID: accounting.OwnerID(who.Proposal)}}
	list, err := c.Budgets(ctx, client.AccountFilter{Owner: owners.Payer().String()}, true)
	for _, b := range list.Members {
		if owners.Has(b.Owner) {
			list.Budgets = append(list.Budgets, b)
		}
	}
	return list.Budgets, err
}

func coverage(b client.Budget, total float64, runs int) string {
	left := max(0, b.Available())
	has := fmt.Sprintf("%s has %s %s left", b.Owner.Called(b.OwnerName), text.Grouped(left), b.UnitName())
	if left >= total {
		return has + ", which covers that."
	}
	return fmt.Sprintf("%s, which doesn't cover that: it is enough for %s of full length.", has, display.Many(int(left/total*float64(runs)), "run"))
}
