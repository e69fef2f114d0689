package record

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/node/billing"
)

// warnings say why an allocation may not do what its author expects. They are read before it is made.
func (svc *Service) warnings(view accounting.View, reader accounting.Caller, order accounting.Allocate) (warnings []string, err error) {
	budget, err := ledger.FindBudget(view, order.Budget())
	if err != nil || budget.Limit != accounting.Unlimited {
		return nil, err // the first allocation has had them
	}
	if _, err = ledger.FindOwner(view, order.Owner); errors.Is(err, accounting.ErrNotFound) {
		warnings, err = unseen(view, order.Owner)
	}
	if err != nil {
		return nil, err
	}
	more, err := svc.warnOfLimit(view, reader, order)
	return append(warnings, more...), err
}

// warnOfLimit says what a new limit won't count, or can't pay.
func (svc *Service) warnOfLimit(view accounting.View, reader accounting.Caller, order accounting.Allocate) (warnings []string, err error) {
	budget, err := ledger.FindBudget(view, order.Budget())
	if err != nil || budget.Limit != accounting.Unlimited {
		return nil, err
	}
	uncounted, err := svc.uncounted(view, reader, order)
	if err != nil || order.Amount.Name != accounting.Monetary {
		return uncounted, err
	}
	for _, currency := range svc.billing.Currencies() {
		rate, err := ledger.FindRate(view, currency, order.Amount.Unit)
		if err != nil {
			return nil, err
		}
		if rate == nil && currency != order.Amount.Unit {
			warnings = append(warnings, fmt.Sprintf("there is no exchange rate between %s and %s, so this limit can't pay at sites that charge in %s; see starling rates",
				order.Amount.Unit, currency, currency))
		}
	}
	return append(warnings, uncounted...), nil
}

// unseen warns of an owner that has no session, no name and no allocation. People tend to type a user's name for the
// issuer's id, and to leave out the kind of a proposal.
func unseen(view accounting.View, owner accounting.Owner) ([]string, error) {
	earlier, err := limitsForOrder(view, owner)
	if err != nil || len(earlier) > 0 {
		return nil, err
	}
	warning := fmt.Sprintf("nobody has seen %s yet: it has had no job, and isn't enrolled", owner)
	if named, found := ledger.OwnerNamed(view, owner.Kind, string(owner.ID)); found {
		return []string{fmt.Sprintf("%s. Did you mean %s (%s)?", warning, named.Owner, named.Name)}, nil
	}
	spellings, err := ledger.ProposalsBySpelling(view)
	switch alike := spellings[strings.ToLower(string(owner.ID))]; {
	case len(alike) > 0 && accounting.Proposal(alike[0]) != owner:
		return []string{fmt.Sprintf("%s. Did you mean %s?", warning, accounting.Proposal(alike[0]))}, err
	case owner.Kind == accounting.KindUser:
		return []string{fmt.Sprintf("%s. Check its spelling; a proposal is written %s", warning, accounting.Proposal(owner.ID))}, err
	}
	return []string{warning + ". Check its spelling"}, err
}

// maxUnseen is how many ids a table's warning lists.
const maxUnseen = 30

// warnOfUnseen is unseen for a table. A mistyped id can't be told from a new one, so it only lists them.
func warnOfUnseen(view accounting.View, rows []tableRow) []string {
	var ids []string
	isListed := map[accounting.Owner]bool{}
	for _, r := range rows {
		_, unknown := ledger.FindOwner(view, r.Owner)
		if unknown != nil && len(r.grants) == 0 && !isListed[r.Owner] {
			ids, isListed[r.Owner] = append(ids, strings.TrimPrefix(r.Owner.String(), string(accounting.KindProposal)+":")), true
		}
	}
	if len(ids) == 0 {
		return nil
	}
	list := strings.Join(ids[:min(len(ids), maxUnseen)], ", ")
	if len(ids) > maxUnseen {
		list += fmt.Sprintf(" and %d more", len(ids)-maxUnseen)
	}
	warning := "no job or enrolment has named " + list + " yet; check the spelling"
	if !ledger.GrantsRequired(view) {
		warning += ". A proposal without a grant has no limit, until two sites run: starling grantors require on"
	}
	return []string{warning}
}

// uncounted warns of what a payer has used or was charged in the period, and that a new limit doesn't count.
func (svc *Service) uncounted(view accounting.View, reader accounting.Caller, order accounting.Allocate) (warnings []string, err error) {
	filter := accounting.AccountFilter{Caller: reader, Owner: order.Owner, Period: order.Period, Resource: order.Amount.Name, Side: accounting.Charged}
	if !billing.Priced(svc.Costs(), order.Amount.Name) {
		filter.Side = accounting.Used
	}
	accounts, _, err := ledger.Accounts(view, filter, "", accounting.MaxLimit)
	for _, a := range slices.DeleteFunc(accounts, func(a accounting.Account) bool {
		return a.Balance == "0" || a.Side == accounting.Charged && a.Unit == order.Amount.Unit
	}) {
		amount := fmt.Sprintf("%s %s", a.Balance, a.Unit)
		if name := accounting.HourName(a.Resource, a.Unit); name != "" {
			amount = fmt.Sprintf("%s %s", a.Balance.Hours(), name)
		}
		warnings = append(warnings, fmt.Sprintf("%s were %s in %s before this limit, and don't count against it", amount, a.Side, a.Period))
	}
	return warnings, err
}
