package billing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// allowance is the node's own count of what it may spend of a hard-limited
// budget, with what the record has granted as far as that was read. Nothing is credited while a command of the node about it is under way:
// it might be one that returns what it doesn't know of.
func (svc *Service) allowance(tx *engine.Tx, id accounting.BudgetID, f Funds) store.Allowance {
	a, known := svc.state(tx).allowances[id]
	if !known {
		a = store.Allowance{Budget: id}
	}
	recorded := f.allowances[id]
	switch {
	case recorded.Number > a.Number: // a session store from a backup has forgotten some
		a.Number, a.Credited = recorded.Number, recorded.Granted
		a.Remaining = min(a.Remaining, recorded.Remaining)
	case recorded.Number == a.Number && recorded.Granted == a.Credited:
		a.Asked = false
		// Both have seen the same grants. Of draws the record may lack some; what the node
		// lacks, a session store from a backup has forgotten.
		a.Remaining = min(a.Remaining, recorded.Remaining)
	case recorded.Number == a.Number && recorded.Granted > a.Credited:
		a.Remaining += recorded.Granted - a.Credited
		a.Credited = recorded.Granted
		a.Asked = false
		a.Used = tx.Now()
	case recorded.Number == a.Number:
		a.Asked = false
	}
	return a
}

// Lacking says that the node has to ask the record for allowances before it can
// accept: so much more at least of each.
type Lacking struct {
	shares []share
}

type share struct {
	id    accounting.BudgetID
	has   accounting.Amount // the node, of what it was entrusted with
	least accounting.Amount
	most  accounting.Amount
}

// Error implements error; nobody but Funded is to see it.
func (l *Lacking) Error() string {
	return fmt.Sprintf("allowances of %d accounts are missing", len(l.shares))
}

// aheadOf is how many times what is needed now a node asks for, so that it can
// accept more without asking; and which part of what is left it takes at most
// for that.
const (
	aheadOf = 4
	aheadAt = 4
)

// Draw works out what a session's hold takes from the allowances of a verdict.
// They are spent when the result is submitted with the booking. The
// error is a *Lacking, or says which limit forbids the hold.
func (svc *Service) Draw(tx *engine.Tx, f Funds, v Verdict) ([]accounting.Draw, []store.Allowance, error) {
	if v.Short != nil {
		return nil, nil, v.Short.Refusal(tx.Now())
	}
	var draws []accounting.Draw
	var changed []store.Allowance
	var missing Lacking
	now, inherited := tx.Now(), false
	for _, id := range v.hard {
		need := amountOf(v.Estimate, id) - f.credited[id]
		if need <= 0 {
			continue
		}
		if f.inherits(id) {
			if inherited = true; f.recordedHolds != svc.inheritedHolds.Load() { // the verdict may have missed a hold
				missing.shares = append(missing.shares, share{id: id, least: need})
			}
			continue
		}
		a := svc.allowance(tx, id, f)
		if a.Remaining < need {
			missing.shares = append(missing.shares, share{id: id, has: a.Remaining, least: need - a.Remaining, most: svc.ahead(f, id, need)})
			continue
		}
		a.Remaining -= need
		a.Used = now
		changed = append(changed, a)
		draws = append(draws, accounting.Draw{Owner: id.Owner, Amount: QuantityOf(id, need)})
	}
	if len(missing.shares) > 0 {
		return nil, nil, &missing
	}
	if inherited {
		svc.inheritedHolds.Add(1)
	}
	return draws, changed, nil
}

// ahead is how much a node asks for at most where it needs so much.
func (svc *Service) ahead(f Funds, id accounting.BudgetID, need accounting.Amount) accounting.Amount {
	i := slices.IndexFunc(f.Budgets, func(x accounting.Budget) bool { return x.BudgetID == id })
	left, err := f.Budgets[i].Left()
	most := need
	for range aheadOf - 1 {
		more, overflows := most.Add(need)
		// That it takes no more than its part is asked without a division.
		part, tooMuch := accounting.Total{}, error(nil)
		for range aheadAt {
			part, tooMuch = part.Add(more)
		}
		if err != nil || overflows != nil || tooMuch != nil || part.Cmp(left) > 0 {
			break
		}
		most = more
	}
	return most
}

