package billing

import (
	"math"
	"strconv"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
)

// Uncovered warns if a new array's budgets wouldn't pay for all its runs at their time limit. Most runs end sooner, so that
// is no reason to refuse it.
func (svc *Service) Uncovered(tx *engine.Tx, f Funds, array *store.Session) []ivoa.Message {
	runs, covered := array.Array.Total, 0.0
	var tightest accounting.Budget
	for _, period := range f.periods(accounting.Instant(array.Plan.RunStart())) {
		budget, inPeriod := svc.coverage(tx, f, period, array)
		if covered += inPeriod; inPeriod > 0 || tightest.Period == "" {
			tightest = budget
		}
	}
	if runs == 1 || tightest.Period == "" || covered >= float64(runs) {
		return nil
	}
	return []ivoa.Message{ivoa.NewMessage(tx.Now().Time(), ivoa.LevelWarn, ivoa.MessageUncovered,
		"{account} has {left} left, which covers {covered} of the {runs} runs at their time limit",
		"account", accountName(tightest), "left", tightest.Describe(unspent(tightest)), "covered", strconv.Itoa(int(covered)), "runs", strconv.Itoa(runs))}
}

// coverage returns the budget of a period that pays for the fewest runs, and for how many.
func (svc *Service) coverage(tx *engine.Tx, f Funds, period accounting.Period, array *store.Session) (tightest accounting.Budget, runs float64) {
	runs = math.Inf(1)
	price := store.Price(array.Costs)
	for _, q := range svc.weighSession(tx, f, period, array).Estimate {
		if q.Name == accounting.Monetary && string(q.Unit) == price.Unit { // the best offer may be another site's
			q = store.NewQuantity(q.Name, price.Value/float64(array.Array.Total), q.Unit)
		}
		for _, b := range f.Budgets {
			counts := b.Resource == q.Name && b.Unit == q.Unit && b.Period == period && b.Contains(accounting.Instant(array.Plan.RunStart()))
			if n := math.Floor(max(0, unspent(b).Float()) / float64(q.Amount)); counts && q.Amount > 0 && n < runs {
				tightest, runs = b, n
			}
		}
	}
	return tightest, runs
}

// unspent includes what nodes have set aside, which they give back.
func unspent(b accounting.Budget) accounting.Total {
	b.Entrusted = accounting.Total{}
	left, _ := b.Left() // zero if it overflows
	return left
}
