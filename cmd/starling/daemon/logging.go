package daemon

import (
	"io"
	"log/slog"

	"starling/federation/tracing"
	"starling/node/config"
)

// NewLogger returns the logger of a node or an executor. It writes text or JSON, adds the trace to
// each line, and rate-limits repeated warnings.
func NewLogger(w io.Writer, c config.Log) *slog.Logger {
	return NewAdjustableLogger(w, c, new(slog.LevelVar))
}

// NewAdjustableLogger is NewLogger with the level in a variable, which it sets.
func NewAdjustableLogger(w io.Writer, c config.Log, level *slog.LevelVar) *slog.Logger {
	setLevel(level, c)
	options := &slog.HandlerOptions{Level: level}
	var lines slog.Handler = slog.NewTextHandler(w, options)
	if c.Format == "json" {
		lines = slog.NewJSONHandler(w, options)
	}
	return slog.New(tracing.Handler(seldom{lines, &tally{total: lines}}))
}

func setLevel(level *slog.LevelVar, c config.Log) {
	_ = level.UnmarshalText([]byte(c.Level)) // the configuration has checked it
}
