package accounting

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// A BillLine is what became of one attempt's charge for one resource.
//
//	Due = Billed + Unbilled + Returned
//
// unless a correction made less due than had been returned.
type BillLine struct {
	Resource Resource
	Unit     Unit
	Due      Amount // by the newest report
	Returned Amount // discounts and refunds
	Billed   Amount // on the payer's account
	Unbilled Amount // what a hard limit kept off it
}

// Billed is what is on the payer's account for an attempt, by the newest word.
func (e *HistoryEntry) Billed() (amounts []Quantity) {
	for _, q := range e.Charges {
		if e.Bill == nil && q.Amount > 0 {
			amounts = append(amounts, q)
		}
	}
	for _, l := range e.Bill {
		if l.Billed > 0 {
			amounts = append(amounts, Quantity{Name: l.Resource, Amount: l.Billed, Unit: l.Unit})
		}
	}
	return amounts
}

// Owing is what is to be billed if no limit forbids it. More may have been
// returned than is due by a later correction; then nothing is owed, and nothing
// is given back twice.
func (l BillLine) Owing() Amount { return max(0, l.Due-l.Returned) }

// Quantity is some amount of the line's resource.
func (l BillLine) Quantity(a Amount) Quantity { return Quantity{l.Resource, a, l.Unit} }

// billLineJSON is a line on the wire.
type billLineJSON struct {
	Resource Resource `json:"resource"`
	Unit     Unit     `json:"unit,omitempty"`
	Due      Decimal  `json:"due"`
	Returned Decimal  `json:"returned,omitempty"`
	Billed   Decimal  `json:"billed"`
	Unbilled Decimal  `json:"unbilled,omitempty"`
}

// MarshalJSONTo writes the amounts as canonical decimal strings.
func (l BillLine) MarshalJSONTo(to *jsontext.Encoder) error {
	wire := billLineJSON{Resource: l.Resource, Unit: l.Unit, Due: l.Due.Format(l.Unit), Billed: l.Billed.Format(l.Unit)}
	if l.Returned != 0 {
		wire.Returned = l.Returned.Format(l.Unit)
	}
	if l.Unbilled != 0 {
		wire.Unbilled = l.Unbilled.Format(l.Unit)
	}
	return json.MarshalEncode(to, wire)
}

// UnmarshalJSONFrom reads what MarshalJSONTo wrote.
func (l *BillLine) UnmarshalJSONFrom(from *jsontext.Decoder) error {
	var wire billLineJSON
	if err := json.UnmarshalDecode(from, &wire); err != nil {
		return err
	}
	read := BillLine{Resource: wire.Resource, Unit: wire.Unit}
	for _, part := range []struct {
		text Decimal
		into *Amount
	}{{wire.Due, &read.Due}, {wire.Returned, &read.Returned}, {wire.Billed, &read.Billed}, {wire.Unbilled, &read.Unbilled}} {
		if part.text == "" {
			continue
		}
		var err error
		if *part.into, err = ParseAmount(string(part.text), wire.Unit); err != nil {
			return err
		}
	}
	*l = read
	return nil
}
