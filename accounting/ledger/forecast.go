package ledger

import (
	"time"

	"starling/accounting"
)

const (
	// The present rate is that of rateWindow, which evens out weekends. Less history than minRateWindow says too little.
	rateWindow    = 14 * 24 * time.Hour
	minRateWindow = 3 * 24 * time.Hour
	// maxRateEntries bounds the charges that are read, to some tens of milliseconds. The window is shorter then.
	maxRateEntries = 200_000
)

// RunsOut returns when a payer will have used her allocation up at the present rate, which is at most its end. It is zero
// if there is too little history to say.
func RunsOut(view accounting.View, b accounting.Budget, now accounting.Instant) (accounting.Instant, error) {
	account := accountHead{Owner: b.Owner, Resource: b.Resource, Unit: b.Unit, Period: b.Period, Side: accounting.Charged}
	newestFirst := accounting.Prefix(key(tagEntry, account.id()))
	newestFirst.Reverse = true
	windowStart := accounting.At(now.Time().Add(-rateWindow))
	since, charged, read := now, 0.0, 0
	for _, row := range view.Scan(newestFirst) {
		entry, err := readEntryRow(row)
		if err != nil {
			return 0, err
		}
		since = min(since, max(entry.Time, windowStart))
		if entry.Time < windowStart || read == maxRateEntries {
			break
		}
		charged += float64(entry.Amount)
		read++
	}
	unused := b.Allocated.Float() - b.Charged.Float()
	if now.Time().Sub(since.Time()) < minRateWindow || charged <= 0 || unused <= 0 {
		return 0, nil
	}
	lasts := unused / charged * float64(now-since)
	return now + accounting.Instant(min(lasts, float64(b.End-now))), nil
}
