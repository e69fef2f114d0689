package accounting

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// An ExchangeRate says that one unit of the currency Base costs Price units of Quote. It converts in both directions.
type ExchangeRate struct {
	Base  Unit    `json:"base"`
	Quote Unit    `json:"quote"`
	Price Decimal `json:"price,omitempty"` // in a Motion, empty removes the rate
}

func (r ExchangeRate) String() string { return fmt.Sprintf("1 %s = %s %s", r.Base, r.Price, r.Quote) }

// Joins reports whether the rate is between two currencies.
func (r ExchangeRate) Joins(a, b Unit) bool {
	return r.Base == a && r.Quote == b || r.Base == b && r.Quote == a
}

// Other returns the rate's currency that isn't the given one.
func (r ExchangeRate) Other(currency Unit) Unit {
	if currency == r.Base {
		return r.Quote
	}
	return r.Base
}

// Convert returns an amount of one of the two currencies in the other, rounded half to even.
func (r ExchangeRate) Convert(q Quantity) (Quantity, error) {
	factor, ok := new(big.Rat).SetString(string(r.Price))
	if !ok || factor.Sign() <= 0 {
		return q, Invalid("exchange rate", "%.40q is not a price", string(r.Price))
	}
	if q.Unit == r.Quote {
		factor.Inv(factor)
	}
	amount, err := q.Times(factor)
	return Quantity{q.Name, amount, r.Other(q.Unit)}, err
}

// pricePlaces is how many decimal places a rate may have.
const pricePlaces = 9

// CanonicalPrice spells a price in one way only, so that two sites that mean the same rate approve the same.
func CanonicalPrice(text string) (Decimal, error) {
	n, err := parseScaled(text, pricePlaces)
	if err != nil || n <= 0 {
		return "", Invalid("exchange rate", "%.40q is not a number between 0.000000001 and 9000000000", text)
	}
	return formatScaled(fmt.Sprint(n), false, pricePlaces), nil
}

// IsCurrency reports whether a unit is written like a code of ISO 4217.
func IsCurrency(u Unit) bool {
	return len(u) == 3 && strings.Trim(string(u), "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

func (r ExchangeRate) validate() error {
	const subject = "exchange rate"
	err := firstOf(
		check(IsCurrency(r.Base) && IsCurrency(r.Quote), subject, "a currency is three capital letters, as EUR is"),
		check(r.Base != r.Quote, subject, "it needs two different currencies"),
	)
	if err != nil || r.Price == "" {
		return err
	}
	price, err := CanonicalPrice(string(r.Price))
	return firstOf(err, check(price == r.Price, subject, "the price is not in canonical form"))
}

// BillingTerms turn what a tariff charges into what the payer's limits count. They are fixed when a session is accepted,
// so that its hold and its charge agree. The zero value changes nothing.
type BillingTerms struct {
	// Currency is the one that the payer is charged in, at the Rate, if it isn't the site's.
	Currency Unit         `json:"currency,omitempty"`
	Rate     ExchangeRate `json:"rate,omitzero"`
	// Metered are the resources whose usage is allocated, such as core-seconds. They are charged one for one.
	Metered []Resource `json:"metered,omitempty"`
	// Meters are the units of the limits on a site's own resources. Executors may report those in others.
	Meters []Meter `json:"meters,omitempty"`
}

// A Meter counts a resource in a unit.
type Meter struct {
	Resource Resource `json:"resource"`
	Unit     Unit     `json:"unit"`
}

// AddMeter has the usage of a resource charged, in a unit.
func (t *BillingTerms) AddMeter(resource Resource, unit Unit) {
	if !slices.Contains(t.Metered, resource) {
		t.Metered = append(t.Metered, resource)
	}
	m := Meter{resource, unit}
	if StandardUnit(resource) == "" && !slices.Contains(t.Meters, m) {
		t.Meters = append(t.Meters, m)
	}
}

// meter returns some usage in the unit of each limit on it.
func (t BillingTerms) meter(used Quantity) (charges []Quantity) {
	for _, m := range t.Meters {
		q, err := ConvertUnit(used, m.Unit)
		if m.Resource == used.Name && err == nil {
			charges = append(charges, q)
		}
	}
	if len(charges) == 0 {
		return []Quantity{used}
	}
	return charges
}

// Apply returns the payer's bill for some usage. With an error, the money is left out.
func (t BillingTerms) Apply(priced Bill, usage []Quantity) (Bill, error) {
	bill := Bill{Charges: slices.Clone(priced.Charges), Discounts: slices.Clone(priced.Discounts)}
	for _, q := range usage {
		if q.Amount > 0 && slices.Contains(t.Metered, q.Name) {
			bill.Charges = append(bill.Charges, t.meter(q)...)
		}
	}
	i := slices.IndexFunc(bill.Charges, t.converts)
	if i < 0 {
		return bill, nil
	}
	money, err := t.Rate.Convert(bill.Charges[i])
	if err != nil {
		bill.Charges = slices.Delete(bill.Charges, i, i+1)
		bill.Discounts = slices.DeleteFunc(bill.Discounts, func(d Discount) bool { return t.converts(d.Off) })
		return bill, fmt.Errorf("convert the charge to %s: %w", t.Currency, err)
	}
	bill.Charges[i] = money
	left := money.Amount
	for i, d := range bill.Discounts {
		if !t.converts(d.Off) {
			continue
		}
		off, _ := t.Rate.Convert(d.Off)    // no more than the charge, which fits
		off.Amount = min(off.Amount, left) // several discounts may each be rounded up
		left -= off.Amount
		bill.Discounts[i].Off = off
	}
	bill.Discounts = slices.DeleteFunc(bill.Discounts, func(d Discount) bool { return d.Off.Amount == 0 })
	return bill, nil
}

func (t BillingTerms) converts(q Quantity) bool {
	return q.Name == Monetary && t.Rate.Joins(q.Unit, t.Currency)
}
