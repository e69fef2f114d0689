package billing

import (
	"context"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

func tariffCurrency(tariff accounting.CostModel) accounting.Unit {
	return accounting.Unit(UnitOf(tariff, ivoa.CostMonetary))
}

// Priced reports whether a tariff charges a resource. Limits on any other count its usage.
func Priced(costs accounting.CostModel, name accounting.Resource) bool {
	return slices.ContainsFunc(costs.Units(), func(q accounting.Quantity) bool { return q.Name == name })
}

// termsFor chooses the terms under which all limits of a period bind. It prefers the currency of the price, and one
// that also suits the soft limits.
func (svc *Service) termsFor(f Funds, period accounting.Period, at accounting.Instant, s *store.Session) (terms accounting.BillingTerms) {
	tariff, currency := svc.TariffOf(s), svc.currencyOf(s)
	var money []accounting.Budget
	for _, b := range f.Budgets {
		current := b.Period == period && b.Contains(at)
		switch {
		case b.Resource == accounting.Monetary && current && accounting.IsCurrency(b.Unit):
			money = append(money, b)
		case current && !Priced(tariff, b.Resource):
			terms.AddMeter(b.Resource, b.Unit)
		}
	}
	for _, b := range f.Budgets { // a hard limit binds outside its period too
		isCounted := b.Resource == accounting.Monetary || Priced(tariff, b.Resource) || slices.Contains(terms.Metered, b.Resource)
		if b.Limit == accounting.Hard && !isCounted {
			terms.AddMeter(b.Resource, b.Unit)
		}
	}
	hard := slices.DeleteFunc(slices.Clone(money), func(b accounting.Budget) bool { return b.Limit != accounting.Hard })
	for _, limits := range [][]accounting.Budget{money, hard} {
		if unbound(limits, money, currency) == nil {
			break
		}
		for _, b := range money {
			if rate, known := f.rateBetween(currency, b.Unit); known && unbound(limits, money, b.Unit) == nil {
				terms.Currency, terms.Rate = b.Unit, rate
				return terms
			}
		}
	}
	return terms
}

// unbound returns a limit that charges in a currency would bypass, since its owner has no budget in that currency.
func unbound(limits, budgets []accounting.Budget, currency accounting.Unit) *accounting.Budget {
	for i, limit := range limits {
		if !slices.ContainsFunc(budgets, func(b accounting.Budget) bool { return b.Owner == limit.Owner && b.Unit == currency }) {
			return &limits[i]
		}
	}
	return nil
}

// payable is what a session's plan is expected to take of its payer's limits under some terms, discounts off.
func (svc *Service) payable(tx *engine.Tx, s *store.Session, terms accounting.BillingTerms) []accounting.Quantity {
	priced, err := svc.bill(tx, s)
	if err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "a job can't be estimated", "session", s.ID.String(), "error", err)
	}
	var usage []accounting.Quantity
	if len(terms.Metered) > 0 {
		usage, _ = expectedUsage(svc.Work(tx, s).Size, s.Plan.Duration.Duration()) // bill has failed on the same
	}
	bill, err := terms.Apply(priced, usage)
	if err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "a job can't be estimated", "session", s.ID.String(), "error", err)
	}
	return bill.Net()
}

// Conversion tells the user what an offer costs in the currency of the limit; nil if that is the site's.
func (v Verdict) Conversion(now scheduling.Instant) *ivoa.Message {
	i := slices.IndexFunc(v.Estimate, func(q accounting.Quantity) bool { return q.Name == accounting.Monetary && q.Unit == v.Terms.Currency })
	if i < 0 {
		return nil
	}
	q := v.Estimate[i]
	message := ivoa.NewMessage(now.Time(), ivoa.LevelInfo, ivoa.MessageExchange, "charged as {amount} {unit}, the currency of the allocation, at {rate}",
		"amount", string(q.Amount.Format(q.Unit)), "unit", string(q.Unit), "rate", v.Terms.Rate.String())
	return &message
}

// currencyShortage says why a limit in another currency can't count a charge.
func (svc *Service) currencyShortage(f Funds, limit accounting.Budget, asked accounting.Quantity) *Shortage {
	x := &Shortage{budget: limit, asked: asked, site: svc.Name, template: noRateTemplate}
	if _, known := f.rateBetween(asked.Unit, limit.Unit); known || limit.Unit == asked.Unit {
		var limits []string
		for _, b := range f.Budgets {
			if b.Resource == accounting.Monetary && b.Period == limit.Period {
				limits = append(limits, b.Owner.String()+" in "+string(b.Unit))
			}
		}
		x.template, x.limits = currenciesTemplate, strings.Join(limits, ", ")
	}
	return x
}

// ExchangeRates returns the rates that the record has.
func (svc *Service) ExchangeRates(ctx context.Context) (rates []accounting.ExchangeRate, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) error {
		recorded, err := ledger.Rates(view)
		for _, r := range recorded {
			rates = append(rates, r.ExchangeRate)
		}
		return err
	})
	return rates, err
}
