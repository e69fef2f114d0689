package booking

import (
	"context"
	"errors"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Each execution of a series has a hold of its own. That of the first is placed
// at accept; those of the others here, once they are booked, since what the
// record says of limits is not read under the lock. Until it is paid for, an
// execution isn't despatched.

// PayNext has the next execution of a session paid for.
func (svc *Service) PayNext(id identity.UUID) { svc.payer.Add(id) }

// RunPayer pays for what is booked, until ctx ends.
func (svc *Service) RunPayer(ctx context.Context) { svc.payer.Run(ctx) }

// payAgainAfter is when it is tried again to pay what couldn't be asked for.
const payAgainAfter = 10 * time.Second

// pay places the hold of a session's next execution. Where nobody can pay for
// it, the series has come to its end; where that can't be found out, it is tried
// again.
func (svc *Service) pay(ctx context.Context, id identity.UUID) error {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = Unpaid(tx, id) })
	if s == nil {
		return nil
	}
	// What the last execution held and didn't need can pay for this one.
	err := svc.Engine.Settle(ctx)
	if err == nil {
		err = svc.billing.FundedWithin(ctx, svc.payPatience(), s.Owners, func(f billing.Funds) (err error) {
			svc.Engine.Decide(func(tx *engine.Tx) { err = svc.payFrom(tx, f, id) })
			return err
		})
	}
	var refused *problem.Problem
	switch {
	case err == nil || ctx.Err() != nil:
	case errors.As(err, &refused) && refused.Code == problem.CodeFunds && refused.RetryAfter == 0:
		svc.cannotPay(id, refused.Detail)
	default:
		svc.Log.Warn("the next execution can't be paid for yet", "session", id.String(), "error", err)
		return err
	}
	return nil
}

// payPatience is how long the payer waits for the record: not at all for one that
// nobody leads, since there are others to pay for, of whom it may not matter.
func (svc *Service) payPatience() time.Duration {
	if svc.Record.Status().Leader == "" {
		return 0
	}
	return site.RecordPatience
}

// Unpaid finds a session whose next execution is to be paid for.
func Unpaid(tx *engine.Tx, id identity.UUID) *store.Session {
	if s := tx.Session(id); s.In(store.Waiting) && s.Times.Unpaid {
		return s
	}
	return nil
}

// payFrom places a hold as far as limits allow. The error is a *billing.Lacking, or says
// which limit forbids it.
func (svc *Service) payFrom(tx *engine.Tx, f billing.Funds, id identity.UUID) error {
	s, now := Unpaid(tx, id), tx.Now()
	if s == nil {
		return nil
	}
	v := svc.billing.Weigh(tx, f, s)
	if v.Short != nil {
		return v.Short.Refusal(now)
	}
	draws, spent, err := svc.billing.Draw(tx, f, v)
	if err != nil {
		return err
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Times.Unpaid, s.Times.Hold, s.Period, s.Billing = false, svc.Mint.New(now), v.Period, v.Terms
		if v.Overdrawn != nil {
			s.Messages = store.AppendMessage(s.Messages, v.Overdrawn.Message(now, ivoa.LevelWarn))
		}
	})
	svc.billing.KeepAllowances(tx, spent...)
	tx.Record(svc.billing.PlaceHold(s, v.Estimate, draws, f, now))
	svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	return nil
}

// cannotPay ends a series for want of funds.
func (svc *Service) cannotPay(id identity.UUID, why string) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := Unpaid(tx, id); s != nil {
			svc.Unbook(tx, s)
			svc.endSeries(tx, s, news{"{reason}", []string{"reason", why}}, "the series ends here")
		}
	})
}
