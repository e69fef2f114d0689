package config

import (
	"fmt"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/accounting/expression"
	"starling/federation/text"
)

// Costs compiles the tariff. The error joins one *expression.Error for each thing
// that is wrong with a model or a discount.
func (t Tariff) Costs() (*costs.Models, error) {
	c := costs.Config{
		Tariff: accounting.TariffConfig{Currency: t.Currency, Rates: map[string]accounting.RateConfig{}},
		Usage:  t.Usage, Suggest: text.DidYouMean,
	}
	for name, r := range t.Rates {
		c.Tariff.Rates[name] = accounting.RateConfig{Per: string(r.Per), Unit: accounting.Unit(r.Unit), Price: string(r.Price), Energy: string(r.Energy), Carbon: string(r.Carbon)}
	}
	for _, d := range t.Daily {
		c.Tariff.Daily = append(c.Tariff.Daily, accounting.DailyConfig{Hours: hours(d.From, d.To, d.Days), Factor: string(d.Factor)})
	}
	for _, m := range t.Models {
		model := costs.ModelConfig{
			Name: m.Name, Resource: accounting.Resource(m.Resource), Unit: accounting.Unit(m.Unit),
			Validity: costs.Validity{From: m.From.Time(), Until: m.Until.Time()}, Cost: m.Cost,
		}
		for _, b := range m.Bands {
			model.Bands = append(model.Bands, costs.BandConfig{Hours: hours(b.From, b.To, b.Days), Cost: b.Cost})
		}
		c.Models = append(c.Models, model)
	}
	for i, d := range t.Discounts {
		discount := costs.DiscountConfig{
			Name: d.Name, Resource: accounting.Resource(d.Resource),
			Validity: costs.Validity{From: d.From.Time(), Until: d.Until.Time()}, Percent: string(d.Percent), Amount: d.Amount,
		}
		if d.Owner != "" {
			if err := discount.Owner.UnmarshalText([]byte(d.Owner)); err != nil {
				return nil, &expression.Error{Key: fmt.Sprintf("discounts[%d].owner", i), Problem: fmt.Sprintf("%q is not one of proposal:ID, programme:ID, tag:ID, group:ID, user:NAME", d.Owner)}
			}
		}
		c.Discounts = append(c.Discounts, discount)
	}
	return costs.New(c)
}

func hours(from, to Clock, days []string) accounting.Hours {
	return accounting.Hours{From: string(from), To: string(to), Days: days}
}
