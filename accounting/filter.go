package accounting

import (
	"encoding/json/jsontext"
)

// A HistoryFilter says which attempts are wanted. Empty fields want any.
type HistoryFilter struct {
	Caller   Caller // who asks; the zero Caller gets nothing
	Owner    Owner  // whom it was done for, of any kind; or the node that did it
	User     OwnerID
	Proposal OwnerID
	Session  SessionID
	Node     NodeName
	Executor ExecutorID
	Phase    Phase
	Trace    Trace
	Since    Instant // opened at or after
	Until    Instant // opened before
	Oldest   bool    // oldest first; the newest come first otherwise
}

// An AccountFilter says which accounts are wanted. Empty fields want any.
type AccountFilter struct {
	Caller   Caller // who asks; the zero Caller gets nothing
	Owner    Owner
	Resource Resource
	Period   Period
	Side     Side
}

// A BudgetFilter says whose budgets are wanted. Empty fields want any.
type BudgetFilter struct {
	Caller   Caller // who asks; the zero Caller gets nothing
	Owner    Owner
	Resource Resource
	Period   Period
	Limited  bool // only those with a limit
	// Overlapping also wants the allocations of other periods that count at some time in the semester Period.
	Overlapping bool
	// Daily also wants each budget's Days and RunsOut.
	Daily bool
	// BySite also wants each budget's Use.
	BySite bool
}

// MarshalJSONTo writes a budget with its amounts as decimals.
func (b Budget) MarshalJSONTo(to *jsontext.Encoder) error {
	wire := struct {
		BudgetID
		OwnerName    string  `json:"ownerName,omitempty"`
		Investigator string  `json:"investigator,omitempty"`
		Unseen       bool    `json:"unseen,omitzero"`
		Limit        Limit   `json:"limit,omitempty"`
		State        State   `json:"state,omitempty"`
		Start        Instant `json:"start,omitzero"`
		End          Instant `json:"end,omitzero"`
		Allocated    Decimal `json:"allocated"`
		Charged      Decimal `json:"charged"`
		Held         Decimal `json:"held"`
		Entrusted    Decimal `json:"entrusted"`
		Left         Decimal `json:"left,omitempty"`
		Overrun      Decimal `json:"overrun,omitempty"`
		Pending      bool    `json:"pending,omitzero"`

		Overdrafts []Overdraft `json:"overdrafts,omitempty"`
		RunsOut    Instant     `json:"runsOut,omitzero"`
		Days       []DayTotal  `json:"days,omitempty"`
		Use        *BudgetUse  `json:"use,omitempty"`
	}{
		RunsOut: b.RunsOut, Days: b.Days, Use: b.Use,
		BudgetID: b.BudgetID, OwnerName: b.OwnerName, Investigator: b.Investigator, Unseen: b.Unseen,
		Limit: b.Limit, State: b.State, Start: b.Start, End: b.End,
		Allocated: b.Allocated.Format(b.Unit), Charged: b.Charged.Format(b.Unit),
		Held: b.Held.Format(b.Unit), Entrusted: b.Entrusted.Format(b.Unit), Pending: b.Pending, Overdrafts: b.Overdrafts,
	}
	if b.Limit != Unlimited {
		left, err := b.Left()
		if err != nil {
			return err
		}
		wire.Left = left.Format(b.Unit)
	}
	if !b.Overrun.IsZero() {
		wire.Overrun = b.Overrun.Format(b.Unit)
	}
	text, err := EncodeJSON(wire) // not with the caller's options: those of encoding/json would leave out other members
	if err != nil {
		return err
	}
	return to.WriteValue(text)
}
