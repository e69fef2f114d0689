package accounting

import (
	"errors"

	"starling/scheduling"
)

// BasisSince is the version of the commands that record the Basis of an attempt.
const BasisSince = 8

// A Basis is all that an attempt's price depends on beside its usage, its owners and the tariff. The node records it
// with the completion. The charge, corrections and reports derive from it.
type Basis struct {
	// Start and End bound the time that is charged. The job's wait ends at Start.
	Start    Instant      `json:"start"`
	End      Instant      `json:"end"`
	Size     Size         `json:"size,omitzero"`
	Storage  int64        `json:"storage,omitzero"` // GiB
	Kind     string       `json:"kind,omitempty"`
	Pool     string       `json:"pool,omitempty"`
	Priority string       `json:"priority,omitempty"`
	Terms    BillingTerms `json:"terms,omitzero"`
}

// Price is what the tariff asks for some usage of the attempt. With an error, the bill has what could be priced.
func (b Basis) Price(costs CostModel, site NodeName, owners Owners, usage []Quantity) (Bill, error) {
	owners.Group = Party{} // an offer is priced before its group exists
	return costs.Charge(Work{
		Kind: b.Kind, Site: site, Pool: b.Pool, Owners: owners, Priority: b.Priority, Usage: usage, Start: b.Start.Time(), End: b.End.Time(),
		Size: Footprint{Resources: scheduling.Resources{Cores: b.Size.Cores, Memory: b.Size.Memory, GPUs: b.Size.GPUs, Storage: b.Storage}},
	})
}

// Bill is Price under the payer's terms.
func (b Basis) Bill(costs CostModel, site NodeName, owners Owners, usage []Quantity) (Bill, error) {
	priced, unpriced := b.Price(costs, site, owners, usage)
	bill, unconverted := b.Terms.Apply(priced, usage)
	return bill, errors.Join(unpriced, unconverted)
}

func (b *Basis) validate(subject string) error {
	if b == nil {
		return nil
	}
	err := firstOf(
		validateTime(subject, "start", b.Start), validateTime(subject, "end", b.End),
		check(b.Start <= b.End, subject, "it ends before it starts"),
		b.Size.validate(subject),
	)
	if err == nil && b.Terms.Rate != (ExchangeRate{}) {
		err = b.Terms.Rate.validate()
	}
	return err
}