// amountOf is how much of a budget's resource a list of quantities has.
func amountOf(list []accounting.Quantity, id accounting.BudgetID) (sum accounting.Amount) {
	for _, q := range list {
		if q.Name == id.Resource && q.Unit == id.Unit {
			sum += q.Amount
		}
	}
	return sum
}

// DrawExcess spends of the node's allowances what an attempt costs more than is held for
// it. What it doesn't have, the record charges of what is left to all, or not at all.
func (svc *Service) DrawExcess(tx *engine.Tx, s *store.Session, charges, held []accounting.Quantity) (draws []accounting.Draw) {
	for _, q := range charges {
		for _, owner := range s.Owners.Path() {
			id := accounting.BudgetID{Owner: owner, Period: svc.Period(s), Resource: q.Name, Unit: q.Unit}
			a, known := svc.state(tx).allowances[id]
			excess := min(q.Amount-amountOf(held, id), a.Remaining)
			if !known || excess <= 0 {
				continue
			}
			a.Remaining -= excess
			a.Used = tx.Now()
			svc.KeepAllowances(tx, a)
			draws = append(draws, accounting.Draw{Owner: owner, Amount: QuantityOf(id, excess)})
		}
	}
	return draws
}

// AreDrawn reports whether some draws cover all that the hard limits of a period count of some charges. A balance that was
// only read would promise nothing: all jobs see the same.
func (f Funds) AreDrawn(period accounting.Period, charges []accounting.Quantity, draws []accounting.Draw) bool {
	for _, b := range f.Budgets {
		owed := amountOf(charges, b.BudgetID)
		for _, d := range draws {
			if accounting.BudgetOf(d.Owner, period, d.Amount) == b.BudgetID {
				owed -= d.Amount.Amount
			}
		}
		if b.Limit == accounting.Hard && b.Period == period && owed > 0 {
			return false
		}
	}
	return true
}

// IsCutOff reports whether the node couldn't reach the record when it read the funds.
func (f Funds) IsCutOff() bool { return f.apart != 0 }

// KeepAllowances puts allowances in place, and sees to it that what nobody needs
// is returned.
func (svc *Service) KeepAllowances(tx *engine.Tx, changed ...store.Allowance) {
	for _, a := range changed {
		svc.state(tx).allowances[a.Budget] = a
		tx.Store(func(disk *store.Tx) error { return disk.PutAllowance(a) })
	}
	if len(changed) > 0 {
		svc.scheduleReturn(tx)
	}
}

// Funded carries out what may need allowances that the node has to ask for
// first. It refuses only on the strength of a record that has all that was
// decided before the call, where that can be had; where it can't, the refusal says
// that it isn't the last word.
func (svc *Service) Funded(ctx context.Context, o accounting.Owners, do func(Funds) error) error {
	return svc.FundedWithin(ctx, site.RecordPatience, o, do)
}

// FundedWithin is Funded, with so much patience whenever the record is behind.
func (svc *Service) FundedWithin(ctx context.Context, patience time.Duration, o accounting.Owners, do func(Funds) error) error {
	fresh, behind := false, error(nil)
	for range maxAsks {
		f, err := svc.FundsOf(ctx, o)
		if err != nil {
			return err
		}
		err = do(f)
		var missing *Lacking
		var refused *problem.Problem
		switch {
		case errors.As(err, &missing):
			if err := svc.ask(ctx, patience, f, missing); err != nil {
				return err
			}
			fresh = true
		case !errors.As(err, &refused) || refused.Code != problem.CodeFunds:
			return err
		case !fresh:
			behind = svc.CatchUp(ctx, patience) // a record that can't keep up is read as it is
			fresh = true
		case behind != nil:
			return withoutRecord(fmt.Sprintf(
				"%s. This balance may be out of date, since the federation's record is unreachable: %s. Try again later, or at another node", refused.Detail, svc.WhyBehind(behind)))
		default:
			return err
		}
	}
	return problem.Obstructed(problem.CodeFunds, verdict.Because(verdict.Funds, "other jobs have taken the rest of the allocation in the meantime; try again"))
}

