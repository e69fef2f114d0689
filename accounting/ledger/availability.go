package ledger

import (
	"starling/accounting"
)

// outageWitnesses is how many sites must find another silent for it to count as down.
const outageWitnesses = 2

// observedRow says since when a site's outages are recorded, and whether it has one now.
type observedRow struct {
	Since   accounting.Instant `json:"since"`
	Changed accounting.Instant `json:"changed"` // when it last went down or came back
	Down    bool               `json:"down,omitzero"`
}

// outageRow is an outage that has ended.
type outageRow struct {
	From  accounting.Instant `json:"from"`
	Until accounting.Instant `json:"until"`
}

// observe begins or ends a site's outage, as the reports of silence now have it. A site that was removed stays down.
func (s *state) observe(site accounting.NodeName, now accounting.Instant) error {
	k, row := nameKey(tagObserved, string(site)), observedRow{Since: now, Changed: now}
	known, err := readRow(s.get(k), &row)
	down := len(s.keys(nameKey(tagSilence, string(site)))) >= outageWitnesses || s.isRemoved(site)
	if err != nil || now == 0 || known && down == row.Down {
		return err
	}
	if row.Down && now > row.Changed {
		if err := s.putJSON(nameKey(tagOutage, string(site), row.Changed.String()), outageRow{row.Changed, now}); err != nil {
			return err
		}
	}
	row.Changed, row.Down = max(now, row.Changed), down // the sites' clocks differ
	return s.putJSON(k, row)
}

// availability is nil for a site that wasn't observed in the period, or has too few peers to be found down.
func (r *reporter) availability(site accounting.NodeName) (*float64, error) {
	row, err := optionalRow[observedRow](r.state.get(nameKey(tagObserved, string(site))))
	if row == nil || err != nil {
		return nil, err
	}
	from, until := max(accounting.At(r.start), row.Since), min(accounting.At(r.end), r.Now)
	within := func(o outageRow) float64 { return float64(max(min(o.Until, until)-max(o.From, from), 0)) }
	observed, down := within(outageRow{from, until}), 0.0
	if row.Down {
		down = within(outageRow{row.Changed, until})
	}
	for _, value := range r.state.under.Scan(accounting.Prefix(nameKey(tagOutage, string(site)))) {
		var outage outageRow
		if _, err := readRow(value, &outage); err != nil {
			return nil, err
		}
		down += within(outage)
	}
	if down == 0 && len(r.Speeds) <= outageWitnesses {
		return nil, nil
	}
	return fraction(observed-down, observed), nil
}
