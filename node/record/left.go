package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/accounting"
)

// maxNamedBudgets is how many allocations the answer names. Operators see those of every owner.
const maxNamedBudgets = 3

// WhatIsLeft says what is left of some budgets, the scarcest first, and what to do. The command line, the page and
// Python all show this text. partial says that there are more budgets than the given ones.
func WhatIsLeft(budgets []accounting.Budget, partial bool, now accounting.Instant) (string, error) {
	balances, err := balancesOf(budgets, now)
	if err != nil {
		return "", err
	}
	if len(balances) == 0 {
		return "No allocation was found. You need an allocation only if a site asks for it; an accountant can then grant it.", nil
	}
	var sentences []string
	for _, b := range balances[:min(len(balances), maxNamedBudgets)] {
		sentences = append(sentences, b.sentence(now))
	}
	switch {
	case partial:
		sentences = append(sentences, fmt.Sprintf("Only the first %d allocations were compared; choose an owner to see the others.", len(budgets)))
	case len(balances) > maxNamedBudgets:
		sentences = append(sentences, fmt.Sprintf("There are %d allocations in all; choose an owner to see the others.", len(balances)))
	}
	return strings.Join(append(sentences, balances[0].advice(now)), " "), nil
}

// balance is a budget with the amount that is left.
type balance struct {
	accounting.Budget
	left accounting.Total
}

// balancesOf returns the allocations in force, the scarcest first. An allocation of another time follows them only
// if its owner has none in force for that resource, since it may then be why jobs are refused.
func balancesOf(budgets []accounting.Budget, now accounting.Instant) ([]balance, error) {
	var current, others []balance
	for _, b := range budgets {
		left, err := b.Left()
		switch {
		case b.Limit == accounting.Unlimited:
		case err != nil:
			return nil, err
		case b.Contains(now):
			current = append(current, balance{b, left})
		default:
			others = append(others, balance{b, left})
		}
	}
	others = slices.DeleteFunc(others, func(b balance) bool {
		return slices.ContainsFunc(current, func(c balance) bool { return c.Owner == b.Owner && c.Resource == b.Resource })
	})
	slices.SortStableFunc(current, func(a, b balance) int { return cmp.Compare(a.partLeft(), b.partLeft()) })
	slices.SortStableFunc(others, func(a, b balance) int { return cmp.Compare(b.End, a.End) })
	return append(current, others...), nil
}

func (b balance) partLeft() float64 {
	left, _ := b.left.Int().Float64()
	allocated, _ := b.Allocated.Int().Float64()
	return left / max(allocated, 1)
}

func (b balance) sentence(now accounting.Instant) string {
	allocated := b.Describe(b.Allocated)
	if b.Resource != accounting.Monetary && accounting.HourName(b.Resource, b.Unit) == "" {
		allocated += " (" + string(b.Resource) + ")"
	}
	text := fmt.Sprintf("%s has %s left of %s for %s", b.Owner, b.Describe(b.left), allocated, b.Period)
	switch {
	case now < b.Start:
		text += ", but that allocation starts on " + b.Start.Time().UTC().Format(time.DateOnly)
	case now >= b.End:
		text += ", but that allocation ended on " + b.End.Time().UTC().Format(time.DateOnly)
	}
	text += "."
	if !b.Held.IsZero() {
		text += fmt.Sprintf(" Unfinished jobs hold another %s.", b.Describe(b.Held))
	}
	if !b.Entrusted.IsZero() {
		text += fmt.Sprintf(" Sites have set aside another %s for the next jobs.", b.Describe(b.Entrusted))
	}
	return text
}

func (b balance) advice(now accounting.Instant) string {
	switch {
	case !b.Contains(now):
		return "If you have no allocation for today, ask an accountant."
	case b.partLeft() > 0:
		return "If you need more, ask an accountant."
	case b.Limit == accounting.Soft:
		return fmt.Sprintf("The limit of %s is soft, so jobs still run; ask an accountant for more.", b.Owner)
	case b.Held.IsZero() && b.Entrusted.IsZero():
		return fmt.Sprintf("Jobs that need this allocation of %s are refused; ask an accountant for more.", b.Owner)
	}
	return fmt.Sprintf("New jobs of %s may be refused; wait until jobs and sites return their unused amounts, or ask an accountant for more.", b.Owner)
}
