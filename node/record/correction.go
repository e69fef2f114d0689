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
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// price fills in what a correction's usage costs, by the tariff and the basis of the attempt.
func (svc *Service) price(ctx context.Context, order *accounting.Correct, entry accounting.HistoryEntry) error {
	inForce := cmp.Or(entry.Corrected, &accounting.Adjustment{Resources: entry.Resources, Charges: entry.Charges, Tariff: entry.Tariff})
	isRepriced := order.Tariff != "" && order.Tariff != inForce.Tariff
	order.Tariff = cmp.Or(order.Tariff, inForce.Tariff, svc.Costs().Hash()) // an attempt that was waived names none
	tariff, err := svc.billing.Tariff(ctx, entry.Node, order.Tariff)
	if err != nil {
		return err
	}
	basis, err := svc.basisOf(ctx, entry, tariff, order.Resources)
	if err != nil {
		return err
	}
	if err := cmp.Or(billing.CountUsage(tariff, order.Resources), checkAddedUsage(tariff, inForce.Resources, order.Resources)); err != nil {
		return err
	}
	bill, err := basis.Bill(tariff, entry.Node, entry.Owners, order.Resources)
	if err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/resources", Detail: fmt.Sprintf("this can't be charged: %v", err)}
	}
	if !isRepriced && order.Tariff == entry.Tariff && dependsOnErasedUser(entry, basis, tariff) {
		return problem.New(problem.CodeConflict, "the price of this attempt depended on its user, who has been erased; give money back with `starling refund`")
	}
	if borne := discountsBy(billing.CostLimitAuthor, entry); isRepriced || len(borne) > 0 { // the ledger counts these discounts as given back
		order.Charges = changed(discountsBy(billing.TariffAuthor, entry), nil, bill.Net())
		limited := func(charges, usage []accounting.Quantity) []accounting.Quantity {
			whole, _ := basis.Bill(tariff, entry.Node, entry.Owners, usage) // what can't be priced wasn't charged
			part, _ := basis.Bill(tariff, entry.Node, entry.Owners, billing.Estimated(usage))
			return changed(charges, whole.Net(), part.Net())
		}
		fall := changed(limited(entry.Charges, entry.Resources), limited(order.Charges, order.Resources), nil)
		order.Charges = changed(order.Charges, nil, least(borne, fall)) // the site has borne that much of it
		return nil
	}
	// Only the change is priced, so an attempt keeps its figures if it was waived, or its basis is estimated.
	before, _ := basis.Bill(tariff, entry.Node, entry.Owners, inForce.Resources) // what can't be priced wasn't charged
	order.Charges = changed(inForce.Charges, before.Net(), bill.Net())
	return nil
}

// checkAddedUsage refuses a usage whose price would depend on the unit that it was typed in.
func checkAddedUsage(tariff accounting.CostModel, before, after []accounting.Quantity) error {
	for _, q := range after {
		isKnown := slices.ContainsFunc(before, func(was accounting.Quantity) bool { return was.Name == q.Name && was.Unit == q.Unit })
		if isKnown || q.Unit == "" || !tariff.Knows(q.Name) || cmp.Or(accounting.StandardUnit(q.Name), tariff.CountedIn(q.Name)) != "" {
			continue
		}
		for _, base := range []accounting.Unit{accounting.Seconds, "B"} {
			if _, incompatible := accounting.ConvertUnit(q, base); incompatible == nil && q.Unit != base {
				return problem.New(problem.CodeInvalid, "the tariff has no unit for %s, and would price the bare number. If the site's executors report it in %s, "+
					"write it in that unit. Otherwise give the tariff a rate for it, and name that tariff with --tariff", q.Name, base)
			}
		}
	}
	return nil
}

// dependsOnErasedUser reports whether an attempt has a price that its user's pseudonym wouldn't get.
func dependsOnErasedUser(entry accounting.HistoryEntry, basis accounting.Basis, tariff accounting.CostModel) bool {
	if !strings.HasPrefix(string(entry.Owners.User.ID), accounting.PseudonymPrefix) {
		return false
	}
	bill, _ := basis.Bill(tariff, entry.Node, entry.Owners, entry.Resources) // what can't be priced wasn't charged
	paid := changed(entry.Charges, discountsBy(billing.TariffAuthor, entry), nil)
	differences := slices.Concat(changed(paid, bill.Net(), nil), changed(bill.Net(), paid, nil))
	return slices.ContainsFunc(differences, func(q accounting.Quantity) bool { return q.Name == accounting.Monetary })
}

// changed adds the difference between two bills to some charges. No charge falls below zero.
func changed(charges, before, after []accounting.Quantity) (sums []accounting.Quantity) {
	add := func(list []accounting.Quantity, sign accounting.Amount) {
		for _, q := range list {
			i := slices.IndexFunc(sums, func(sum accounting.Quantity) bool { return sum.Name == q.Name && sum.Unit == q.Unit })
			if i < 0 {
				i, sums = len(sums), append(sums, accounting.Quantity{Name: q.Name, Unit: q.Unit})
			}
			sums[i].Amount += sign * q.Amount
		}
	}
	add(charges, 1)
	add(before, -1)
	add(after, 1)
	return slices.DeleteFunc(sums, func(q accounting.Quantity) bool { return q.Amount <= 0 })
}

// least returns the smaller amount of each resource that two lists have.
func least(a, b []accounting.Quantity) []accounting.Quantity {
	return changed(a, changed(a, b, nil), nil)
}

func discountsBy(author accounting.OwnerID, entry accounting.HistoryEntry) (amounts []accounting.Quantity) {
	for _, a := range entry.Adjustments {
		if a.By == author && a.Kind == accounting.EntryDiscount {
			amounts = append(amounts, a.Amounts...)
		}
	}
	return amounts
}

// basisOf returns an attempt's basis, with the terms for a tariff and a corrected usage.
func (svc *Service) basisOf(ctx context.Context, entry accounting.HistoryEntry, tariff accounting.CostModel, usage []accounting.Quantity) (basis accounting.Basis, err error) {
	var limited []accounting.Quantity
	isRecorded := false
	err = svc.Record.View(ctx, func(view accounting.View) (err error) {
		basis, isRecorded, err = ledger.BasisOf(view, entry.HistoryRef)
		if err == nil {
			limited, err = ledger.LimitedUsage(view, entry.HistoryRef, usage)
		}
		return err
	})
	if err == nil && !isRecorded {
		err = svc.completeFromJob(&basis, entry)
		basis.Terms.Rate = entry.Exchange
		basis.Terms.Currency = entry.Exchange.Other(accounting.Unit(billing.UnitOf(tariff, store.CostType(accounting.Monetary))))
	}
	for _, q := range slices.Concat(entry.Estimate, entry.Charges, limited) { // the node may not have known all limits
		if !billing.Priced(tariff, q.Name) {
			basis.Terms.AddMeter(q.Name, q.Unit)
		}
	}
	return basis, err
}

// completeFromJob improves the estimated basis of an older attempt, if this node still has its job.
func (svc *Service) completeFromJob(basis *accounting.Basis, entry accounting.HistoryEntry) error {
	id, err := identity.ParseUUID(string(entry.Session))
	if err != nil {
		return err
	}
	var s *store.Session
	err = svc.Store.View(func(tx *store.Tx) (err error) {
		s, err = tx.Session(id)
		return err
	})
	if s != nil {
		svc.Engine.Decide(func(tx *engine.Tx) {
			*basis = *svc.billing.Basis(tx, s, scheduling.Instant(basis.Start), scheduling.Instant(basis.End))
		})
	}
	return err
}
