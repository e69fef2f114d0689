package ledger

import (
	"bytes"
	"maps"
	"math"
	"math/bits"
	"slices"

	"starling/accounting"
)

// serviceRow sums the waits, failures, energy and carbon of a site's attempts in a month. Like usage totals, these rows
// outlast the attempts, and begin with the first command that no older program can apply.
type serviceRow struct {
	Attempts     int64                      `json:"attempts"`
	Failures     map[accounting.Cause]int64 `json:"failures,omitempty"`
	Waits        map[int64]int64            `json:"waits,omitempty"` // by waitBucket
	WaitedMillis int64                      `json:"waited,omitzero"`
	Energy       accounting.Amount          `json:"energy,omitzero"`
	Carbon       accounting.Amount          `json:"carbon,omitzero"`
}

// add adds another row, or takes it off with the sign -1.
func (r *serviceRow) add(more serviceRow, sign int64) {
	r.Attempts += sign * more.Attempts
	r.WaitedMillis += sign * more.WaitedMillis
	r.Energy += accounting.Amount(sign) * more.Energy
	r.Carbon += accounting.Amount(sign) * more.Carbon
	r.Failures, r.Waits = addCounts(r.Failures, more.Failures, sign), addCounts(r.Waits, more.Waits, sign)
}

func addCounts[K comparable](sum, more map[K]int64, sign int64) map[K]int64 {
	for k, n := range more {
		if sum == nil {
			sum = map[K]int64{}
		}
		if sum[k] += sign * n; sum[k] == 0 {
			delete(sum, k)
		}
	}
	return sum
}

// waitBucket rounds a wait up to whole seconds with three significant bits, which adds at most a quarter.
func waitBucket(millis int64) (seconds int64) {
	seconds = (millis + 999) / 1000
	step := int64(1) << max(bits.Len64(uint64(seconds))-3, 0)
	return (seconds + step - 1) / step * step
}

// service is what an attempt adds to its site's row.
func (h *attemptHead) service() serviceRow {
	charges := h.Charges
	if h.Corrected != nil {
		charges = h.Corrected.Charges
	}
	row := serviceRow{Attempts: 1, Energy: amountIn(charges, accounting.Energy, accounting.KilowattHours), Carbon: amountIn(charges, accounting.Carbon, accounting.Kilograms)}
	if cause := accounting.CauseOf(&h.HistoryEntry); cause != "" {
		row.Failures = map[accounting.Cause]int64{cause: 1}
	}
	if h.Eligible != 0 && h.Phase.Terminal() {
		row.WaitedMillis = max(max(h.Started, h.Opened).Time().Sub(h.Eligible.Time()).Milliseconds(), 0)
		row.Waits = map[int64]int64{waitBucket(row.WaitedMillis): 1}
	}
	return row
}

// countService adds an attempt that has ended or stalled to its row, or takes it off with the sign -1.
func (s *state) countService(h *attemptHead, sign int64) error {
	if !h.Phase.Terminal() && h.Phase != accounting.Stalled || !s.has([]byte{tagServiceKept}) {
		return nil
	}
	ended := h.Ended
	if h.Phase == accounting.Stalled {
		ended = h.Stalled
	}
	k := nameKey(tagService, string(monthOf(ended)), string(h.site()))
	var row serviceRow
	if _, err := readRow(s.get(k), &row); err != nil {
		return err
	}
	if row.add(h.service(), sign); row.Attempts == 0 {
		s.delete(k)
		return nil
	}
	return s.putJSON(k, row)
}

// beginService adds up the attempts that are on record, unless that was done.
func (s *state) beginService() error {
	if s.has([]byte{tagServiceKept}) {
		return nil
	}
	s.put([]byte{tagServiceKept}, present)
	return s.eachAttempt(func(h *attemptHead) error { return s.countService(h, 1) })
}

// serviceTotals sums each site's rows of the period.
func (r *reporter) serviceTotals() (map[accounting.NodeName]serviceRow, error) {
	sums := map[accounting.NodeName]serviceRow{}
	span := accounting.Range{From: nameKey(tagService, r.start.Format(accounting.MonthLayout)), To: nameKey(tagService, r.end.Format(accounting.MonthLayout))}
	for k, value := range r.state.under.Scan(span) {
		var row serviceRow
		if _, err := readRow(value, &row); err != nil {
			return nil, err
		}
		_, name, _ := bytes.Cut(k[:len(k)-1], []byte{nul})
		if site := accounting.NodeName(name); r.covers(site) {
			sum := sums[site]
			sum.add(row, 1)
			sums[site] = sum
		}
	}
	return sums, nil
}

func (r serviceRow) report() *accounting.ServiceReport {
	report := &accounting.ServiceReport{
		Attempts: r.Attempts, Failures: r.Failures,
		EnergyKWh: accounting.Quantity{Amount: r.Energy, Unit: accounting.KilowattHours}.Value(),
		CarbonKg:  accounting.Quantity{Amount: r.Carbon, Unit: accounting.Kilograms}.Value(),
	}
	var jobs int64
	for _, n := range r.Waits {
		jobs += n
	}
	if jobs > 0 {
		report.Waits = &accounting.Waits{
			Jobs: jobs, MeanSeconds: math.Round(float64(r.WaitedMillis)/float64(jobs)) / 1000,
			MedianSeconds: r.nthWait((jobs + 1) / 2), P95Seconds: r.nthWait((95*jobs + 99) / 100),
		}
	}
	return report
}

// nthWait is the bucket of the nth shortest wait, from 1.
func (r serviceRow) nthWait(n int64) float64 {
	for _, seconds := range slices.Sorted(maps.Keys(r.Waits)) {
		if n -= r.Waits[seconds]; n <= 0 {
			return float64(seconds)
		}
	}
	return 0
}
