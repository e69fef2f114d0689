package ledger

import (
	"bytes"
	"slices"

	"starling/accounting"
)

// membersKey is the prefix of the budgets of a proposal's members.
func membersKey(proposal accounting.OwnerID) []byte {
	return append(nameKey(tagBudget, string(accounting.KindMember)), accounting.Member(proposal, "").ID...)
}

// withinAllocation gives a member's limit the dates of her proposal's allocation, and refuses one that is larger.
func (s *state) withinAllocation(c accounting.Allocate) (accounting.Allocate, error) {
	whole, err := s.budget(c.Budget().Allocation())
	switch {
	case err != nil:
		return c, err
	case whole.Limit == accounting.Unlimited:
		return c, accounting.Conflict(whole.BudgetID.String(), "nothing is allocated, so a member can't be given a part")
	case accounting.TotalOf(c.Amount.Amount).Cmp(whole.Allocated) > 0:
		return c, accounting.Conflict(c.Budget().String(), "the whole allocation is only %s", whole.Describe(whole.Allocated))
	}
	c.Start, c.End = whole.Start, whole.End
	return c, nil
}

// redateMembers gives the limits within an allocation its new dates.
func (s *state) redateMembers(whole accounting.Budget) error {
	for _, k := range s.keys(membersKey(whole.Owner.ID)) {
		b, err := budgetAt(k, s.get(k))
		if err != nil {
			return err
		}
		if b.Limit != accounting.Unlimited && b.Allocation() == whole.BudgetID {
			b.Start, b.End = whole.Start, whole.End
			s.putBudget(b)
		}
	}
	return nil
}

// membershipsOf lists the members with budgets that are a user.
func (s *state) membershipsOf(user accounting.OwnerID) (members []accounting.Owner) {
	prefix := nameKey(tagBudget, string(accounting.KindMember))
	for _, k := range s.keys(prefix) {
		id, _, _ := bytes.Cut(k[len(prefix):], []byte{nul})
		member := accounting.Owner{Kind: accounting.KindMember, ID: accounting.OwnerID(id)}
		if _, who, _ := member.SplitMember(); who == user {
			members = append(members, member)
		}
	}
	return slices.Compact(members)
}

// MemberBudgets lists the members' budgets that the caller may see: in the proposal that a filter names, or else in her own.
func MemberBudgets(view accounting.View, filter accounting.BudgetFilter) (budgets []accounting.Budget, err error) {
	proposals := slices.Sorted(slices.Values(filter.Caller.Proposals))
	switch {
	case filter.Owner.Kind == accounting.KindProposal:
		proposals = []accounting.OwnerID{filter.Owner.ID}
	case !filter.Owner.IsZero():
		return nil, nil
	}
	for _, proposal := range proposals {
		prefix := membersKey(proposal)
		if !filter.Caller.All && !slices.Contains(filter.Caller.Managed, proposal) {
			prefix = ownerKey(tagBudget, accounting.Member(proposal, filter.Caller.User))
		}
		for k, row := range view.Scan(accounting.Prefix(prefix)) {
			b, err := budgetAt(k, row)
			if err != nil {
				return nil, err
			}
			if wantsBudget(filter, b) {
				budgets = append(budgets, b)
			}
		}
	}
	return budgets, nil
}

// HasRun reports whether a job or an enrolment has named a user. A budget proves nothing: a manager can make one for any id.
func HasRun(view accounting.View, user accounting.OwnerID) bool {
	return view.Get(ownerRowKey(accounting.User(user))) != nil
}

// MembersWhoRan lists the members of a proposal who have run and whom the caller may see, once for each of their budgets.
func MembersWhoRan(view accounting.View, caller accounting.Caller, proposal accounting.OwnerID) (members []accounting.Party, err error) {
	budgets, err := MemberBudgets(view, accounting.BudgetFilter{Caller: caller, Owner: accounting.Proposal(proposal)})
	for _, b := range budgets {
		Label(view, &b)
		if !b.Unseen {
			_, user, _ := b.Owner.SplitMember()
			members = append(members, accounting.Party{ID: user, Name: b.OwnerName})
		}
	}
	return members, err
}

// withoutMembers cuts the members' budgets out of the span of all budgets. Older clients can't read their owners.
func withoutMembers(all accounting.Range) []accounting.Range {
	members := accounting.Prefix(nameKey(tagBudget, string(accounting.KindMember)))
	return []accounting.Range{{From: all.From, To: members.From}, {From: members.To, To: all.To}}
}
