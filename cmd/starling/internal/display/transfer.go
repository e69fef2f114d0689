package display

import (
	"fmt"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	// progressInterval is how often the progress of a transfer is shown.
	progressInterval = 100 * time.Millisecond
	// The rate is that of the last rateWindow, and is shown once there is minRateWindow of it.
	rateWindow    = 10 * time.Second
	minRateWindow = 500 * time.Millisecond
)

// Transfer shows on a line how far a transfer is, its rate, and the time that is left. It is safe for concurrent use.
type Transfer struct {
	line *Progress
	now  func() time.Time

	mu          sync.Mutex
	what        string
	done, total int64 // bytes
	skipped     int64 // the part of done that didn't have to move
	shown       time.Time
	refresh     *time.Timer
	marks       []mark // within rateWindow, the oldest first
}

// mark is how many bytes had moved at some time.
type mark struct {
	at    time.Time
	moved int64
}

// NewTransfer begins a transfer of so many bytes.
func NewTransfer(line *Progress, now func() time.Time, what string, total int64) *Transfer {
	return &Transfer{line: line, now: now, what: what, total: total}
}

// Delayed keeps a transfer off the line until it has taken a moment.
func (t *Transfer) Delayed() *Transfer {
	t.shown = t.now()
	return t
}

// Add counts bytes that have moved.
func (t *Transfer) Add(bytes int64) { t.count(bytes, 0) }

// Skip counts bytes that the receiver has already; a negative number, those that it has lost. They say nothing about the rate.
func (t *Transfer) Skip(bytes int64) { t.count(bytes, bytes) }

func (t *Transfer) count(bytes, skipped int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done += bytes
	t.skipped += skipped
	if !t.line.Terminal() || bytes == 0 {
		return
	}
	now := t.now()
	if len(t.marks) == 0 && skipped == 0 {
		t.marks = []mark{{now, t.done - t.skipped}}
	}
	if now.Sub(t.shown) >= progressInterval {
		t.shown = now
		t.line.Show(t.text(now))
		t.refreshLater()
	}
}

// refreshLater keeps the line true while nothing moves, until it is cleared or shows something else.
func (t *Transfer) refreshLater() {
	version := t.line.Version()
	if t.refresh != nil {
		t.refresh.Stop()
	}
	t.refresh = time.AfterFunc(time.Second, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.line.Replace(version, t.text(t.now())) {
			t.refreshLater()
		}
	})
}

// Rename replaces the words at the beginning of the line.
func (t *Transfer) Rename(what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.what = what
}

func (t *Transfer) text(now time.Time) string {
	total := max(t.total, t.done, 1)
	figures := fmt.Sprintf("  %s, %s of %s%s", Percent(float64(t.done)/float64(total)), Size(t.done), Size(total), t.forecast(now))
	if t.line.width == 0 {
		return t.what + figures
	}
	return Cut(t.what, t.line.width-1-utf8.RuneCountInString(figures)) + figures // a long name gives way
}

func (t *Transfer) forecast(now time.Time) string {
	if t.done >= t.total {
		return ", verifying"
	}
	if len(t.marks) == 0 {
		return ""
	}
	for len(t.marks) > 1 && now.Sub(t.marks[1].at) >= rateWindow {
		t.marks = t.marks[1:]
	}
	first, last := t.marks[0], mark{now, t.done - t.skipped}
	t.marks = append(t.marks, last)
	span := now.Sub(first.at)
	switch {
	case span < minRateWindow:
		return ""
	case last.moved <= first.moved:
		return ", waiting"
	}
	const longest = 1000 * 24 * 3600 // seconds, well within a time.Duration
	rate := float64(last.moved-first.moved) / span.Seconds()
	left := time.Duration(min(float64(t.total-t.done)/rate+1, longest)) * time.Second
	return fmt.Sprintf(", %s/s, %s left", Size(int64(rate)), Duration(left))
}
