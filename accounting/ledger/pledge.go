package ledger

import (
	"slices"

	"starling/accounting"
)

func applyPledge(c accounting.Pledge, s *state) (accounting.Result, error) {
	start, end, _ := c.Period.Dates()
	amounts := slices.Clone(c.Amounts)
	for _, k := range s.keys(nameKey(tagPledge, string(c.Node))) {
		var old accounting.Pledge
		if _, err := readRow(s.get(k), &old); err != nil {
			return accounting.Result{}, err
		}
		if from, until, _ := old.Period.Dates(); old.Period != c.Period && from.Before(end) && start.Before(until) {
			return accounting.Result{}, accounting.Conflict("pledge of "+string(c.Node),
				"%s overlaps %s, which has a pledge already: change that one, or withdraw it by pledging 0", c.Period, old.Period)
		}
		for _, q := range old.Amounts {
			if old.Period == c.Period && !slices.ContainsFunc(c.Amounts, func(o accounting.Quantity) bool { return o.Name == q.Name }) {
				amounts = append(amounts, q)
			}
		}
	}
	c.Amounts = slices.DeleteFunc(amounts, func(q accounting.Quantity) bool { return q.Amount == 0 })
	k := nameKey(tagPledge, string(c.Node), string(c.Period))
	if len(c.Amounts) == 0 {
		s.delete(k)
		return accounting.Result{}, nil
	}
	return accounting.Result{}, s.putJSON(k, c)
}

// Pledges lists all that sites have pledged, by site and period.
func Pledges(view accounting.View) (list []accounting.Pledge, err error) {
	for _, row := range view.Scan(accounting.Prefix([]byte{tagPledge})) {
		var p accounting.Pledge
		if _, err := readRow(row, &p); err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
}
