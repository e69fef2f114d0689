package ledger

import (
	"maps"
	"slices"
	"time"

	"starling/accounting"
)

const (
	// The present rate is that of rateWindow, which evens out weekends. Less history than minRateWindow says too little.
	rateWindow    = 14 * 24 * time.Hour
	minRateWindow = 3 * 24 * time.Hour
	// maxRateEntries bounds the charges that are read, to some tens of milliseconds. The window is shorter then, also than minRateWindow.
	maxRateEntries = 200_000
)

// RunsOut returns when a payer will have used her allocation up at the present rate, which is at most its end. It is zero
// if there is too little history to say.
func RunsOut(view accounting.View, b accounting.Budget, now accounting.Instant) (accounting.Instant, error) {
	windowStart := accounting.At(now.Time().Add(-rateWindow))
	since, charged, read := now, 0.0, 0
	for _, row := range view.Scan(newestCharges(b)) {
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
	isTooShort := now.Time().Sub(since.Time()) < minRateWindow && read < maxRateEntries
	if isTooShort || charged <= 0 || unused <= 0 {
		return 0, nil
	}
	lasts := unused / charged * float64(now-since)
	return now + accounting.Instant(min(lasts, float64(b.End-now))), nil
}

func newestCharges(b accounting.Budget) accounting.Range {
	account := accountHead{Owner: b.Owner, Resource: b.Resource, Unit: b.Unit, Period: b.Period, Side: accounting.Charged}
	entries := accounting.Prefix(key(tagEntry, account.id()))
	entries.Reverse = true
	return entries
}

// Days returns the days on which a budget was charged, the oldest first. It counts back from the budget's total, so the
// first day includes the charges that are archived, or too many to read.
func Days(view accounting.View, b accounting.Budget) ([]accounting.DayTotal, error) {
	byDay, read := map[string]accounting.Total{}, 0
	for _, row := range view.Scan(newestCharges(b)) {
		entry, err := readEntryRow(row)
		if err != nil {
			return nil, err
		}
		day := entry.Time.Time().UTC().Format(time.DateOnly)
		byDay[day], err = byDay[day].Add(entry.Amount)
		if err != nil {
			return nil, err
		}
		read++
		if read == maxRateEntries {
			break
		}
	}
	names := slices.Sorted(maps.Keys(byDay))
	days, total := make([]accounting.DayTotal, len(names)), b.Charged
	for i, day := range slices.Backward(names) {
		days[i] = accounting.DayTotal{Day: day, Charged: total.Format(b.Unit)}
		before, err := total.Minus(byDay[day])
		if err != nil {
			return nil, err
		}
		total = before
	}
	return days, nil
}
