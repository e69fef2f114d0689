package accounting

import (
	"math"
	"slices"
)

// Validate is described at Command.
func (c Allocate) Validate() error {
	subject := "allocation " + Clip(string(c.ID))
	isMember := c.Owner.Kind == KindMember
	removes := isMember && c.Limit == NoLimit && c.Amount.Amount == 0
	return firstOf(
		validateAdjustment(subject, c.ID, c.Reason, c.By, c.Time),
		validateName(subject, "node", string(c.Node), maxShort),
		c.Budget().validate(subject),
		check(c.Amount.Amount != math.MinInt64, subject, "the amount is too small"),
		check(c.Limit == Soft || c.Limit == Hard || removes, subject, `limit is neither "soft" nor "hard"`),
		check(!c.Total || c.Amount.Amount >= 0, subject, "a total can't be negative"),
		check(!isMember || c.Total && c.Limit != Soft, subject, "a member's limit is hard, and is given as a total"),
		check(slices.Contains([]State{"", Open, Stopped, Withdrawn}, c.State), subject, `state is not "open", "stopped" or "withdrawn"`),
		check(c.State != Withdrawn || c.Total && c.Limit == Hard && c.Amount.Amount == 0, subject, "only a hard total of 0 withdraws a grant"),
		check(!isMember || c.State == "" || c.State == Withdrawn, subject, "a member is stopped by a limit of 0, and resumed by another"),
		validateTime(subject, "start of the period", c.Start),
		validateTime(subject, "end of the period", c.End),
		check(c.Start < c.End, subject, "the period ends before it starts"),
	)
}

// Validate is described at Command.
func (c AllocateTable) Validate() error {
	subject := "allocations " + Clip(string(c.ID))
	problems := []error{validateUUID(subject, "id", string(c.ID)), check(len(c.Rows) > 0, subject, "the table has no rows")}
	for _, order := range c.Orders() {
		problems = append(problems, order.Validate(), check(order.Owner.Kind != KindMember, subject, "a table sets no member's limit"))
	}
	return firstOf(problems...)
}

// Validate is described at Command.
func (c EnrolOwner) Validate() error {
	subject := "owner " + Clip(c.Owner.String())
	err := firstOf(
		c.Owner.validate(subject),
		check(c.Owner.Kind != KindMember, subject, "a member has her user's name, and no place in the tree"),
		optionalName(subject, "name", c.Name, maxOwnerName),
		validateName(subject, "by", string(c.By), maxOwnerName),
		validateTime(subject, "time", c.Time),
	)
	if c.Investigator != nil {
		err = firstOf(err, check(c.Owner.Kind == KindProposal, subject, "only a proposal has an investigator"),
			optionalName(subject, "investigator", *c.Investigator, maxOwnerName))
	}
	if err != nil || c.Parent.IsZero() {
		return err
	}
	return firstOf(
		c.Parent.validate(subject),
		check(c.Owner.mayBelongTo(c.Parent), subject, "a "+string(c.Owner.Kind)+" is no part of a "+string(c.Parent.Kind)+
			": a TAG has programmes, those have proposals, those groups"),
	)
}

// mayBelongTo holds the tree to its levels.
func (o Owner) mayBelongTo(parent Owner) bool {
	switch o.Kind {
	case KindProgramme:
		return parent.Kind == KindTAG
	case KindProposal:
		return parent.Kind == KindProgramme || parent.Kind == KindTAG
	case KindGroup:
		return parent.Kind == KindProposal
	}
	return false
}

// Validate is described at Command.
func (c GrantAllowance) Validate() error {
	subject := "allowance of " + Clip(string(c.Node))
	return firstOf(
		validateAllowance(subject, c.Node, BudgetOf(c.Owner, c.Period, c.Most), c.Number, c.Time),
		check(c.Least.Name == c.Most.Name && c.Least.Unit == c.Most.Unit, subject, "least and most are of two resources"),
		check(c.Least.Amount > 0 && c.Most.Amount >= c.Least.Amount, subject, "least and most are not 0 < least <= most"),
	)
}

