package record

import (
	"context"
	"fmt"
	"math"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// maxSummed bounds the attempts of a question that needn't be about one budget: a second's work.
const maxSummed = 100_000

// Use sums charges by month, proposal, and site or user.
func (svc *Service) Use(ctx context.Context, caller identity.Caller, how *Look, filter accounting.UseFilter) (accounting.Use, error) {
	filter.Caller = audit.Asker(caller)
	return svc.use(ctx, how, filter, maxSummed)
}

func (svc *Service) use(ctx context.Context, how *Look, filter accounting.UseFilter, maxAttempts int) (accounting.Use, error) {
	counter := ledger.NewUseCounter(filter)
	for ctx.Err() == nil {
		var use *accounting.Use
		err := svc.Look(ctx, how, func(view accounting.View) (err error) {
			use, err = counter.Count(view)
			return err
		})
		switch {
		case err != nil:
			return accounting.Use{}, err
		case counter.Attempts > maxAttempts:
			return accounting.Use{}, &problem.Problem{Code: problem.CodeInvalid, Field: "since",
				Detail: fmt.Sprintf("there are more than %d attempts; name a shorter time, or an owner", maxAttempts)}
		case use != nil:
			return *use, nil
		}
	}
	return accounting.Use{}, ctx.Err()
}

// addUse breaks the charges of some budgets down by site. Those of one owner and period are neighbours.
func (svc *Service) addUse(ctx context.Context, how *Look, asker accounting.Caller, budgets []accounting.Budget) (err error) {
	var use accounting.Use
	for i, b := range budgets {
		if i == 0 || b.Owner != budgets[i-1].Owner || b.Period != budgets[i-1].Period {
			use, err = svc.use(ctx, how, accounting.UseFilter{Caller: asker, Owner: b.Owner, Period: b.Period, Paid: true}, math.MaxInt)
		}
		if err == nil && asker.SeesAccount(b.Owner) { // her own jobs would pass for all
			budgets[i].Use, err = use.BySite(b.BudgetID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
