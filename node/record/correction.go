package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// price fills in what a correction's usage costs, under the tariff and the terms of the attempt.
func (svc *Service) price(ctx context.Context, order *accounting.Correct, entry accounting.HistoryEntry) error {
	if entry.Corrected != nil {
		order.Tariff = cmp.Or(order.Tariff, entry.Corrected.Tariff)
	}
	order.Tariff = cmp.Or(order.Tariff, entry.Tariff, svc.Costs().Hash()) // an attempt that was waived names none
	tariff, err := svc.billing.Tariff(ctx, entry.Node, order.Tariff)
	if err != nil {
		return err
	}
	work, err := svc.workOf(entry)
	if err != nil {
		return err
	}
	if err := billing.CountUsage(tariff, order.Resources); err != nil {
		return err
	}
	work.Usage = order.Resources
	bill, err := tariff.Charge(work)
	if err == nil {
		bill, err = termsOf(entry, tariff).Apply(bill, work.Usage)
	}
	if err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/resources", Detail: fmt.Sprintf("this can't be charged: %v", err)}
	}
	order.Charges = due(bill, entry)
	return nil
}

// termsOf returns the terms under which an attempt was billed.
func termsOf(entry accounting.HistoryEntry, tariff accounting.CostModel) (terms accounting.BillingTerms) {
	if entry.Exchange != (accounting.ExchangeRate{}) {
		terms.Rate = entry.Exchange
		terms.Currency = entry.Exchange.Other(accounting.Unit(billing.UnitOf(tariff, billing.CostType(accounting.Monetary))))
	}
	for _, q := range slices.Concat(entry.Estimate, entry.Charges) {
		if !billing.Priced(tariff, q.Name) {
			terms.Metered = append(terms.Metered, q.Name)
		}
	}
	return terms
}

// due is what an attempt is to be charged by a corrected bill, before what was
// given back of it: the discounts that the tariff gave at the end count as given
// back, so that they come on top of what is left to pay by the new ones.
func due(bill accounting.Bill, entry accounting.HistoryEntry) []accounting.Quantity {
	charges := bill.Net()
	for _, a := range entry.Adjustments {
		if a.By != billing.TariffAuthor || a.Kind != accounting.EntryDiscount {
			continue
		}
		for _, off := range a.Amounts {
			i := slices.IndexFunc(charges, func(q accounting.Quantity) bool { return q.Name == off.Name && q.Unit == off.Unit })
			if i < 0 {
				charges = append(charges, off)
				continue
			}
			charges[i].Amount += off.Amount
		}
	}
	return charges
}

// workOf is what a cost model is told of an attempt that has ended. Of a session
// that is not kept any more, or is another node's, the record knows less.
func (svc *Service) workOf(entry accounting.HistoryEntry) (accounting.Work, error) {
	work := accounting.Work{Site: entry.Node, Owners: entry.Owners}
	id, err := identity.ParseUUID(string(entry.Session))
	if err != nil {
		return work, err
	}
	var s *store.Session
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		s, err = tx.Session(id)
		return err
	}); err != nil {
		return work, err
	}
	if s != nil {
		svc.Engine.Decide(func(tx *engine.Tx) { work = svc.billing.Work(tx, s) })
	}
	work.Start, work.End = entry.Started.Time(), max(entry.Started, entry.Ended).Time()
	return work, nil
}
