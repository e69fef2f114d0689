package ledger

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"starling/accounting"
)

// maxAdjustments bounds how often one attempt is adjusted.
const maxAdjustments = 1000

func applyCorrect(c accounting.Correct, s *state) (accounting.Result, error) {
	h, again, err := s.adjustable(c.ID, c.Ref, c)
	if again || err != nil {
		return accounting.Result{Duplicate: again}, err
	}
	used, err := differences(h.inForce(), c.Resources)
	if err != nil {
		return accounting.Result{}, err
	}
	if err := errors.Join(s.countUsage(h, c.Resources, 1), s.countUsage(h, h.inForce(), -1), s.countService(h, -1)); err != nil {
		return accounting.Result{}, err
	}
	row := entryRow{Time: c.Time, Kind: accounting.EntryCorrection, Cause: string(c.ID), Tariff: c.Tariff}
	if err := s.post(h.posting(accounting.Used, row), used); err != nil {
		return accounting.Result{}, err
	}
	bill := h.bill()
	if err := bill.reprice(c.Charges); err != nil {
		return accounting.Result{}, err
	}
	changes, err := s.settle(h, bill, row)
	if err != nil {
		return accounting.Result{}, err
	}
	if err := s.putAdjustment(h, changes, accounting.Adjustment{
		ID: c.ID, Kind: accounting.EntryCorrection, Time: c.Time, By: c.By, Reason: c.Reason,
		Resources: c.Resources, Charges: c.Charges, Tariff: c.Tariff,
	}); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.countService(h, 1)
}

func applyCredit(c accounting.Credit, s *state) (accounting.Result, error) {
	h, again, err := s.adjustable(c.ID, c.Ref, c)
	if again || err != nil {
		return accounting.Result{Duplicate: again}, err
	}
	bill := h.bill()
	take := bill.giveBack
	if c.Kind == accounting.EntryDiscount {
		take = bill.discount
	}
	for _, q := range c.Amounts {
		if err := take(q); err != nil {
			return accounting.Result{}, accounting.Conflict("attempt "+string(c.Ref), "%v", err)
		}
	}
	row := entryRow{Time: c.Time, Kind: c.Kind, Cause: string(c.ID)}
	changes, err := s.settle(h, bill, row)
	if err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putAdjustment(h, changes, accounting.Adjustment{
		ID: c.ID, Kind: c.Kind, Time: c.Time, By: c.By, Reason: c.Reason, Amounts: c.Amounts,
	})
}

// adjustable reads the attempt that an adjustment is about, unless the very
// same was made before.
func (s *state) adjustable(id accounting.AdjustmentID, ref accounting.Ref, c accounting.Command) (h *attemptHead, again bool, err error) {
	subject := "attempt " + string(ref)
	if again, err = s.once(id, c); again || err != nil {
		return nil, again, err
	}
	if h, err = s.attempt(ref); err != nil {
		return nil, false, err
	}
	if !h.Phase.Terminal() {
		return nil, false, accounting.Conflict(subject, "it is %s: what has not ended was not charged yet", h.Phase)
	}
	if h.AdjustmentRows >= maxAdjustments {
		return nil, false, accounting.Conflict(subject, "it was adjusted %d times, and can't be again", h.AdjustmentRows)
	}
	return h, false, nil
}

// putAdjustment puts an adjustment into the attempt's history, and what it
// changed of what is owed into the statements.
func (s *state) putAdjustment(h *attemptHead, changes []accounting.Quantity, a accounting.Adjustment) error {
	h.Updated = a.Time
	h.AdjustmentRows++
	if a.Kind == accounting.EntryCorrection {
		h.Corrected = &a
	}
	raw, _ := accounting.UUIDBytes(string(h.HistoryRef))
	if err := s.putJSON(numberedKey(tagAdjusted, raw, h.AdjustmentRows), a); err != nil {
		return err
	}
	if _, err := s.closeDispute(h.HistoryRef, accounting.Remark{Reason: string(a.Kind) + ": " + a.Reason, By: a.By, Time: a.Time}); err != nil {
		return err
	}
	if err := h.Moved.add(a.Kind, changes); err != nil {
		return err
	}
	if err := s.putLine(h.line(), h.lineRow()); err != nil {
		return err
	}
	return s.putAttempt(h)
}

// orderOf is what was asked for: the command without what a node adds, so that the same
// order is known again at another time and under another tariff.
func orderOf(c accounting.Command) accounting.Command {
	switch c := c.(type) {
	case accounting.Allocate:
		c.Node, c.Time = "", 0
		return c
	case accounting.AllocateTable:
		c.Node, c.Time = "", 0
		return c
	case accounting.Correct:
		c.Charges, c.Tariff, c.Time = nil, "", 0
		return c
	case accounting.Credit:
		c.Time = 0
		return c
	}
	return c
}

// once remembers that an adjustment was made, and reports whether this very
// order was carried out before. Another under its name is a conflict.
func (s *state) once(id accounting.AdjustmentID, c accounting.Command) (again bool, err error) {
	raw, _ := accounting.UUIDBytes(string(id))
	text, err := accounting.EncodeJSON(orderOf(c))
	if err != nil {
		return false, fmt.Errorf("encode %s: %w", accounting.TypeOf(c), err)
	}
	sum := sha256.Sum256(append([]byte(accounting.TypeOf(c)), text...))
	digest := sum[:16]
	k := key(tagAdjustment, raw)
	switch known := s.get(k); {
	case known == nil:
		s.put(k, digest)
		return false, nil
	case string(known) == string(digest):
		return true, nil
	}
	return false, accounting.Conflict("adjustment "+string(id), "another was made under this id")
}

// Adjusted reports whether an adjustment was made under an id.
func Adjusted(view accounting.View, id accounting.AdjustmentID) bool {
	raw, ok := accounting.UUIDBytes(string(id))
	return ok && view.Get(key(tagAdjustment, raw)) != nil
}
