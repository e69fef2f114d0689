package check

import (
	"encoding/json"
	"math/big"
)

// sum adds exactly.
func sum(amounts ...json.Number) *big.Rat {
	all := new(big.Rat)
	for _, amount := range amounts {
		if n, ok := new(big.Rat).SetString(string(amount)); ok {
			all.Add(all, n)
		}
	}
	return all
}

// balances: an account has what its entries come to, and all accounts of a unit together
// nothing (4).
func balances(e *evidence, r *Report) {
	units := map[string][]json.Number{}
	for _, a := range e.sites[0].accounts {
		r.Looked["accounts"]++
		var amounts []json.Number
		for _, entry := range a.entries {
			amounts = append(amounts, entry.Amount)
		}
		if total := sum(amounts...); total.Cmp(sum(a.Balance)) != 0 {
			r.broken(4, "account %s has %s, and its entries come to %s", a.ID, a.Balance, total.FloatString(6))
		}
		unit := a.Resource + " in " + a.Unit
		units[unit] = append(units[unit], a.Balance)
	}
	for unit, amounts := range units {
		if total := sum(amounts...); total.Sign() != 0 {
			r.broken(4, "all accounts of %s come to %s", unit, total.FloatString(6))
		}
	}
}

// limits: no hard limit was passed (4).
func limits(e *evidence, r *Report) {
	for _, b := range e.sites[0].budgets {
		if b.Limit != "hard" {
			continue
		}
		r.Looked["hard limits"]++
		if sum(b.Charged, b.Held).Cmp(sum(b.Allocated)) > 0 {
			r.broken(4, "of the %s %s that %s may spend, %s are charged and %s held", b.Allocated, b.Resource, b.Owner, b.Charged, b.Held)
		}
	}
}

// charges: each attempt was charged once, and what its record says (3).
func charges(e *evidence, r *Report) {
	type charge struct{ ref, resource string }
	charged := map[charge][]json.Number{}
	for _, a := range e.sites[0].accounts {
		times := map[string]int{}
		for _, entry := range a.entries {
			if a.Side != "charged" || entry.Kind != "charge" {
				continue
			}
			if times[entry.HistoryRef]++; times[entry.HistoryRef] > 1 {
				r.broken(3, "account %s was charged twice for attempt %s", a.ID, entry.HistoryRef)
			}
			key := charge{entry.HistoryRef, a.Resource}
			charged[key] = append(charged[key], entry.Amount)
		}
	}
	for _, a := range e.sites[0].history {
		for _, c := range a.Charges {
			r.Looked["charges"]++
			if has := sum(charged[charge{a.HistoryRef, c.Name}]...); has.Cmp(sum(json.Number(c.Amount))) != 0 && len(a.Bill) == 0 {
				r.broken(3, "attempt %s costs %s %s by its record, and %s was charged", a.HistoryRef, c.Amount, c.Name, has.FloatString(6))
			}
		}
	}
}
