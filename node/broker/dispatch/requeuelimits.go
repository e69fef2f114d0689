package dispatch

import (
	"context"
	"fmt"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// limits bound what all attempts of a session may cost.
type limits struct {
	funds billing.Funds
	costs []*ivoa.FloatCost // those of the request that have a maximum
}

// limitsFor reads them, which a transaction can't wait for. They are nil unless the completion may lead to a requeue.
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
	if s == nil || !mayRequeue(s) {
		return nil, nil
	}
	asked, err := svc.SubmittedRequestOf(s)
	if err != nil {
		return nil, err
	}
	l := new(limits)
	for _, cost := range asked.Costs {
		if cost, is := cost.(*ivoa.FloatCost); is && cost.Max != nil {
			l.costs = append(l.costs, cost)
		}
	}
	l.funds, err = svc.billing.FundsOf(ctx, s.Owners)
	return l, err
}

// requeuedAfter adds an attempt that ran for so long to the earlier ones.
func requeuedAfter(s *store.Session, ran scheduling.Span) store.Requeued {
	soFar := store.Requeued{Count: s.Requeued.Count + 1}
	for _, cost := range s.Costs {
		cost.Value = valueOf(s.Requeued.Costs, cost.Type) + cost.Value*float64(ran)/float64(max(s.Plan.Duration, 1))
		soFar.Costs = append(soFar.Costs, cost)
	}
	return soFar
}

func valueOf(costs []store.Amount, kind string) float64 {
	if i := slices.IndexFunc(costs, func(c store.Amount) bool { return c.Type == kind }); i >= 0 {
		return costs[i].Value
	}
	return 0
}

// exceeded says which limit another attempt after those so far would pass; "" if none.
func (l *limits) exceeded(tx *engine.Tx, accounts *billing.Service, s *store.Session, soFar store.Requeued) string {
	for _, limit := range l.costs {
		if total := valueOf(soFar.Costs, limit.Type) + valueOf(s.Costs, limit.Type); total > *limit.Max {
			return fmt.Sprintf("with another attempt it could cost %.4g, and its maximum is %.4g", total, *limit.Max)
		}
	}
	if short := accounts.ShortOfRepeat(tx, l.funds, s); short != nil {
		return short.Refusal(tx.Now()).Detail
	}
	return ""
}