// withoutRecord is the refusal of what can't be paid for until the record is reachable.
func withoutRecord(why string) error {
	refusal := problem.Obstructed(problem.CodeFunds, verdict.Because(verdict.SiteDown, why))
	refusal.RetryAfter = askAgain
	return refusal
}

// askAgain is when to try again what the record couldn't be asked for.
const askAgain = 10 * time.Second

// CatchUp waits for the record to have all that was decided before the call.
func (svc *Service) CatchUp(ctx context.Context, patience time.Duration) error {
	if err := svc.Engine.Settle(ctx); err != nil { // what isn't committed yet, the record doesn't wait for
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if ctx.Err() != nil { // it may have all of this node's, and not know what others decided
		return ctx.Err()
	}
	return svc.Barrier(ctx)
}

// maxAsks is how often an accept asks for allowances while others take them.
const maxAsks = 256

// ask asks the record for allowances and waits for the answer, which FundsOf
// then reads. Where another asks already, it waits for that.
func (svc *Service) ask(ctx context.Context, patience time.Duration, f Funds, missing *Lacking) error {
	holds := svc.inheritedHolds.Load()
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, x := range missing.shares {
			a := svc.allowance(tx, x.id, f)
			if a.Number > f.allowances[x.id].Number || f.inherits(x.id) {
				continue
			}
			a.Number++
			a.Asked, a.Used = true, tx.Now()
			svc.KeepAllowances(tx, a)
			tx.Record(accounting.GrantAllowance{
				Node: accounting.NodeName(svc.Name), Owner: x.id.Owner, Period: x.id.Period, Number: a.Number,
				Least: QuantityOf(x.id, x.least), Most: QuantityOf(x.id, max(x.least, x.most)), Time: accounting.Instant(tx.Now()),
			})
		}
	})
	if err := svc.CatchUp(ctx, patience); err != nil {
		var unwritten *problem.Problem
		if ctx.Err() != nil || errors.As(err, &unwritten) {
			return cmp.Or(ctx.Err(), err)
		}
		return withoutRecord(svc.unasked(f, missing.shares[0], err))
	}
	svc.recordedHolds.Store(holds)
	return nil
}

// unasked says why a session can't be paid for where the record can't be asked for
// an allowance.
func (svc *Service) unasked(f Funds, x share, err error) string {
	i := slices.IndexFunc(f.Budgets, func(budget accounting.Budget) bool { return budget.BudgetID == x.id })
	unit := x.id.Unit
	return fmt.Sprintf("%s can't pay %s %s here: the limit for %s is hard (last known: %s). This site may spend %s %s of it, but can't reach the federation's record to get more: %s. Try again later, or at another node",
		x.id.Owner, (x.has + x.least).Format(unit), unit, x.id.Period, f.Budgets[i].Words(), x.has.Format(unit), unit, svc.WhyBehind(err))
}

// WhyBehind says why the record doesn't get on, as far as the node knows.
func (svc *Service) WhyBehind(err error) string {
	switch status := svc.Record.Status(); {
	case status.Leader == "":
		return "this node can't reach a majority of the federation's nodes"
	case status.Error != "":
		return status.Error
	}
	return err.Error()
}

func QuantityOf(id accounting.BudgetID, a accounting.Amount) accounting.Quantity {
	return accounting.Quantity{Name: id.Resource, Amount: a, Unit: id.Unit}
}
