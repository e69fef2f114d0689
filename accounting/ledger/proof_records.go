package ledger

import (
	"bytes"
	"errors"
	"fmt"

	"starling/accounting"
)

// auditor takes what the records say off what the ledger says; nothing may be
// left of it.
type auditor struct {
	view     accounting.View
	accounts map[accounting.AccountID]accounting.Total
	budgets  map[accounting.BudgetID]*accounting.Budget
	errs     []error
}

func auditRecords(view accounting.View, balances map[accounting.AccountID]accounting.Total) error {
	a := &auditor{view: view, accounts: balances, budgets: make(map[accounting.BudgetID]*accounting.Budget)}
	for k, row := range view.Scan(accounting.Prefix([]byte{tagBudget})) {
		b, err := budgetAt(k, row)
		a.note(err)
		left, err := b.Left()
		a.note(err)
		if b.Limit == accounting.Hard && left.Cmp(accounting.Total{}) < 0 {
			a.note(fmt.Errorf("budget %s: its hard limit is passed: %s", b.BudgetID, b.Words()))
		}
		a.budgets[b.BudgetID] = &b
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagHold})) {
		a.hold(row)
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagAttempt})) {
		a.attempt(row)
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagArchived})) {
		a.archived(row)
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagAllocation})) {
		a.allocation(row)
	}
	for k, row := range view.Scan(accounting.Prefix([]byte{tagAllowance})) {
		a.allowance(k, row)
	}
	for _, row := range view.Scan(accounting.Prefix([]byte{tagOverdraft})) {
		_, err := readRow(row, new(overdraftRow))
		a.note(err)
	}
	for id, rest := range a.accounts {
		if !rest.IsZero() {
			a.note(fmt.Errorf("account %s: has %v more than its records say", id, rest.Int()))
		}
	}
	for id, b := range a.budgets {
		for what, rest := range map[string]accounting.Total{"allocated": b.Allocated, "charged": b.Charged, "held": b.Held, "entrusted": b.Entrusted} {
			if !rest.IsZero() {
				a.note(fmt.Errorf("budget %s: %s are %v more than its records say", id, what, rest.Int()))
			}
		}
	}
	return errors.Join(a.errs...)
}

func (a *auditor) note(err error) {
	if err != nil {
		a.errs = append(a.errs, err)
	}
}

func (a *auditor) hold(row []byte) {
	var h accounting.Hold
	if _, err := readRow(row, &h); err != nil {
		a.note(err)
		return
	}
	if h.State == accounting.Pending {
		a.expect(h.Owners, h.Period, accounting.Held, h.Estimate)
	}
}

// attempt expects the ledger, and the statement's line, to be what the attempt
// says.
func (a *auditor) attempt(row []byte) {
	var h attemptHead
	if _, err := readRow(row, &h); err != nil {
		a.note(err)
		return
	}
	if !h.Phase.Terminal() {
		return
	}
	line := h.lineRow()
	a.expect(h.Owners, h.Period, accounting.Used, line.Resources)
	a.expect(h.Owners, h.Period, accounting.Charged, line.Charges)
	a.expect(h.Owners, h.Period, accounting.Unbilled, line.Unbilled)
	line.User = h.Owners.User.ID
	want, err := accounting.EncodeJSON(line)
	a.note(err)
	if got := a.view.Get(h.line().key(h.Owners.Payer())); !bytes.Equal(got, want) {
		a.note(fmt.Errorf("attempt %s: its statement says %s instead of %s", h.HistoryRef, got, want))
	}
}

func (a *auditor) archived(row []byte) {
	var r archivedRow
	_, err := readRow(row, &r)
	a.note(err)
	a.expect(r.Owners, r.Period, accounting.Used, r.Used)
	a.expect(r.Owners, r.Period, accounting.Charged, r.Charged)
	a.expect(r.Owners, r.Period, accounting.Unbilled, r.Unbilled)
}

func (a *auditor) allocation(row []byte) {
	var c accounting.Allocate
	if _, err := readRow(row, &c); err != nil {
		a.note(err)
		return
	}
	if c.Owner.Kind != accounting.KindMember {
		a.take(c.Owner, c.Period, accounting.Allocated, c.Amount)
	}
	a.subtract(&a.budget(c.Budget()).Allocated, accounting.TotalOf(c.Amount.Amount))
}

func (a *auditor) allowance(k, row []byte) {
	names := bytes.Split(k[1:], []byte{nul})
	if len(names) != 7 {
		a.note(fmt.Errorf("%w: an allowance's key of %d names", accounting.ErrCorrupt, len(names)-1))
		return
	}
	id := accounting.BudgetID{
		Owner: accounting.Owner{Kind: accounting.OwnerKind(names[1]), ID: accounting.OwnerID(names[2])}, Period: accounting.Period(names[3]), Resource: accounting.Resource(names[4]), Unit: accounting.Unit(names[5]),
	}
	allowance, err := readAllowance(accounting.NodeName(names[0]), id, row)
	a.note(err)
	if allowance.Remaining < 0 {
		a.note(fmt.Errorf("allowance of %s at %s: %d are left", id, names[0], allowance.Remaining))
	}
	a.subtract(&a.budget(id).Entrusted, accounting.TotalOf(allowance.Remaining))
}

// expect takes quantities off the payer's account, and off the budgets of the
// path where they roll up.
func (a *auditor) expect(o accounting.Owners, period accounting.Period, side accounting.Side, quantities []accounting.Quantity) {
	for _, q := range quantities {
		a.take(o.Payer(), period, side, q)
		for _, owner := range o.Path() {
			switch side {
			case accounting.Charged:
				a.subtract(&a.budget(accounting.BudgetOf(owner, period, q)).Charged, accounting.TotalOf(q.Amount))
			case accounting.Held:
				a.subtract(&a.budget(accounting.BudgetOf(owner, period, q)).Held, accounting.TotalOf(q.Amount))
			}
		}
	}
}

func (a *auditor) take(owner accounting.Owner, period accounting.Period, side accounting.Side, q accounting.Quantity) {
	id := accountHead{Owner: owner, Resource: q.Name, Unit: q.Unit, Period: period, Side: side}.id()
	rest := a.accounts[id]
	a.subtract(&rest, accounting.TotalOf(q.Amount))
	a.accounts[id] = rest
}

func (a *auditor) budget(id accounting.BudgetID) *accounting.Budget {
	b := a.budgets[id]
	if b == nil {
		b = &accounting.Budget{BudgetID: id}
		a.budgets[id] = b
	}
	return b
}

func (a *auditor) subtract(from *accounting.Total, what accounting.Total) {
	rest, err := from.Minus(what)
	a.note(err)
	*from = rest
}
