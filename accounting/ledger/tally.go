package ledger

import (
	"cmp"
	"slices"

	"starling/accounting"
)

// tally sums what lines say of each resource.
type tally map[accounting.Quantity]*sums // by name and unit; the amount is not used

// sums are the columns of a statement's line. Of adjustments they are what each
// kind of them changed of what is owed.
type sums struct {
	estimated, held, used, charged, unbilled column
	corrected, discounted, refunded          column
}

// columns are in the order in which totals store them.
func (s *sums) columns() []*column {
	return []*column{&s.estimated, &s.held, &s.used, &s.charged, &s.unbilled, &s.corrected, &s.discounted, &s.refunded}
}

// column is one sum, and how many amounts are in it.
type column struct {
	total accounting.Total
	count int64
}

func (c *column) counted() bool { return c.count != 0 }

func (c *column) add(a, sign accounting.Amount) (err error) {
	c.count += int64(sign)
	c.total, err = c.total.Add(sign * a)
	return err
}

func (c *column) format(unit accounting.Unit) accounting.Decimal {
	if !c.counted() {
		return ""
	}
	return c.total.Format(unit)
}

// count adds a line to the tally, or with the sign -1 takes it off.
func (t tally) count(row lineRow, hasHold bool, sign accounting.Amount) error {
	// A session's estimate is that of its hold; without one, its attempts'.
	estimate := row.Estimate
	if hasHold && !row.Placed || row.Voided {
		estimate = nil
	}
	held := estimate
	if !row.Placed || row.Settled {
		held = nil
	}
	for _, part := range []struct {
		quantities []accounting.Quantity
		column     func(*sums) *column
	}{
		{estimate, func(s *sums) *column { return &s.estimated }},
		{held, func(s *sums) *column { return &s.held }},
		{row.Resources, func(s *sums) *column { return &s.used }},
		{row.Charges, func(s *sums) *column { return &s.charged }},
		{row.Unbilled, func(s *sums) *column { return &s.unbilled }},
		{row.Corrected, func(s *sums) *column { return &s.corrected }},
		{row.Discounted, func(s *sums) *column { return &s.discounted }},
		{row.Refunded, func(s *sums) *column { return &s.refunded }},
	} {
		for _, q := range part.quantities {
			if err := part.column(t.of(q)).add(q.Amount, sign); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t tally) of(q accounting.Quantity) *sums {
	q.Amount = 0
	s, found := t[q]
	if !found {
		s = new(sums)
		t[q] = s
	}
	return s
}

// lines are the sums in order of their resources.
func (t tally) lines() ([]accounting.StatementLine, error) {
	lines := make([]accounting.StatementLine, 0, len(t))
	for q, s := range t {
		priced, err := s.priced()
		if err != nil {
			return nil, err
		}
		lines = append(lines, accounting.StatementLine{
			Resource: q.Name, Unit: q.Unit,
			Estimated: s.estimated.format(q.Unit), Held: s.held.format(q.Unit), Used: s.used.format(q.Unit),
			Charged: s.charged.format(q.Unit), Unbilled: s.unbilled.format(q.Unit), Priced: priced.format(q.Unit),
			Corrected: s.corrected.format(q.Unit), Discounted: s.discounted.format(q.Unit), Refunded: s.refunded.format(q.Unit),
		})
	}
	slices.SortFunc(lines, func(a, b accounting.StatementLine) int {
		return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Unit, b.Unit))
	})
	return lines, nil
}

// priced is what would be owed without the adjustments, if there are any.
func (s *sums) priced() (p column, err error) {
	p.count = s.corrected.count + s.discounted.count + s.refunded.count
	if !p.counted() {
		return p, nil
	}
	p.total = s.charged.total
	for _, more := range []column{s.unbilled, s.discounted, s.refunded} {
		if p.total, err = p.total.Plus(more.total); err != nil {
			return p, err
		}
	}
	p.total, err = p.total.Minus(s.corrected.total)
	return p, err
}
