package accounting

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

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
	// Total says that Amount replaces what is allocated. A member's limit is always given so. It has the dates of its
	// proposal's allocation, and is removed by a total of nothing with NoLimit.
	Total bool `json:"total,omitzero"`
	// State is kept if the order has none, except that raising a withdrawn grant opens it.
	State  State   `json:"state,omitempty"`
	Reason string  `json:"reason"`
	By     OwnerID `json:"by"`
	Time   Instant `json:"time"`
}

// Budget names what is allocated.
func (c Allocate) Budget() BudgetID { return BudgetOf(c.Owner, c.Period, c.Amount) }

func (c Allocate) needs() int {
	if c.State != "" {
		return StatesSince
	}
	if c.Total {
		return MembersSince
	}
	return versionFor(c.Owner)
}

// AllocateTable sets the totals of many allocations: all of them, or none.
type AllocateTable struct {
	ID     AdjustmentID    `json:"id"`
	Node   NodeName        `json:"node"`
	Rows   []AllocationRow `json:"rows"`
	Reason string          `json:"reason"`
	By     OwnerID         `json:"by"`
	Time   Instant         `json:"time"`
}

// An AllocationRow is what differs between the allocations of a table.
type AllocationRow struct {
	Owner  Owner    `json:"owner"`
	Period Period   `json:"period,omitempty"`
	Start  Instant  `json:"start,omitzero"`
	End    Instant  `json:"end,omitzero"`
	Limit  Limit    `json:"limit,omitempty"`
	Amount Quantity `json:"amount"`
	State  State    `json:"state,omitempty"`
}

func (AllocateTable) commandType() string { return "allocate-table" }

func (c AllocateTable) needs() int {
	if slices.ContainsFunc(c.Rows, func(r AllocationRow) bool { return r.State != "" }) {
		return StatesSince
	}
	return MembersSince
}

// Orders returns an order for each row, with an id that derives from the table's.
func (c AllocateTable) Orders() []Allocate {
	orders := make([]Allocate, len(c.Rows))
	for i, r := range c.Rows {
		orders[i] = Allocate{
			ID: DeriveID(fmt.Sprintf("row\x00%s\x00%d", c.ID, i)), Node: c.Node, Owner: r.Owner, Period: r.Period, Start: r.Start, End: r.End,
			Limit: r.Limit, Amount: r.Amount, Total: true, State: r.State, Reason: c.Reason, By: c.By, Time: c.Time,
		}
	}
	return orders
}

// DeriveID returns the same id for the same text.
func DeriveID(text string) AdjustmentID {
	sum := sha256.Sum256([]byte(text))
	sum[6], sum[8] = 0x80|sum[6]&0x0f, 0x80|sum[8]&0x3f // version 8 of RFC 9562
	return AdjustmentID(FormatUUID(sum[:16]))
}

// EnrolOwner gives an owner a name and a place in the tree. Sessions that name
// an owner only fill in what is unknown.
type EnrolOwner struct {
	Owner  Owner  `json:"owner"`
	Name   string `json:"name,omitempty"`
	Parent Owner  `json:"parent,omitzero"`
	// Investigator replaces that label of a proposal, or clears it if it is empty. Without it, the label stays.
	Investigator *string `json:"investigator,omitzero"`
	By           OwnerID `json:"by"`
	Time         Instant `json:"time"`
}

func (c EnrolOwner) needs() int {
	if c.Investigator != nil {
		return StatesSince
	}
	return 1
}
