package store

import (
	"math"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
)

// costPrefix begins the types of the costs that the standard doesn't know. The resource's name ends them.
const costPrefix = "urn:starling:cost:"

// CostType is the type of cost that charges of a resource stand for.
func CostType(name accounting.Resource) string {
	switch name {
	case accounting.Monetary:
		return ivoa.CostMonetary
	case accounting.Energy:
		return ivoa.CostEnergy
	case accounting.Carbon:
		return ivoa.CostCarbon
	}
	return costPrefix + string(name)
}

// resourceOf is the inverse of CostType.
func resourceOf(costType string) accounting.Resource {
	for _, name := range []accounting.Resource{accounting.Monetary, accounting.Energy, accounting.Carbon} {
		if CostType(name) == costType {
			return name
		}
	}
	return accounting.Resource(strings.TrimPrefix(costType, costPrefix))
}

// Price returns a session's price in money; the zero value if it has none.
func Price(costs []Amount) Amount {
	for _, c := range costs {
		if c.Type == ivoa.CostMonetary {
			return c
		}
	}
	return Amount{}
}

// maxAmount stands for any larger one. Several of it can be added.
const maxAmount = 1 << 60

// NewQuantity returns the largest quantity that doesn't exceed a number, which is how a limit is rounded.
func NewQuantity(name accounting.Resource, value float64, unit accounting.Unit) accounting.Quantity {
	q := accounting.Quantity{Name: name, Amount: 1, Unit: unit}
	q.Amount = accounting.Amount(min(max(0, math.Round(value/q.Value())), maxAmount))
	if q.Amount > 0 && q.Value() > value {
		q.Amount--
	}
	return q
}

// Quantities turns the costs of a document into those of the ledger.
func Quantities(costs []Amount) (list []accounting.Quantity) {
	for _, c := range costs {
		list = append(list, NewQuantity(resourceOf(c.Type), c.Value, accounting.Unit(c.Unit)))
	}
	return list
}

// Amounts is the inverse of Quantities.
func Amounts(list []accounting.Quantity) (costs []Amount) {
	for _, q := range list {
		costs = append(costs, Amount{Type: CostType(q.Name), Value: q.Value(), Unit: string(q.Unit)})
	}
	return costs
}

// CostLimits returns the upper limits on the costs of a request, each once and without a unit.
func CostLimits(costs []ivoa.CostItem) (limits []accounting.Quantity) {
	for _, c := range costs {
		float, is := c.(*ivoa.FloatCost)
		if !is || float.Max == nil {
			continue
		}
		q := NewQuantity(resourceOf(float.Type), *float.Max, "")
		i := slices.IndexFunc(limits, func(earlier accounting.Quantity) bool { return earlier.Name == q.Name })
		if i < 0 {
			limits = append(limits, q)
		} else {
			limits[i].Amount = min(limits[i].Amount, q.Amount)
		}
	}
	return limits
}

// Exchange returns money in the other currency of a rate.
func Exchange(q accounting.Quantity, rate accounting.ExchangeRate) accounting.Quantity {
	converted, err := rate.Convert(q)
	if err != nil || converted.Amount > maxAmount { // the record has only valid rates, so it is too large
		return accounting.Quantity{Name: q.Name, Amount: maxAmount, Unit: rate.Other(q.Unit)}
	}
	return converted
}

// find returns the quantity of a resource; the zero value if there is none.
func find(list []accounting.Quantity, name accounting.Resource) accounting.Quantity {
	for _, q := range list {
		if q.Name == name {
			return q
		}
	}
	return accounting.Quantity{}
}

func money(list []accounting.Quantity) accounting.Quantity { return find(list, accounting.Monetary) }

func amountOf(list []accounting.Quantity, name accounting.Resource) accounting.Amount {
	return find(list, name).Amount
}

// plus returns a list with a quantity added. It leaves the list as it is, since copies of a session share it.
func plus(list []accounting.Quantity, q accounting.Quantity) []accounting.Quantity {
	if q.Amount == 0 {
		return list
	}
	sum := slices.Clone(list)
	for i := range sum {
		if sum[i].Name == q.Name {
			sum[i].Amount += q.Amount
			return sum
		}
	}
	return append(sum, q)
}
