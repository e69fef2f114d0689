package daemon

import (
	"io"
	"log/slog"

	"starling/api/ivoa"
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
	options := &slog.HandlerOptions{Level: level, ReplaceAttr: redactLocation}
	var lines slog.Handler = slog.NewTextHandler(w, options)
	if c.Format == "json" {
		lines = slog.NewJSONHandler(w, options)
	}
	return slog.New(tracing.Handler(seldom{lines, &tally{total: lines}}))
}

// redactLocation is needed since slog prefers MarshalText, which has a location's secrets, to String.
func redactLocation(_ []string, attr slog.Attr) slog.Attr {
	if attr.Value.Kind() != slog.KindAny {
		return attr
	}
	if location, is := attr.Value.Any().(ivoa.Location); is {
		return slog.String(attr.Key, location.String())
	}
	return attr
}

func setLevel(level *slog.LevelVar, c config.Log) {
	_ = level.UnmarshalText([]byte(c.Level)) // the configuration has checked it
}
