package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewLimit(a *cli.App) *cobra.Command {
	var period, reason string
	cmd := &cobra.Command{
		Use:   "limit USER (AMOUNT [UNIT] | PERCENT% | none)",
		Short: "Limit what a member may spend of a proposal's allocation",
		Long: `Set the most that a member's jobs may cost the proposal. The limit is hard, and binds at
every site. It includes what the member has used so far, and ends with the allocation.
This command is for the proposal's managers, and for accountants and operators.

USER is a user's id, or the name of a member who has run a job for the proposal, or a
word of that name. user:ID is always an id. The default for --proposal is the only
proposal that you manage.

A percentage is of the allocation as it is now. If the proposal has several, such as
core-hours and GPU-hours, a percentage, 0 or "none" applies to each, and another amount
needs its unit. 0 stops a member, whatever they have used. "none" removes the limit.
starling budgets lists the limits.`,
		Example: `  starling limit ben 200 core-hours --proposal P-7
  starling limit ben 10%
  starling limit ben none`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 || len(args) > 3 {
				return cli.Usage("give a user and an amount, as in: starling limit ben 200 core-hours")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			wanted, err := readShare(args[1:])
			if err != nil {
				return err
			}
			c, err := a.ConnectWithoutPayer()
			if err != nil {
				return err
			}
			proposal, err := managedProposal(cmd.Context(), c, a.Proposal)
			if err != nil {
				return err
			}
			list, err := c.ProposalBudgets(cmd.Context(), proposal)
			if err != nil {
				return err
			}
			wholes, err := wanted.choose(proposal, currentAllocations(list.Budgets, accounting.Period(period), a.Now()))
			if err != nil {
				return err
			}
			member, err := cli.Member(cmd.Context(), c, proposal, args[0])
			if err != nil {
				return err
			}
			if wanted.isNone {
				member.ID, err = limitToRemove(list.Members, args[0], member)
			}
			if err != nil {
				return err
			}
			limits, err := setLimits(cmd.Context(), a, c, accounting.Member(accounting.OwnerID(proposal), member.ID), wholes, wanted, reason)
			for i := range limits {
				limits[i].Unseen = member.Unseen // the site that has judged may be of an older release
			}
			return errors.Join(printLimits(a, limits), err)
		},
	}
	cmd.Flags().StringVar(&period, "period", "", "the period of the allocation, such as 2027A (default: the one in force, or else the next)")
	cmd.Flags().StringVar(&reason, "reason", "set with starling limit", "the reason, which is recorded")
	return cmd
}

// limitToRemove returns whose limit `none` means. A limit that waits for a first job isn't among the members who have run.
func limitToRemove(budgets []client.Budget, typed string, member accounting.NamedMember) (accounting.OwnerID, error) {
	var alike []accounting.OwnerID
	for _, b := range budgets {
		_, id, _ := b.Owner.SplitMember()
		if b.Limit != accounting.Unlimited && strings.EqualFold(string(id), typed) && !slices.Contains(alike, id) {
			alike = append(alike, id)
		}
	}
	switch {
	case string(member.ID) != typed && slices.Contains(alike, accounting.OwnerID(typed)):
		return "", cli.Usage("%s could be %s, or the id %[1]s, which has a limit; write user:%[3]s or user:%[1]s",
			typed, accounting.Party{ID: member.ID, Name: member.Name}.Label(), member.ID)
	case member.Unseen && len(alike) == 1:
		return alike[0], nil
	}
	return member.ID, nil
}

// A share is a member's part of an allocation, as it was typed.
type share struct {
	amount, unit string
	percent      *big.Rat
	isNone       bool
}

func readShare(words []string) (share, error) {
	typed := strings.Join(words, "")
	if strings.EqualFold(typed, "none") {
		return share{isNone: true}, nil
	}
	number, isPercent := strings.CutSuffix(typed, "%")
	if !isPercent {
		number = words[0]
	}
	amount, err := accounting.ParseAmount(number, "")
	if err != nil || amount < 0 {
		return share{}, cli.Usage("%q is not a limit; write an amount such as 2000 or 12.5, a percentage such as 10%%, or none", words[0])
	}
	if !isPercent {
		return share{amount: number, unit: strings.Join(words[1:], "")}, nil
	}
	percent, _ := new(big.Rat).SetString(string(amount.Format("")))
	if percent.Cmp(big.NewRat(100, 1)) > 0 {
		return share{}, cli.Usage("a member's limit is at most 100%% of the allocation")
	}
	return share{percent: percent}, nil
}

// managedProposal returns the proposal that was named, or else the only one that the caller manages.
func managedProposal(ctx context.Context, c *client.Client, named string) (string, error) {
	if named != "" {
		return named, nil
	}
	who, err := c.Whoami(ctx)
	switch {
	case err != nil:
		return "", err
	case len(who.Manages) == 0:
		return "", fmt.Errorf("%s knows you as a manager of no proposal (auth.managers); accountants add --proposal NAME", who.Node)
	case len(who.Manages) > 1:
		return "", cli.Usage("add --proposal and one of %s", strings.Join(who.Manages, ", "))
	}
	return who.Manages[0], nil
}

