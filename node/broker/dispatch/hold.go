package dispatch

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/store"
)

// fundsFor reads the funds of an attempt's job, which a transaction can't wait for. Only an attempt that another may follow needs them.
func (svc *Service) fundsFor(ctx context.Context, caller identity.Caller, ref identity.UUID, c despatch.Completion) (billing.Funds, error) {
	var owners accounting.Owners
	if !achieved(c) {
		svc.Engine.Decide(func(tx *engine.Tx) {
			if a, err := svc.attemptFor(tx, caller, ref, c.Fence); err == nil {
				owners = tx.Session(a.Session).Owners
			}
		})
	}
	return svc.billing.FundsOf(ctx, owners)
}

// settleHold has a job's hold pay for an attempt that another follows, unless the node's allowances have. The job then needs
// a new hold: a whole one after a requeue, and after a failure the rest of this one. What the site has borne isn't spent.
func (a *Attempt) settleHold(tx *engine.Tx, s *store.Session, r retry, c accounting.CompleteAttempt, borne accounting.Quantity) *store.Session {
	isDrawn := a.funds.AreDrawn(a.svc.billing.Period(s), c.Charges, c.Draws)
	switch {
	case !r.more.IsZero():
	case r.requeued != "" && (!isDrawn || len(s.Times.Paid) > 0):
		return a.svc.booking.DropHold(tx, s, nil)
	case !isDrawn && !a.funds.IsCutOff(): // there it would get no other hold, and a partition must cost no work (promise 6)
		paid := slices.Clone(c.Charges)
		for i, q := range paid {
			if q.Name == borne.Name && q.Unit == borne.Unit {
				paid[i].Amount -= min(q.Amount, borne.Amount)
			}
		}
		return a.svc.booking.DropHold(tx, s, slices.Concat(s.Times.Paid, paid))
	}
	return s
}
