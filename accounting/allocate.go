package accounting

// Allocate grants, raises or lowers what an owner may be charged of a resource
// in a period, and says how strict the limit is from now on. Nothing is edited:
// what is allocated is the sum of all such commands.
//
// A hard limit can't be set below what is charged, held and entrusted to nodes
// already (ErrFunds).
type Allocate struct {
	ID     AdjustmentID `json:"id"`
	Node   NodeName     `json:"node"` // where it was made: the counter-account is this node's
	Owner  Owner        `json:"owner"`
	Period Period       `json:"period"`
	// Start and End are those of the period, for this budget: periods may
	// overlap, and an owner may be given longer than others.
	Start  Instant  `json:"start"`
	End    Instant  `json:"end"`
	Limit  Limit    `json:"limit"`  // Soft or Hard
	Amount Quantity `json:"amount"` // below zero: lowered
	Reason string   `json:"reason"`
	By     OwnerID  `json:"by"`
	Time   Instant  `json:"time"`
}

// Budget names what is allocated.
func (c Allocate) Budget() BudgetID { return BudgetOf(c.Owner, c.Period, c.Amount) }

// EnrolOwner gives an owner a name and a place in the tree. Sessions that name
// an owner only fill in what is unknown.
type EnrolOwner struct {
	Owner  Owner   `json:"owner"`
	Name   string  `json:"name,omitempty"`
	Parent Owner   `json:"parent,omitzero"`
	By     OwnerID `json:"by"`
	Time   Instant `json:"time"`
}