// Validate is described at Command.
func (c ReturnAllowance) Validate() error {
	subject := "allowance of " + Clip(string(c.Node))
	return firstOf(
		validateAllowance(subject, c.Node, BudgetOf(c.Owner, c.Period, c.Credited), c.Number, c.Time),
		validateQuantities(subject, "credited", []Quantity{c.Credited}),
	)
}

func validateAllowance(subject string, node NodeName, budget BudgetID, number uint64, at Instant) error {
	return firstOf(
		validateName(subject, "node", string(node), maxShort),
		budget.validate(subject),
		check(number > 0, subject, "numbers count from 1"),
		validateTime(subject, "time", at),
	)
}

// Validate is described at Command.
func (c Correct) Validate() error {
	subject := "correction " + Clip(string(c.ID))
	return firstOf(
		validateAdjustment(subject, c.ID, c.Reason, c.By, c.Time),
		validateUUID(subject, "historyRef", string(c.Ref)),
		validateQuantities(subject, "resources", c.Resources),
		validateQuantities(subject, "charges", c.Charges),
		optionalName(subject, "tariff", string(c.Tariff), maxShort),
	)
}

// Validate is described at Command.
func (c Credit) Validate() error {
	subject := "credit " + Clip(string(c.ID))
	err := firstOf(
		validateAdjustment(subject, c.ID, c.Reason, c.By, c.Time),
		validateUUID(subject, "historyRef", string(c.Ref)),
		check(c.Kind == EntryDiscount || c.Kind == EntryRefund, subject, `kind is neither "discount" nor "refund"`),
		check(len(c.Amounts) > 0, subject, "nothing is given back"),
		validateQuantities(subject, "amounts", c.Amounts),
	)
	for i := 0; err == nil && i < len(c.Amounts); i++ {
		err = check(c.Amounts[i].Amount > 0, subject, "nothing is given back of "+string(c.Amounts[i].Name))
	}
	return err
}

// validateAdjustment: what an operator does has a reason and a name to it.
func validateAdjustment(subject string, id AdjustmentID, reason string, by OwnerID, at Instant) error {
	return firstOf(
		validateUUID(subject, "id", string(id)),
		check(reason != "", subject, "the reason is missing"),
		validateText(subject, "reason", reason),
		validateName(subject, "by", string(by), maxOwnerName),
		validateTime(subject, "time", at),
	)
}

func (id BudgetID) validate(subject string) error {
	return firstOf(
		id.Owner.validate(subject),
		check(id.Owner.Kind != KindNode && id.Owner.Kind != KindGroup, subject, "a "+string(id.Owner.Kind)+
			" has no budget: allocate to a user, a proposal, a programme or a TAG"),
		id.Period.ValidateOf(subject),
		validateName(subject, "resource", string(id.Resource), maxResourceName),
		check(len(id.Unit) <= maxUnitName && printable(string(id.Unit)), subject, "the unit is too long or has characters that do not print"),
	)
}

func (o Owner) validate(subject string) error {
	if proposal, user, isMember := o.SplitMember(); isMember {
		return firstOf(Proposal(proposal).validate(subject), User(user).validate(subject))
	}
	return firstOf(
		check(o.known(), subject, "owner is of no kind that there is: tag, programme, proposal, group, user"),
		validateName(subject, "owner id", string(o.ID), maxOwnerName),
	)
}

// maxDraws is room for each level of the tree and every resource that is charged.
const maxDraws = 64

func validateDraws(subject string, draws []Draw) error {
	if len(draws) > maxDraws {
		return Invalid(subject, "%d draws on allowances; at most %d", len(draws), maxDraws)
	}
	for _, d := range draws {
		if err := firstOf(d.Owner.validate(subject), validateQuantities(subject, "draws", []Quantity{d.Amount})); err != nil {
			return err
		}
	}
	return nil
}
