package billing

import (
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/node/store"
)

// A payer of the node's own key inherits the limits that its name had before it got a prefix. The ledger doesn't know
// that. Such a payer spends only at this node, which therefore enforces them alone, without allowances.

// InheritedLimits returns those of an owner under its present name, with the charges and holds of both names. An
// allocation to the present name replaces the limits on that resource at that time.
func (svc *Service) InheritedLimits(view accounting.View, owner accounting.Owner) (limits []accounting.Budget, err error) {
	names := svc.LocalNames.Load()
	site, plain, _ := owner.ID.CutLocal()
	if names == nil || names.Since == 0 || site != accounting.NodeName(svc.Name) ||
		owner.Kind == accounting.KindUser && names.Users[string(plain)] == store.ToIssuer {
		return nil, nil
	}
	own, err := limitsOf(view, owner)
	if err != nil {
		return nil, err
	}
	former, err := limitsBefore(view, accounting.Owner{Kind: owner.Kind, ID: plain}, accounting.Instant(names.Since))
	if err != nil {
		return nil, err
	}
	for _, b := range former {
		b.Owner, b.Entrusted = owner, accounting.Total{}
		if slices.ContainsFunc(own, func(o accounting.Budget) bool {
			return o.BudgetID == b.BudgetID || o.Resource == b.Resource && o.Start < b.End && b.Start < o.End
		}) {
			continue
		}
		since, err := ledger.FindBudget(view, b.BudgetID)
		if err == nil {
			b.Charged, err = b.Charged.Plus(since.Charged)
		}
		if err == nil {
			b.Held, err = b.Held.Plus(since.Held)
		}
		if err != nil {
			return nil, err
		}
		limits = append(limits, b)
	}
	return limits, nil
}

func limitsOf(view accounting.View, owner accounting.Owner) ([]accounting.Budget, error) {
	filter := accounting.BudgetFilter{Caller: accounting.Everyone(), Owner: owner, Limited: true}
	limits, _, err := ledger.Budgets(view, filter, "", accounting.MaxLimit)
	return limits, err
}

// limitsBefore returns the limits of an owner, and of those above it, that were first allocated before a time.
func limitsBefore(view accounting.View, owner accounting.Owner, before accounting.Instant) ([]accounting.Budget, error) {
	limits, err := limitsOf(view, owner)
	if err != nil {
		return nil, err
	}
	earlier := map[accounting.BudgetID]bool{}
	for cursor, more := accounting.Cursor(""), len(limits) > 0; more; more = cursor != "" {
		var page []accounting.Allocate
		if page, cursor, err = ledger.Allocations(view, accounting.Everyone(), owner, cursor, accounting.MaxLimit); err != nil {
			return nil, err
		}
		for _, a := range page {
			earlier[a.Budget()] = earlier[a.Budget()] || a.Time < before
		}
	}
	limits = slices.DeleteFunc(limits, func(b accounting.Budget) bool { return !earlier[b.BudgetID] })
	known, err := ledger.FindOwner(view, owner)
	if err != nil && !errors.Is(err, accounting.ErrNotFound) {
		return nil, err
	}
	if known.Parent.IsZero() {
		return limits, nil
	}
	above, err := limitsBefore(view, known.Parent, before)
	return append(limits, above...), err
}

// WithInherited adds the inherited limits of the caller, or of the owner that she asks for, to a page of budgets.
func (svc *Service) WithInherited(view accounting.View, filter accounting.BudgetFilter, page []accounting.Budget, first bool) ([]accounting.Budget, error) {
	owners := filter.Caller.Owners()
	if !filter.Owner.IsZero() {
		owners = []accounting.Owner{filter.Owner}
	}
	for _, owner := range owners {
		limits, err := svc.InheritedLimits(view, owner)
		if err != nil {
			return nil, err
		}
		for _, b := range limits {
			page = slices.DeleteFunc(page, func(o accounting.Budget) bool { return o.BudgetID == b.BudgetID && o.Limit == accounting.Unlimited })
			if first && filter.Caller.SeesAccount(owner) && (filter.Resource == "" || filter.Resource == b.Resource) && (filter.Period == "" || filter.Period == b.Period) {
				page = append(page, b)
			}
		}
	}
	return page, nil
}

// inherits reports whether a limit is inherited.
func (f Funds) inherits(id accounting.BudgetID) bool {
	return slices.ContainsFunc(f.inherited, func(b accounting.Budget) bool { return b.BudgetID == id })
}
