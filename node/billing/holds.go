package billing

import (
	"slices"

	"starling/accounting"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Period is the accounting period that a session is charged in: the one that was
// chosen when it was accepted, so that all of its entries are in one.
func (svc *Service) Period(s *store.Session) accounting.Period {
	if s.Period != "" {
		return s.Period
	}
	return accounting.PeriodAt(s.Created.Time())
}

// PlaceHold holds what a session's next execution is expected to cost.
func (svc *Service) PlaceHold(s *store.Session, estimate []accounting.Quantity, draws []accounting.Draw, f Funds, now scheduling.Instant) accounting.PlaceHold {
	return accounting.PlaceHold{
		Hold: store.HoldOf(s), Session: accounting.SessionID(s.ID.String()), Node: accounting.NodeName(svc.Name),
		Owners: s.Owners, Period: svc.Period(s), Estimate: estimate, Tariff: svc.costsOf(s).Hash(),
		Time: accounting.Instant(now), Draws: draws, Apart: accounting.Instant(f.apart),
	}
}

// VoidHold gives back what a session holds, if it does.
func (svc *Service) VoidHold(s *store.Session, now scheduling.Instant) []accounting.Command {
	if s.Times.Unpaid {
		return nil
	}
	return void(store.HoldsOf(s), now)
}

// VoidAdded gives back what a session holds for added time. Its completion settles the rest.
func (svc *Service) VoidAdded(s *store.Session, now scheduling.Instant) []accounting.Command {
	var added []accounting.HoldID
	for _, id := range s.Added {
		added = append(added, accounting.HoldID(id.String()))
	}
	return void(added, now)
}

// HoldResults places the hold of a session whose results are sent from now on, of nothing.
func (svc *Service) HoldResults(s *store.Session, now scheduling.Instant) accounting.PlaceHold {
	return svc.PlaceHold(s, nil, nil, Funds{}, now)
}

func void(holds []accounting.HoldID, now scheduling.Instant) (commands []accounting.Command) {
	for _, id := range holds {
		commands = append(commands, accounting.VoidHold{Hold: id, Time: accounting.Instant(now)})
	}
	return commands
}

// WeighAdded is Weigh for what a longer plan adds to a session's costs, in the session's period.
func (svc *Service) WeighAdded(tx *engine.Tx, f Funds, s, longer *store.Session) Verdict {
	var more []accounting.Quantity
	held := svc.payable(tx, s, s.Billing)
	for _, q := range svc.payable(tx, longer, s.Billing) {
		if q.Amount -= amountOf(held, accounting.BudgetID{Resource: q.Name, Unit: q.Unit}); q.Amount > 0 {
			more = append(more, q)
		}
	}
	return svc.weighPeriod(tx, f, svc.Period(s), more, accounting.Instant(s.Plan.RunStart()))
}

// HoldLasts reports whether a session's hold will do for a planned start: its period has that start, and no limit has been
// set since that the hold wasn't weighed against, or passes.
func (svc *Service) HoldLasts(tx *engine.Tx, f Funds, planned *store.Session) bool {
	period, at := svc.Period(planned), accounting.Instant(planned.Plan.RunStart())
	periods := f.periods(at)
	if len(periods) == 0 && !f.NeedsGrant {
		periods = []accounting.Period{accounting.PeriodAt(at.Time())}
	}
	nothingMore := svc.payable(tx, planned, planned.Billing)
	for i := range nothingMore {
		nothingMore[i].Amount = 0
	}
	return slices.Contains(periods, period) && slices.Equal(svc.termsFor(f, period, at, planned).Metered, planned.Billing.Metered) &&
		svc.weighPeriod(tx, f, period, nothingMore, at).Short == nil
}

// Unspent returns what a session holds of its estimate: less by what its holds have paid for attempts that failed.
func Unspent(s *store.Session, estimate []accounting.Quantity) (left []accounting.Quantity) {
	if len(s.Times.Paid) == 0 {
		return estimate
	}
	for _, q := range estimate {
		if spent := amountOf(s.Times.Paid, accounting.BudgetID{Resource: q.Name, Unit: q.Unit}); spent < q.Amount {
			q.Amount -= spent // what is used up needs a whole hold again
		}
		left = append(left, q)
	}
	return left
}
