package accounting

// A UseFilter says whose charges are summed, of when, and by what. Empty fields want any.
type UseFilter struct {
	Caller Caller
	Owner  Owner
	// Paid leaves out the attempts that don't count against the owner's budgets, such as a user's for a proposal.
	Paid         bool
	Period       Period
	Since, Until Instant
	// ByUser sums by user instead of by site.
	ByUser bool
}

// Use is a breakdown of charges.
type Use struct {
	// Charges has the newest month first.
	Charges []Charge `json:"charges"`
	// Archived is what closings have removed. With it, the rows of a period add up to its budgets' charges.
	Archived []ArchivedCharge `json:"archived,omitempty"`
	// Closed are the periods whose archived attempts may be missing, where their sum isn't known.
	Closed []Period `json:"closed,omitempty"`
}

// A Charge is what the attempts of one month, proposal, and site or user were charged.
type Charge struct {
	ChargeKey
	UserName string     `json:"userName,omitempty"`
	Attempts int        `json:"attempts"`
	Charges  []Quantity `json:"charges,omitempty"`
}

// A ChargeKey has either a node or a user.
type ChargeKey struct {
	Month    string   `json:"month"` // in which they were despatched, in UTC: 2026-12
	Node     NodeName `json:"node,omitempty"`
	Proposal OwnerID  `json:"proposal,omitempty"` // "": users paid themselves
	User     OwnerID  `json:"user,omitempty"`
}

// An ArchivedCharge is what the archived attempts of a period were charged.
type ArchivedCharge struct {
	Period  Period     `json:"period"`
	Charges []Quantity `json:"charges"`
}

// BudgetUse breaks a budget's charges down.
type BudgetUse struct {
	Sites    map[NodeName]Decimal `json:"sites"`
	Archived Decimal              `json:"archived,omitempty"`
}

// BySite returns the part of a use that is in a budget's resource. The use is that of the budget's owner and period.
func (u Use) BySite(in BudgetID) (*BudgetUse, error) {
	totals := map[NodeName]Total{}
	for _, c := range u.Charges {
		for _, q := range c.Charges {
			if BudgetOf(in.Owner, in.Period, q) != in {
				continue
			}
			total, err := totals[c.Node].Add(q.Amount)
			if err != nil {
				return nil, err
			}
			totals[c.Node] = total
		}
	}
	use := &BudgetUse{Sites: map[NodeName]Decimal{}}
	for site, total := range totals {
		use.Sites[site] = total.Format(in.Unit)
	}
	for _, a := range u.Archived {
		for _, q := range a.Charges {
			if BudgetOf(in.Owner, a.Period, q) == in {
				use.Archived = q.Amount.Format(q.Unit)
			}
		}
	}
	return use, nil
}
