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
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.Level)) // the configuration has checked it
	options := &slog.HandlerOptions{Level: level}
	var lines slog.Handler = slog.NewTextHandler(w, options)
	if c.Format == "json" {
		lines = slog.NewJSONHandler(w, options)
	}
	return slog.New(tracing.Handler(seldom{lines, &tally{total: lines}}))
}
