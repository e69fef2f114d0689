package billing

import (
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// AllowanceIdle is how long an allowance is kept that nothing is spent of. Others can't have it meanwhile.
const AllowanceIdle = 10 * scheduling.Minute

func isOutstanding(a store.Allowance) bool { return a.Remaining > 0 || a.Asked }

// scheduleReturn sets a timer for the first allowance that becomes idle, unless one is set.
func (svc *Service) scheduleReturn(tx *engine.Tx) {
	state := svc.state(tx)
	if state.returning {
		return
	}
	oldest := tx.Now()
	for _, a := range state.allowances {
		if isOutstanding(a) {
			oldest, state.returning = min(oldest, a.Used), true
		}
	}
	if state.returning {
		tx.At(oldest.Add(AllowanceIdle), svc.returnIdle)
	}
}

func (svc *Service) returnIdle(tx *engine.Tx) {
	svc.returnUnusedSince(tx, tx.Now().Add(-AllowanceIdle))
	svc.state(tx).returning = false
	svc.scheduleReturn(tx)
}

// ReturnAllowances gives back all that this node may spend of hard limits, before it leaves for good.
func (svc *Service) ReturnAllowances(tx *engine.Tx) { svc.returnUnusedSince(tx, scheduling.Forever) }

func (svc *Service) returnUnusedSince(tx *engine.Tx, since scheduling.Instant) {
	for _, a := range svc.state(tx).allowances {
		if isOutstanding(a) && a.Used <= since {
			svc.giveBack(tx, a)
		}
	}
}

// ReturnMiscounted gives back the allowances about which the node and the record disagree, as they do when either
// was restored. The record must have caught up. A return is always safe: the node asks again when it needs more.
func (svc *Service) ReturnMiscounted(ctx context.Context) error {
	recorded := map[accounting.BudgetID]accounting.Allowance{}
	if err := svc.Record.View(ctx, func(view accounting.View) error {
		list, err := ledger.Allowances(view, accounting.NodeName(svc.Name))
		for _, a := range list {
			recorded[a.Budget] = a
		}
		return err
	}); err != nil {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		for id := range svc.state(tx).allowances {
			if _, found := recorded[id]; !found {
				recorded[id] = accounting.Allowance{}
			}
		}
		for id, r := range recorded {
			a := svc.allowance(tx, id, Funds{allowances: recorded})
			if a.Number != r.Number || a.Remaining != r.Remaining || a.Credited != r.Granted {
				a.Credited = min(a.Credited, r.Granted)
				svc.giveBack(tx, a)
			}
		}
		return nil
	})
}

func (svc *Service) giveBack(tx *engine.Tx, a store.Allowance) {
	a.Number++
	a.Remaining, a.Asked = 0, false
	tx.Record(accounting.ReturnAllowance{
		Node: accounting.NodeName(svc.Name), Owner: a.Budget.Owner, Period: a.Budget.Period, Number: a.Number,
		Credited: QuantityOf(a.Budget, a.Credited), Time: accounting.Instant(tx.Now()),
	})
	svc.KeepAllowances(tx, a)
}
