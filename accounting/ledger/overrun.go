package ledger

import (
	"cmp"
	"errors"
	"slices"

	"starling/accounting"
)

// missedCharges returns the usage that a completion would have charged, had its node known all limits when it accepted
// the session. A node that is cut off doesn't.
func (s *state) missedCharges(h *attemptHead, c accounting.CompleteAttempt, hold accounting.Hold) ([]accounting.Quantity, error) {
	if !s.strict() || c.Tariff == "" { // without a tariff, the attempt is waived
		return nil, nil
	}
	uncharged := slices.DeleteFunc(slices.Clone(c.Resources), func(used accounting.Quantity) bool {
		same := func(q accounting.Quantity) bool { return q.Name == used.Name }
		return used.Amount <= 0 || slices.ContainsFunc(c.Charges, same) || slices.ContainsFunc(c.Estimate, same)
	})
	return s.limitedUsage(h, hold, uncharged)
}

// LimitedUsage returns the part of some usage on which an attempt's job had limits when it was accepted, in their units.
func LimitedUsage(view accounting.View, ref accounting.Ref, usage []accounting.Quantity) ([]accounting.Quantity, error) {
	s := &state{under: view}
	h, err := s.attempt(ref)
	if err != nil {
		return nil, err
	}
	hold, _, err := s.hold(accounting.HoldID(h.Session))
	if err != nil {
		return nil, err
	}
	return s.limitedUsage(h, hold, usage)
}

func (s *state) limitedUsage(h *attemptHead, hold accounting.Hold, usage []accounting.Quantity) (counted []accounting.Quantity, err error) {
	accepted := cmp.Or(hold.Placed, h.Opened) // a limit may have refused the hold
	for _, used := range usage {
		used, err := s.inUnitOfLimit(h, used)
		if err != nil {
			return nil, err
		}
		limited := false
		if err := s.each(h.Owners, h.Period, used, func(b accounting.Budget) (err error) {
			if !limited && b.Contains(h.Opened) {
				limited, err = s.allocatedBy(b.BudgetID, accepted)
			}
			return err
		}); err != nil {
			return nil, err
		}
		if limited {
			counted = append(counted, used)
		}
	}
	return counted, nil
}

// inUnitOfLimit converts the usage of a site's own resource to the unit in which an attempt's owners have a limit on it.
func (s *state) inUnitOfLimit(h *attemptHead, used accounting.Quantity) (accounting.Quantity, error) {
	if !s.isAtLeast(accounting.BasisSince) || accounting.StandardUnit(used.Name) != "" {
		return used, nil
	}
	limits, err := limitsOfAll(s.under, h.Owners.Path())
	for _, limit := range limits {
		converted, incompatible := accounting.ConvertUnit(used, limit.Unit)
		if limit.Resource == used.Name && limit.Period == h.Period && limit.Contains(h.Opened) && incompatible == nil {
			return converted, nil
		}
	}
	return used, err
}

// allocatedBy reports whether a budget had an allocation at a time.
func (s *state) allocatedBy(id accounting.BudgetID, at accounting.Instant) (bool, error) {
	site, err := s.grantorOf(id.Owner, func(accounting.NodeName) bool { return true }, func(a accounting.Allocate) bool { return a.Budget() == id && a.Time <= at })
	return site != "", err
}

// overrun adds up what hard limits have kept from being billed to a budget.
func overrun(view accounting.View, id accounting.BudgetID) (sum accounting.Total, err error) {
	if id.Owner.Kind == accounting.KindProgramme || id.Owner.Kind == accounting.KindTAG || id.Owner.Kind == accounting.KindMember {
		return overrunBelow(view, id)
	}
	row := view.Get(key(tagBalance, unbilledAccount(id.Owner, id)))
	if row == nil {
		return sum, nil
	}
	unbilled, err := readBalance(row)
	return unbilled.total, err
}

func unbilledAccount(payer accounting.Owner, id accounting.BudgetID) accounting.AccountID {
	return accountHead{Owner: payer, Period: id.Period, Resource: id.Resource, Unit: id.Unit, Side: accounting.Unbilled}.id()
}

// overrunBelow goes by the owners of each attempt, since a proposal may have changed its programme.
func overrunBelow(view accounting.View, id accounting.BudgetID) (sum accounting.Total, err error) {
	isAnyArchived, proposals := false, nameKey(tagOwner, string(accounting.KindProposal))
	if id.Owner.Kind == accounting.KindMember {
		proposals = ownerRowKey(id.Allocation().Owner)
	}
	for _, row := range view.Scan(accounting.Prefix(proposals)) {
		proposal, err := optionalRow[accounting.OwnerRecord](row)
		if err != nil {
			return sum, err
		}
		account := unbilledAccount(proposal.Owner, id)
		isAnyArchived = isAnyArchived || view.Get(key(tagCarried, account)) != nil
		for _, row := range view.Scan(accounting.Prefix(key(tagEntry, account))) {
			entry, err := readEntryRow(row)
			if err != nil {
				return sum, err
			}
			h, err := (&state{under: view}).attempt(entry.Ref)
			if errors.Is(err, accounting.ErrNotFound) {
				isAnyArchived = true
				continue
			}
			if err == nil && slices.Contains(h.Owners.Path(), id.Owner) {
				sum, err = sum.Add(entry.Amount)
			}
			if err != nil {
				return sum, err
			}
		}
	}
	if !isAnyArchived {
		return sum, nil
	}
	return addArchivedOverrun(view, id, sum)
}

func addArchivedOverrun(view accounting.View, id accounting.BudgetID, sum accounting.Total) (accounting.Total, error) {
	for _, row := range view.Scan(accounting.Prefix([]byte{tagArchived})) {
		archived, err := optionalRow[archivedRow](row)
		if err != nil {
			return sum, err
		}
		i := slices.IndexFunc(archived.Unbilled, func(q accounting.Quantity) bool { return accounting.BudgetOf(id.Owner, archived.Period, q) == id })
		if i >= 0 && slices.Contains(archived.Owners.Path(), id.Owner) {
			sum, err = sum.Add(archived.Unbilled[i].Amount)
		}
		if err != nil {
			return sum, err
		}
	}
	return sum, nil
}
