package billing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/federation/digest"
	"starling/federation/text"
	"starling/node/problem"
	"starling/node/store"
)

// Limited is an amount that somebody is to be allocated, in the unit in which its resource is
// charged: a limit in another would never bind. Money may also be in a currency that has an exchange rate.
func (svc *Service) Limited(q accounting.Quantity, rated []accounting.Unit) (accounting.Quantity, error) {
	var names, all []string
	var counted []accounting.Unit
	for _, known := range svc.Costs().Units() {
		names, all = append(names, string(known.Name)), append(all, fmt.Sprintf("%s (%s)", known.Name, known.Unit))
		if known.Name == q.Name {
			counted = append(counted, known.Unit)
		}
	}
	if svc.Network != nil {
		counted = append(counted, countedAt(svc.Network.Known(), q.Name)...)
	}
	if len(counted) == 0 { // it is used, but not charged
		switch unit := cmp.Or(accounting.StandardUnit(q.Name), svc.Costs().CountedIn(q.Name)); {
		case unit != "":
			counted = append(counted, unit)
		case svc.Costs().Knows(q.Name):
			return q, nil
		default:
			return q, &problem.Problem{Code: problem.CodeInvalid, Field: "/amount/name", Detail: fmt.Sprintf(
				"nothing is charged for %.40q, so a limit would have no effect%s", string(q.Name),
				cmp.Or(text.DidYouMean(string(q.Name), names), "; there are "+strings.Join(all, ", ")))}
		}
	}
	for _, unit := range append(counted, rated...) {
		same := q
		if strings.EqualFold(string(q.Unit), string(unit)) {
			same.Unit = unit
		}
		if converted, err := accounting.ConvertUnit(same, unit); err == nil {
			return converted, nil
		}
	}
	advice := fmt.Sprintf("write %s, or name another resource (--resource), one of %s", counted[0], strings.Join(all, ", "))
	for _, other := range svc.Costs().Units() {
		if strings.EqualFold(string(q.Unit), string(other.Unit)) {
			advice = fmt.Sprintf("if you mean %s, add --resource %s", other.Name, other.Name)
		}
	}
	return q, &problem.Problem{Code: problem.CodeInvalid, Field: "/amount/unit", Detail: fmt.Sprintf(
		"%s is counted in %s, not in %.40q; %s", q.Name, counted[0], string(q.Unit), advice)}
}

// Currencies are those that the federation's sites charge in.
func (svc *Service) Currencies() []accounting.Unit {
	currencies := []accounting.Unit{tariffCurrency(svc.Costs())}
	if svc.Network != nil {
		currencies = append(currencies, countedAt(svc.Network.Known(), accounting.Monetary)...)
	}
	slices.Sort(currencies)
	return slices.Compact(currencies)
}

// countedAt are the units in which other nodes charge a resource: the ledger is that of all.
func countedAt(nodes []digest.Known, name accounting.Resource) (counted []accounting.Unit) {
	for _, node := range nodes {
		if node.Slow == nil {
			continue
		}
		for _, rate := range node.Slow.Rates {
			if rate.Type == store.CostType(name) {
				counted = append(counted, accounting.Unit(rate.Unit))
			}
		}
	}
	return counted
}
