package record

import (
	"fmt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
)

// stateFor returns the state that an order is to set. A hard total of 0 withdraws a grant that is too far used for it.
func (svc *Service) stateFor(view accounting.View, order accounting.Allocate) (accounting.State, error) {
	if order.State != "" {
		return order.State, svc.Require(feature.GrantStates, "stopping or resuming a grant")
	}
	if !order.Total || order.Limit != accounting.Hard || order.Amount.Amount != 0 {
		return "", nil
	}
	known, err := ledger.FindBudget(view, order.Budget())
	if err != nil || known.State != accounting.Withdrawn && known.Charged.IsZero() && known.Held.IsZero() && known.Entrusted.IsZero() {
		return "", err
	}
	return accounting.Withdrawn, svc.Require(feature.GrantStates, "a total of 0 for what is partly used")
}

// warnOfState says where a table's total does less, or more, than it seems to.
func warnOfState(known accounting.Budget, order accounting.Allocate) []string {
	switch isZero := order.Amount.Amount == 0; {
	case known.State == accounting.Withdrawn && !isZero:
		return []string{"this opens a withdrawn grant again"}
	case known.State != accounting.Withdrawn && known.GrantsAnything() && isZero && order.Limit == accounting.Soft:
		return []string{`a soft limit of 0 doesn't withdraw the grant, and jobs go on; write hard in a column "limit"`}
	case known.State == accounting.Stopped && order.State == accounting.Withdrawn:
		return []string{"withdrawing this grant ends its stop: a later total opens it"}
	}
	return nil
}

// warnOfHolds says what jobs may still spend of a grant that takes no new ones.
func warnOfHolds(b accounting.Budget) []string {
	if b.State == "" || b.State == accounting.Open || b.Held.IsZero() {
		return nil
	}
	proposal, user := "PROPOSAL", "USER"
	switch within, member, isMember := b.Owner.SplitMember(); {
	case isMember:
		proposal, user = string(within), string(member)
	case b.Owner.Kind == accounting.KindProposal:
		proposal = string(b.Owner.ID)
	}
	cancel := fmt.Sprintf("A manager can cancel them: starling cancel --proposal %s --user %s", proposal, user)
	if b.Owner.Kind == accounting.KindUser {
		cancel = "An operator can cancel them: starling cancel --user " + string(b.Owner.ID)
	}
	return []string{fmt.Sprintf("unfinished jobs still hold %s %s of %s, and will run. %s", b.Round(b.Held.Format(b.Unit)), b.UnitName(), b.Owner.Called(""), cancel)}
}
