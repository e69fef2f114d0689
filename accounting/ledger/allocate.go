package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"starling/accounting"
)

func applyAllocate(c accounting.Allocate, s *state) (accounting.Result, error) {
	if again, err := s.once(c.ID, c); again || err != nil {
		return accounting.Result{Duplicate: again}, err
	}
	return accounting.Result{}, s.allocate(c)
}

func applyAllocateTable(c accounting.AllocateTable, s *state) (accounting.Result, error) {
	if again, err := s.once(c.ID, c); again || err != nil {
		return accounting.Result{Duplicate: again}, err
	}
	for _, order := range c.Orders() {
		if err := s.allocate(order); err != nil {
			return accounting.Result{}, err
		}
	}
	return accounting.Result{}, nil
}

// asDifference turns an order into the one that is kept: what is allocated is the sum of those.
func asDifference(c accounting.Allocate, b accounting.Budget) (accounting.Allocate, error) {
	var replaced accounting.Total
	var err error
	switch wasWithdrawn := b.State == accounting.Withdrawn; {
	case wasWithdrawn && c.State == accounting.Withdrawn:
	case wasWithdrawn && !c.Total && c.Amount.Amount > 0 && (!b.Held.IsZero() || !b.Entrusted.IsZero()): // those would come back on top
		return c, accounting.Conflict(b.BudgetID.String(), "it is withdrawn, but jobs or sites still reserve some of it; give its total in a table, or add to it ten minutes after its last job")
	case c.State == accounting.Withdrawn, wasWithdrawn && !c.Total && c.Amount.Amount > 0: // what jobs have given back is gone too
		replaced, err = b.Left()
	case c.Total:
		replaced = b.Allocated
	}
	difference, overflow := accounting.TotalOf(c.Amount.Amount).Minus(replaced)
	c.Amount.Amount, c.Total = difference.Amount(), false
	if cmp.Or(err, overflow) != nil || accounting.TotalOf(c.Amount.Amount) != difference {
		return c, accounting.Overflow(b.BudgetID.String(), "the change would not fit")
	}
	return c, nil
}

// stateAfter returns the state in which an order, as it was given, leaves a budget.
func stateAfter(c accounting.Allocate, was accounting.State) accounting.State {
	isRaised := c.Amount.Amount > 0 || c.Limit == accounting.NoLimit
	if c.State == accounting.Open || c.State == "" && was == accounting.Withdrawn && isRaised {
		return ""
	}
	return cmp.Or(c.State, was)
}

// tooLow refuses a hard limit that would leave less than nothing.
func tooLow(before, after accounting.Budget, left accounting.Total) error {
	reason := fmt.Sprintf("a hard limit of %s is not possible: %s; a total of 0 in a table withdraws it", after.Describe(after.Allocated), before.Words())
	lowest, err := after.Allocated.Minus(left)
	if err == nil && after.Owner.Kind == accounting.KindMember {
		reason = fmt.Sprintf("the limit can't be below the %s that are used, or reserved for jobs. Sites return what they don't need ten minutes "+
			"after the last submission, and the limit 0 stops the member", after.Describe(lowest))
	}
	return &accounting.Refusal{Subject: after.BudgetID.String(), Kind: accounting.ErrFunds, Reason: reason}
}

func (s *state) allocate(c accounting.Allocate) error {
	b, err := s.budget(c.Budget())
	if err == nil && c.Owner.Kind == accounting.KindMember {
		c, err = s.withinAllocation(c)
	}
	state := stateAfter(c, b.State)
	if err == nil {
		c, err = asDifference(c, b)
	}
	if err != nil {
		return err
	}
	before := b
	b.Limit, b.State, b.Start, b.End = c.Limit, state, c.Start, c.End
	if c.Limit == accounting.NoLimit {
		b.Limit = accounting.Unlimited
	}
	if b.Allocated, err = b.Allocated.Add(c.Amount.Amount); err != nil {
		return err
	}
	if b.Allocated.Cmp(accounting.Total{}) < 0 {
		return accounting.Conflict(b.BudgetID.String(), "it can't be lowered by %s %s: only %s are allocated",
			(-c.Amount.Amount).Format(b.Unit), b.Unit, before.Allocated.Format(b.Unit))
	}
	left, err := b.Left()
	if err != nil {
		return err
	}
	if b.Limit == accounting.Hard && left.Cmp(accounting.Total{}) < 0 {
		return tooLow(before, b, left)
	}
	s.putBudget(b)
	if c.Owner.Kind == accounting.KindMember {
		return s.putJSON(allocationKey(c), c)
	}
	if before.Limit != accounting.Unlimited && (before.Start != b.Start || before.End != b.End) {
		if err := s.redateMembers(b); err != nil {
			return err
		}
	}
	if err := s.post(posting{
		owner: c.Owner, node: c.Node, period: c.Period, side: accounting.Allocated, sign: 1,
		row: entryRow{Time: c.Time, Kind: accounting.EntryAllocation, Cause: string(c.ID)},
	}, []accounting.Quantity{c.Amount}); err != nil {
		return err
	}
	return s.putJSON(allocationKey(c), c)
}

// allocationKey puts an owner's allocations in the order in which they were made.
func allocationKey(c accounting.Allocate) []byte {
	id, _ := accounting.UUIDBytes(string(c.ID))
	return timedKey(allocationsOf(c.Owner), c.Time, id)
}

func allocationsOf(owner accounting.Owner) []byte {
	return nameKey(tagAllocation, string(owner.Kind), string(owner.ID))
}

func applyEnrolOwner(c accounting.EnrolOwner, s *state) (accounting.Result, error) {
	known, err := s.owner(c.Owner)
	if err != nil {
		return accounting.Result{}, err
	}
	r := accounting.OwnerRecord{Owner: c.Owner, Name: c.Name, Parent: c.Parent, Investigator: *cmp.Or(c.Investigator, &known.Investigator)}
	if known == r {
		return accounting.Result{Duplicate: true}, nil
	}
	return accounting.Result{}, s.putJSON(ownerRowKey(c.Owner), r)
}

// Allocations lists what was allocated to an owner, newest first, and the
// cursor of the rest. Somebody else's are ErrNotFound.
func Allocations(view accounting.View, caller accounting.Caller, owner accounting.Owner, cursor accounting.Cursor, limit int) ([]accounting.Allocate, accounting.Cursor, error) {
	if !caller.SeesAccount(owner) {
		return nil, "", accounting.NotFound("allocations of " + owner.String())
	}
	span := accounting.Prefix(allocationsOf(owner))
	span.Reverse = true
	span, err := cursor.After(span)
	if err != nil {
		return nil, "", err
	}
	limit = accounting.PageLimit(limit)
	var page []accounting.Allocate
	var last []byte
	for k, value := range view.Scan(span) {
		if len(page) == limit {
			return page, accounting.CursorAt(last), nil
		}
		last = slices.Clone(k)
		var c accounting.Allocate
		if _, err := readRow(value, &c); err != nil {
			return nil, "", fmt.Errorf("allocation of %s: %w", owner, err)
		}
		page = append(page, c)
	}
	return page, "", nil
}
