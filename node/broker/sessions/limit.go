package sessions

import (
	"cmp"
	"context"

	"starling/accounting"
	"starling/api/wire"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// convertLimit returns a change whose cost limit is as a request would have it, and that limit in the job's present currency.
// They differ by the rates at which the job has moved.
func (svc *Service) convertLimit(s *store.Session, c wire.Change) (_ wire.Change, limit float64, _ error) {
	if c.MaxCost == 0 {
		return c, 0, nil
	}
	if !s.Terms.LimitsMoney() { // nobody has summed up what its attempts have cost
		return c, 0, problem.New(problem.CodeConflict, "the job has no cost limit to change; cancel it, and use `starling rerun --max-cost`")
	}
	req, err := svc.SubmittedRequestOf(s)
	if err != nil {
		return c, 0, err
	}
	requested, rate := cmp.Or(s.Terms.Change.MaxCost, store.Terms{MaxCost: store.CostLimits(req.Costs)}.Limit()), 1.0
	if requested > 0 && s.Terms.Limit() > 0 {
		rate = s.Terms.Limit() / requested
	}
	rounded := func(value float64) float64 { return store.NewQuantity(accounting.Monetary, value, "").Value() }
	if c.AsRequested {
		return c, rounded(c.MaxCost * rate), nil
	}
	limit, c.MaxCost = c.MaxCost, cmp.Or(rounded(c.MaxCost/rate), c.MaxCost/rate)
	return c, limit, nil
}

// describe words a change, with its cost limit in the job's currency.
func describe(a store.Amendment, currency accounting.Unit) string {
	a.Change.MaxCost = a.Limit
	if a.Limit > 0 && currency != "" {
		return a.Change.String() + " " + string(currency)
	}
	return a.Change.String()
}

func (a amendment) onlyRaisesLimit(s *store.Session) bool {
	rest := a.Change
	rest.MaxCost = 0
	return rest.IsZero() && a.Limit >= store.Price(store.Amounts(s.Terms.Room(store.Spent{}))).Value
}

// raiseLimit asks no site, since any that would run the job before will do so now. The job keeps its slot and its price.
func (svc *Service) raiseLimit(ctx context.Context, checked *store.Session, a amendment) (amended *store.Session, err error) {
	err = svc.decided(ctx, a.did.Caller, toChange, checked.ID, func(tx *engine.Tx, s *store.Session) error {
		if err := svc.mayChange(withdrawn(s, tx.Now())); err != nil {
			return err
		}
		if s.Terms.Number != checked.Terms.Number || s.Terms.Currency() != checked.Terms.Currency() {
			return errJustChanged()
		}
		tx.Record(svc.audit.Allowed(a.did))
		amended = tx.Change(s, func(s *store.Session) { store.RaiseLimit(s, a.Amendment, tx.Now()) })
		if amended.In(store.Waiting) {
			svc.booking.Reconsider(s.ID)
		}
		return nil
	})
	return amended, err
}
