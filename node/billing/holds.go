package billing

import (
	"slices"

	"starling/accounting"
	"starling/federation/identity"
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

// HoldMore holds what a session's longer plan is expected to cost more than the one it has,
// in the period in which the session is charged, and returns the hold, and by what a soft
// limit is overdrawn. The error is a *Lacking, or says which limit forbids it.
func (svc *Service) HoldMore(tx *engine.Tx, f Funds, s, longer *store.Session) (hold identity.UUID, overdrawn *Shortage, err error) {
	now := tx.Now()
	v := svc.WeighMore(tx, f, s, longer)
	draws, spent, err := svc.Draw(tx, f, v)
	if err != nil {
		return hold, nil, err
	}
	hold = svc.Mint.New(now)
	placed := svc.PlaceHold(s, v.Estimate, draws, f, now)
	placed.Hold = accounting.HoldID(hold.String())
	svc.KeepAllowances(tx, spent...)
	tx.Record(placed)
	return hold, v.Overdrawn, nil
}

// WeighMore judges what a longer plan adds to a session's costs, and holds nothing.
func (svc *Service) WeighMore(tx *engine.Tx, f Funds, s, longer *store.Session) Verdict {
	var more []accounting.Quantity
	held := svc.payable(tx, s, s.Billing)
	for _, q := range svc.payable(tx, longer, s.Billing) {
		if q.Amount -= amountOf(held, accounting.BudgetID{Resource: q.Name, Unit: q.Unit}); q.Amount > 0 {
			more = append(more, q)
		}
	}
	return svc.weighPeriod(tx, f, svc.Period(s), more, accounting.Instant(s.Plan.RunStart()))
}

// MayKeepHold reports whether a session's hold will do for another attempt: the hard limits have room for the charges
// beside it, and no limit has been set since that it wasn't weighed against.
func (svc *Service) MayKeepHold(tx *engine.Tx, f Funds, s *store.Session, charges []accounting.Quantity) bool {
	period, at := svc.Period(s), accounting.Instant(s.Plan.RunStart())
	terms := svc.termsFor(f, period, at, s)
	return slices.Equal(terms.Metered, s.Billing.Metered) && svc.weighPeriod(tx, f, period, charges, at).Short == nil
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
