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

// limits bound what all attempts of a session may cost.
type limits struct {
	funds billing.Funds
}

// limitsFor reads them, which a transaction can't wait for. They are nil unless another attempt may follow.
func (svc *Service) limitsFor(ctx context.Context, caller identity.Caller, ref identity.UUID, c despatch.Completion) (*limits, error) {
	if achieved(c) {
		return nil, nil
	}
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a, err := svc.attemptFor(tx, caller, ref, c.Fence); err == nil {
			s = tx.Session(a.Session)
		}
	})
	if s == nil {
		return nil, nil
	}
	funds, err := svc.billing.FundsOf(ctx, s.Owners)
	return &limits{funds: funds}, err
}

// payFromHold has the hold of a job pay for an attempt that another follows, if a hard limit has no room for the charges
// beside it. The job then needs a new hold: a whole one after a requeue, and after a failure the rest of this one. It is
// voided and not posted, since the record takes a job whose hold is posted for ended.
func (a *Attempt) payFromHold(tx *engine.Tx, s *store.Session, r retry, charges []accounting.Quantity) *store.Session {
	accounts := a.svc.billing
	if a.limits == nil || !r.more.IsZero() || accounts.MayKeepHold(tx, a.limits.funds, s, charges) {
		return s
	}
	tx.Record(accounts.VoidHold(s, tx.Now())...)
	return tx.Change(s, func(s *store.Session) {
		s.Times.Unpaid, s.Added, s.Times.Paid = true, nil, slices.Concat(s.Times.Paid, charges)
		if r.requeued != "" {
			s.Times.Paid = nil
		}
	})
}