// currentAllocations returns those of a period. Without one it returns those in force, or else those that begin next.
func currentAllocations(budgets []client.Budget, period accounting.Period, now time.Time) []client.Budget {
	budgets = slices.DeleteFunc(slices.Clone(budgets), func(b client.Budget) bool {
		return b.Limit == accounting.Unlimited || period != "" && b.Period != period || period == "" && b.End <= accounting.At(now)
	})
	if period != "" || len(budgets) == 0 {
		return budgets
	}
	first := slices.MinFunc(budgets, func(x, y client.Budget) int { return cmp.Compare(x.Start, y.Start) })
	return slices.DeleteFunc(budgets, func(b client.Budget) bool { return b.Start > max(first.Start, accounting.At(now)) })
}

// choose returns the allocations that a share is about.
func (s share) choose(proposal string, all []client.Budget) ([]client.Budget, error) {
	if s.percent != nil { // a withdrawn grant's amount is only what was in use then
		all = slices.DeleteFunc(all, func(b client.Budget) bool { return b.State == accounting.Withdrawn })
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("proposal %s has no such allocation that you may see, so a member can't be given a part", proposal)
	}
	if amount, _ := accounting.ParseAmount(s.amount, ""); amount == 0 && s.unit == "" { // also a percentage, and none
		return all, nil
	}
	isHours := accounting.IsBareHours(s.unit)
	chosen := slices.DeleteFunc(slices.Clone(all), func(b client.Budget) bool {
		isCountedInHours := accounting.HourName(b.Resource, b.Unit) != ""
		return s.unit != "" && !(isHours && isCountedInHours) && (!isIn(b, s.unit) || isCountedInHours && s.unit == string(b.Unit))
	})
	if len(chosen) == 1 {
		return chosen, nil
	}
	var names []string
	for _, b := range all {
		names = append(names, b.UnitName()+" for "+string(b.Period))
	}
	return nil, cli.Usage("%s has only %s; give such a unit after the amount, and --period if there are several", proposal, strings.Join(names, ", and "))
}

// of returns a share of an allocation as the amount of an order.
func (s share) of(whole client.Budget) (map[string]any, error) {
	amount := map[string]any{"name": whole.Resource, "unit": whole.Unit, "amount": cmp.Or(s.amount, "0")}
	if s.amount != "" && accounting.HourName(whole.Resource, whole.Unit) != "" {
		amount["unit"] = whole.UnitName()
	}
	if s.percent == nil {
		return amount, nil
	}
	all, err := accounting.NewQuantity(whole.Resource, string(whole.Allocated), whole.Unit)
	if err != nil {
		return nil, err
	}
	part, err := all.Times(new(big.Rat).Quo(s.percent, big.NewRat(100, 1)))
	amount["amount"] = part.Format(whole.Unit)
	return amount, err
}

// setLimits returns the limits that it has set, also if a later one is refused.
func setLimits(ctx context.Context, a *cli.App, c *client.Client, member accounting.Owner, wholes []client.Budget, s share, reason string) (limits []client.Budget, err error) {
	kind := accounting.Hard
	if s.isNone {
		kind = accounting.NoLimit
	}
	var warnings []string
	defer func() { warn(a, warnings) }()
	for _, whole := range wholes {
		amount, err := s.of(whole)
		if err != nil {
			return limits, err
		}
		order := map[string]any{"owner": member.String(), "period": whole.Period, "limit": kind, "amount": amount, "total": true, "reason": reason}
		answer, err := c.Allocate(ctx, order, "")
		if err != nil {
			return limits, explainOldSite(err, "a member's limit", "/owner", "/total")
		}
		warnings = append(warnings, slices.DeleteFunc(answer.Messages, func(m string) bool { return slices.Contains(warnings, m) })...)
		limits = append(limits, answer.Budget)
	}
	return limits, nil
}

// waitsForJob is said of a limit on an id under which nobody has run.
const waitsForJob = "waits for a first job under this id"

func printLimits(a *cli.App, limits []client.Budget) error {
	if a.ForPrograms() && len(limits) > 0 {
		return a.WriteDocument(map[string]any{"members": limits})
	}
	for _, b := range limits {
		who := display.Clean(b.Owner.Called(b.OwnerName))
		if b.Limit == accounting.Unlimited {
			cli.Say(a.Out, "%s has no limit in %s.", who, b.UnitName())
			continue
		}
		if b.Unseen {
			cli.Say(a.Out, "%s: the limit of %s %s %s.", who, b.Round(b.Allocated), b.UnitName(), waitsForJob)
			continue
		}
		if _, has := b.PartUsed(); !has {
			cli.Say(a.Out, "%s may use no more %s, and has used %s.", who, b.UnitName(), b.Round(b.Charged))
			continue
		}
		cli.Say(a.Out, "%s may use %s %s until %s, and has used %s.", who, b.Round(b.Allocated), b.UnitName(),
			accounting.Day(accounting.LastDay(b.End), a.Now()), b.Round(b.Charged))
	}
	return nil
}
