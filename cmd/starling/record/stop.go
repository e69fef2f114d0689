package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// state is what --stop or --resume asks for, or "".
func (o allocation) state() accounting.State {
	switch {
	case o.stop:
		return accounting.Stopped
	case o.resume:
		return accounting.Open
	}
	return ""
}

// setState stops or resumes each grant of an owner that has neither ended nor been withdrawn.
func (o allocation) setState(ctx context.Context, a *cli.App, typed string) error {
	owner, err := ownerOf(typed)
	if err != nil {
		return err
	}
	c, err := a.ConnectWithoutPayer()
	if err != nil {
		return err
	}
	list, err := c.Budgets(ctx, client.AccountFilter{Owner: owner.String(), Period: o.period}, true)
	if err != nil {
		return err
	}
	grants := slices.DeleteFunc(list.Budgets, func(b client.Budget) bool { return b.End <= accounting.At(a.Now()) || b.State == accounting.Withdrawn })
	if len(grants) == 0 {
		return o.errNoGrant(ctx, c, owner, accounting.At(a.Now()))
	}
	var changed []client.Budget
	var warnings []string
	for _, b := range grants {
		amount := map[string]any{"name": b.Resource, "unit": b.Unit, "amount": "0"}
		order := map[string]any{"owner": owner.String(), "period": b.Period, "limit": b.Limit, "amount": amount, "state": o.state(), "reason": o.reason}
		answer, failed := c.Allocate(ctx, order, "")
		if failed != nil {
			err = cmp.Or(err, explainOldSite(failed, "a stop", "/state"))
			continue
		}
		changed, warnings = append(changed, answer.Budget), append(warnings, answer.Messages...)
	}
	warn(a, slices.Compact(slices.Sorted(slices.Values(warnings))))
	switch {
	case len(changed) == 0:
		return err
	case a.ForPrograms():
		return errors.Join(err, a.WriteDocument(client.BudgetList{Budgets: changed}))
	}
	return errors.Join(err, printBudgets(a, changed, ""))
}

func (o allocation) errNoGrant(ctx context.Context, c *client.Client, owner accounting.Owner, now accounting.Instant) error {
	unended := slices.DeleteFunc(allocationsOf(ctx, c, owner), func(b client.Budget) bool { return b.End <= now })
	other := slices.IndexFunc(unended, func(b client.Budget) bool { return b.State != accounting.Withdrawn })
	if other >= 0 && o.period != "" {
		return fmt.Errorf("%s has no grant for %s that is in force or to come; it has one for %s: give that --period, or none", owner, o.period, unended[other].Period)
	}
	proposal := accounting.Proposal(owner.ID)
	advice := "to refuse its jobs, grant it nothing: starling allocate " + display.ShellWord(owner.String()) + " 0 core-hours --reason " + display.ShellWord(o.reason)
	switch {
	case owner.Kind == accounting.KindUser && len(allocationsOf(ctx, c, proposal)) > 0:
		advice = "the proposal of that name is written " + proposal.String()
	case o.resume:
		advice = "a withdrawn one opens when you raise it"
	case len(unended) > 0:
		advice = "its grant for " + string(unended[0].Period) + " is withdrawn, so nothing more can be spent of it"
	}
	return fmt.Errorf("%s has no grant that is in force or to come, as far as you may see; %s", owner, advice)
}

// explainOldSite rewords the refusal of a site that doesn't know some fields of an order.
func explainOldSite(err error, what string, fields ...string) error {
	refused, is := errors.AsType[*client.Problem](err)
	if is && slices.Contains(fields, refused.Field) {
		return errors.New("the site that decides this order runs a release that is too old for " + what)
	}
	return err
}
