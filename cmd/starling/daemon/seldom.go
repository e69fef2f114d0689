package daemon

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// mostLines of the same trouble are written within a minute.
	mostLines = 20
	// mostTroubles are told apart within a minute; what else there is counts as one.
	mostTroubles = 1000
)

// seldom writes the same warning or error mostLines times a minute, and then counts it. A
// full disk fails every request, and would have every one of them write where there is no
// room.
type seldom struct {
	slog.Handler
	*tally
}

// Handle implements slog.Handler.
func (s seldom) Handle(ctx context.Context, line slog.Record) error {
	if line.Level >= slog.LevelWarn && abandoned(ctx, line) {
		line.Level = slog.LevelInfo
		if !s.Enabled(ctx, line.Level) {
			return nil
		}
	}
	before, lines := s.count(line)
	for _, total := range before {
		if err := s.total.Handle(ctx, total); err != nil {
			return err
		}
	}
	switch {
	case lines > mostLines:
		return nil
	case lines == mostLines:
		line.AddAttrs(slog.String("more", "is counted for the rest of the minute"))
	}
	return s.Handler.Handle(ctx, line)
}

// WithAttrs implements slog.Handler.
func (s seldom) WithAttrs(attributes []slog.Attr) slog.Handler {
	return seldom{s.Handler.WithAttrs(attributes), s.tally}
}

// WithGroup implements slog.Handler.
func (s seldom) WithGroup(name string) slog.Handler {
	return seldom{s.Handler.WithGroup(name), s.tally}
}

// tally is how often what was said since a time.
type tally struct {
	total slog.Handler // takes what it came to

	mu    sync.Mutex
	since time.Time
	lines map[string]int // of each trouble
}

// count returns how many such lines there are in this minute, 0 for those of no trouble.
// The first line after a minute, whatever it is of, brings what was left out before.
func (t *tally) count(line slog.Record) (before []slog.Record, lines int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if age := line.Time.Sub(t.since); age >= time.Minute || age < 0 { // clocks may be set back
		for _, trouble := range slices.Sorted(maps.Keys(t.lines)) {
			if left := t.lines[trouble] - mostLines; left > 0 {
				total := slog.NewRecord(line.Time, slog.LevelWarn, "the same was to be said more often", 0)
				total.AddAttrs(slog.String("line", trouble), slog.Int("lines", left), slog.Time("since", t.since))
				before = append(before, total)
			}
		}
		t.since, t.lines = line.Time, map[string]int{}
	}
	if line.Level < slog.LevelWarn {
		return before, 0
	}
	what := trouble(line)
	if _, known := t.lines[what]; !known && len(t.lines) >= mostTroubles {
		what = "(others)"
	}
	t.lines[what]++
	return before, t.lines[what]
}

// trouble is what makes two lines the same: what they say, why, and of which path. Who
// asked, and in which request, doesn't.
func trouble(line slog.Record) string {
	what := line.Message
	line.Attrs(func(a slog.Attr) bool {
		switch a.Key {
		case "error", "reason", "route", "status":
			what += " " + a.String()
		}
		return true
	})
	return what
}
