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
