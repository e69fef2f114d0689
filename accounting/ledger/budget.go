package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"

	"starling/accounting"
)

// limits give each limit its byte. They are only ever added to.
var limits = [...]accounting.Limit{accounting.Unlimited, accounting.Soft, accounting.Hard}

// states do the same.
var states = [...]accounting.State{accounting.Stopped, accounting.Withdrawn}

func budgetKey(id accounting.BudgetID) []byte { return budgetKeyOf(id, tagBudget) }

func budgetKeyOf(id accounting.BudgetID, tag byte) []byte {
	return nameKey(tag, string(id.Owner.Kind), string(id.Owner.ID), string(id.Period), string(id.Resource), string(id.Unit))
}

// budgetBytes is the stored size of a budget, in a fixed layout since it is
// written with every entry:
//
//	form 1 · limit 1 · start 8 · end 8 · allocated 16 · charged 16 · held 16 · entrusted 16
//
// Only a budget that isn't open has the second form, in which a byte for its state follows.
const (
	budgetForm          = 1
	budgetFormWithState = 2
	budgetBytes         = 2 + 8 + 8 + 4*accounting.TotalBytes
)

func budgetRow(b accounting.Budget) []byte {
	row := append(make([]byte, 0, budgetBytes+1), budgetForm, limitByte(b))
	row = binary.BigEndian.AppendUint64(row, uint64(b.Start))
	row = binary.BigEndian.AppendUint64(row, uint64(b.End))
	for _, t := range []accounting.Total{b.Allocated, b.Charged, b.Held, b.Entrusted} {
		row = t.Append(row)
	}
	if b.State != "" {
		row[0], row = budgetFormWithState, append(row, byte(slices.Index(states[:], b.State)))
	}
	return row
}

func limitByte(b accounting.Budget) byte {
	for i, limit := range limits {
		if limit == b.Limit {
			return byte(i)
		}
	}
	return 0xff
}

// readBudget decodes a row; without one the budget is empty.
func readBudget(id accounting.BudgetID, row []byte) (accounting.Budget, error) {
	b := accounting.Budget{BudgetID: id}
	if row == nil {
		return b, nil
	}
	hasState := len(row) == budgetBytes+1 && row[0] == budgetFormWithState && int(row[budgetBytes]) < len(states)
	if !hasState && (len(row) != budgetBytes || row[0] != budgetForm) || int(row[1]) >= len(limits) {
		return b, fmt.Errorf("%w: budget %s of %d bytes", accounting.ErrCorrupt, id, len(row))
	}
	b.Limit = limits[row[1]]
	if hasState {
		b.State = states[row[budgetBytes]]
	}
	b.Start = accounting.Instant(binary.BigEndian.Uint64(row[2:]))
	b.End = accounting.Instant(binary.BigEndian.Uint64(row[10:]))
	for i, t := range []*accounting.Total{&b.Allocated, &b.Charged, &b.Held, &b.Entrusted} {
		*t = accounting.ReadTotal(row[18+i*accounting.TotalBytes:])
	}
	return b, nil
}

func (s *state) budget(id accounting.BudgetID) (accounting.Budget, error) {
	return readBudget(id, s.get(budgetKey(id)))
}

func (s *state) putBudget(b accounting.Budget) { s.put(budgetKey(b.BudgetID), budgetRow(b)) }

// each visits the budgets of a quantity along a session's path.
func (s *state) each(o accounting.Owners, period accounting.Period, q accounting.Quantity, visit func(accounting.Budget) error) error {
	for _, owner := range o.Path() {
		b, err := s.budget(accounting.BudgetOf(owner, period, q))
		if err != nil {
			return err
		}
		if err := visit(b); err != nil {
			return err
		}
	}
	return nil
}

// roll adds a quantity to what the budgets of a path hold or are charged, and
// notes by whom a soft limit is overdrawn.
func (s *state) roll(o accounting.Owners, period accounting.Period, side accounting.Side, q accounting.Quantity, by overdraftRow) error {
	return s.each(o, period, q, func(b accounting.Budget) (err error) {
		sum := &b.Charged
		if side == accounting.Held {
			sum = &b.Held
		}
		if *sum, err = sum.Add(q.Amount); err != nil {
			return accounting.Overflow(b.BudgetID.String(), "its balance would not fit")
		}
		s.putBudget(b)
		return s.overdraw(b, q.Amount, by)
	})
}

// room is how much of a quantity the hard limits of a path leave, at most all
// of it, and the budget that leaves the least.
func (s *state) room(o accounting.Owners, period accounting.Period, q accounting.Quantity) (room accounting.Amount, least accounting.Budget, err error) {
	room = q.Amount
	err = s.each(o, period, q, func(b accounting.Budget) error {
		if b.Limit != accounting.Hard {
			return nil
		}
		left, err := b.Left()
		if err != nil {
			return err
		}
		if left.Cmp(accounting.TotalOf(room)) < 0 {
			room, least = left.Amount(), b
		}
		return nil
	})
	return max(room, 0), least, err
}
