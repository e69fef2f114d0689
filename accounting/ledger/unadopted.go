package ledger

import (
	"fmt"

	"starling/accounting"
)

// Orders are the limits, enrolments and exchange rates of a record. When a node brings its own record into a
// federation, the log refuses those that the node may not order there.
type Orders struct {
	limits []accounting.Budget
	owners []accounting.OwnerRecord
	rates  []accounting.RecordedRate
}

// ReadOrders reads those of a record.
func ReadOrders(view accounting.View) (o Orders, err error) {
	for k, row := range view.Scan(accounting.Prefix([]byte{tagBudget})) {
		b, err := budgetAt(k, row)
		if err != nil {
			return o, err
		}
		if b.Limit != accounting.Unlimited {
			o.limits = append(o.limits, b)
		}
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagOwner})) {
		r, err := optionalRow[accounting.OwnerRecord](row)
		if err != nil {
			return o, err
		}
		if !r.Parent.IsZero() {
			o.owners = append(o.owners, *r)
		}
	}
	rules, err := Rules(view, 0)
	o.rates = rules.Rates
	return o, err
}

// MissingFrom describes the orders for which another record has nothing, or can't be read. Limits that have ended don't count.
func (o Orders) MissingFrom(view accounting.View, now accounting.Instant) (missing []string) {
	for _, b := range o.limits {
		there, _ := FindBudget(view, b.BudgetID)
		if there.Limit == accounting.Unlimited && now < b.End {
			missing = append(missing, fmt.Sprintf("%s for %s in %s", b.Describe(b.Allocated), b.Owner, b.Period))
		}
	}
	for _, r := range o.owners {
		there, _ := FindOwner(view, r.Owner)
		if there.Parent.IsZero() {
			missing = append(missing, fmt.Sprintf("%s in %s", r.Owner, r.Parent))
		}
	}
	for _, r := range o.rates {
		there, _ := FindRate(view, r.Base, r.Quote)
		if there == nil {
			missing = append(missing, r.ExchangeRate.String())
		}
	}
	return missing
}
