package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/audit"
)

// maxNamedBudgets is how many allocations the answer names. Staff see those of every owner.
const maxNamedBudgets = 3

// BudgetSummary is what stands above a list of budgets.
type BudgetSummary struct {
	Answer string
	// Members are the budgets of members: the caller's own, and all in the proposals that she manages.
	Members []accounting.Budget
}

// BudgetSummary sums up all budgets that a filter wants, whatever the size of a list's page.
func (svc *Service) BudgetSummary(ctx context.Context, caller identity.Caller, how *Look, filter accounting.BudgetFilter) (summary BudgetSummary, err error) {
	filter.Caller = audit.Asker(caller)
	now := accounting.Instant(svc.Now())
	err = svc.Look(ctx, how, func(view accounting.View) error {
		summary.Members, err = ledger.MemberBudgets(view, filter)
		if err == nil {
			err = ledger.Explain(view, summary.Members)
		}
		if err != nil {
			return err
		}
		filter.Limited = true
		var budgets, page []accounting.Budget
		for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
			page, cursor, err = svc.budgetsIn(view, filter, cursor, accounting.MaxLimit)
			if err != nil {
				return err
			}
			budgets = append(budgets, page...)
		}
		balances := BalancesOf(append(budgets, ownLimits(summary.Members, filter.Caller.User)...), now)
		for i, b := range balances[:min(len(balances), maxNamedBudgets)] {
			balances[i].RunsOut, err = ledger.RunsOut(view, b, now)
			if err != nil {
				return err
			}
		}
		summary.Answer = WhatIsLeft(balances, now)
		if len(balances) == 0 && ledger.GrantsRequired(view) {
			summary.Answer = "No allocation was found, and a proposal needs one. Check its id, in which case matters, or ask an accountant."
		}
		if _, _, isSemester := filter.Period.Semester(); len(balances) == 0 && filter.Period != "" && !isSemester {
			summary.Answer = fmt.Sprintf("No allocation was found for %s. Semesters have names such as %s.", filter.Period, accounting.PeriodAt(now.Time()))
		}
		return nil
	})
	return summary, err
}

func ownLimits(members []accounting.Budget, user accounting.OwnerID) []accounting.Budget {
	return slices.DeleteFunc(slices.Clone(members), func(b accounting.Budget) bool {
		_, member, _ := b.Owner.SplitMember()
		return member != user
	})
}

// BalancesOf returns the allocations in force, the most used first. An allocation of another time follows them only
// if its owner has none in force for that resource, since it may then be why jobs are refused.
func BalancesOf(budgets []accounting.Budget, now accounting.Instant) []accounting.Budget {
	type limited struct {
		owner    accounting.Owner
		resource accounting.Resource
	}
	var current, others []accounting.Budget
	isInForce := map[limited]bool{}
	for _, b := range budgets {
		if b.Contains(now) {
			current, isInForce[limited{b.Owner, b.Resource}] = append(current, b), true
		}
	}
	for _, b := range budgets {
		if b.Limit != accounting.Unlimited && b.Owner.Kind != accounting.KindMember && !isInForce[limited{b.Owner, b.Resource}] {
			others = append(others, b)
		}
	}
	slices.SortStableFunc(current, func(a, b accounting.Budget) int {
		return cmp.Compare(accounting.Rank(b.PartUsed()), accounting.Rank(a.PartUsed()))
	})
	slices.SortStableFunc(others, func(a, b accounting.Budget) int { return cmp.Compare(b.End, a.End) })
	return append(current, others...)
}

// WhatIsLeft says how much of some balances is used, and what to do if jobs are refused. The command line, the page and
// Python all show this text.
func WhatIsLeft(balances []accounting.Budget, now accounting.Instant) string {
	switch {
	case len(balances) == 0:
		return "No allocation was found. You need an allocation only if a site asks for it; an accountant can then grant it."
	case len(balances) > maxNamedBudgets:
		return fmt.Sprintf("%s. That is the most used of %d allocations.", howMuchIsUsed(balances[0], now), len(balances))
	}
	var sentences []string
	for _, b := range balances {
		sentences = append(sentences, howMuchIsUsed(b, now)+".")
		if !b.Held.IsZero() {
			sentences = append(sentences, fmt.Sprintf("Unfinished jobs hold another %s.", b.Round(b.Held.Format(b.Unit))))
		}
		sentences = append(sentences, outlook(b, now)...)
	}
	return strings.Join(sentences, " ")
}

// howMuchIsUsed is a sentence without its full stop.
func howMuchIsUsed(b accounting.Budget, now accounting.Instant) string {
	who, charged := b.Owner.Called(b.OwnerName), b.Round(b.Charged.Format(b.Unit))
	part, hasPart := b.PartUsed()
	used := fmt.Sprintf("%s has used %s of %s %s (%d %%)", who, charged, b.Round(b.Allocated.Format(b.Unit)), b.UnitName(), accounting.Percent(part))
	switch {
	case hasPart:
	case b.Owner.Kind == accounting.KindMember:
		return fmt.Sprintf("%s has used %s %s, and may use no more", who, charged, b.UnitName())
	case b.State == accounting.Withdrawn:
		return fmt.Sprintf("%s has used %s %s of a grant that is withdrawn", who, charged, b.UnitName())
	case b.Charged.IsZero():
		used = fmt.Sprintf("%s is granted no %s", who, b.UnitName())
	default:
		used = fmt.Sprintf("%s has used %s %s, and is granted none", who, charged, b.UnitName())
	}
	lastDay := accounting.Day(accounting.LastDay(b.End), now.Time())
	switch {
	case now < b.Start:
		return fmt.Sprintf("%s, from %s until %s", used, accounting.Day(b.Start.Time(), now.Time()), lastDay)
	case now >= b.End:
		return used + ", which ended on " + lastDay
	}
	return used + ", until " + lastDay
}

// outlook says what will become of an allocation, if that is known.
func outlook(b accounting.Budget, now accounting.Instant) []string {
	whom := "an accountant"
	if b.Owner.Kind == accounting.KindMember {
		whom = "a manager"
	}
	part, hasPart := b.PartUsed()
	switch isUsedUp := part >= 1 || !hasPart; {
	case b.State == accounting.Stopped && now < b.End:
		return []string{"It is stopped, so jobs are refused; an accountant can resume it."}
	case now >= b.End && b.Limit == accounting.Hard:
		return []string{"Jobs that need it are refused; ask " + whom + " for a new allocation."}
	case !b.Contains(now):
	case isUsedUp && b.Limit == accounting.Soft:
		return []string{"The limit is soft, so jobs still run."}
	case isUsedUp:
		return []string{"Jobs that need it are refused; ask " + whom + " for more."}
	case b.RunsOut >= b.End:
		return []string{"At the present rate it lasts."}
	case b.RunsOut != 0:
		return []string{"At the present rate it runs out on " + accounting.Day(b.RunsOut.Time(), now.Time()) + "."}
	}
	return nil
}
