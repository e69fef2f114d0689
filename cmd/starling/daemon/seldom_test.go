package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// line is what is looked at of a line.
type line struct {
	Level, Msg, More, Line, Node string
	Lines                        int
}

// say has a logger say something at a time, and returns what it has written.
func say(t *testing.T, written *bytes.Buffer, to *slog.Logger, at time.Time, level slog.Level, message string) (lines []line) {
	t.Helper()
	written.Reset()
	require.NoError(t, to.Handler().Handle(context.Background(), slog.NewRecord(at, level, message, 0)))
	for each := json.NewDecoder(written); each.More(); {
		var l line
		require.NoError(t, each.Decode(&l))
		lines = append(lines, l)
	}
	return lines
}

func TestTheSameTroubleIsSaidSeldomAndCounted(t *testing.T) {
	var written bytes.Buffer
	log := NewLogger(&written, config.Log{Level: "info", Format: "json"})
	of := log.With("node", "uksrc")
	began := time.Date(2026, 12, 20, 20, 0, 0, 0, time.UTC)

	for i := range mostLines - 1 {
		assert.Equal(t, []line{{Level: "ERROR", Msg: "no room", Node: "uksrc"}}, say(t, &written, of, began, slog.LevelError, "no room"), i)
	}
	last := say(t, &written, log, began.Add(time.Second), slog.LevelError, "no room")
	require.Len(t, last, 1)
	assert.NotEmpty(t, last[0].More, "the last one says that there may be more")
	for range 7 {
		assert.Empty(t, say(t, &written, of, began.Add(59*time.Second), slog.LevelError, "no room"))
	}
	assert.Len(t, say(t, &written, log, began.Add(59*time.Second), slog.LevelError, "no hope"), 1, "another trouble is said")
	for range 2 * mostLines {
		assert.Len(t, say(t, &written, log, began.Add(59*time.Second), slog.LevelInfo, "as ever"), 1, "what is no trouble is always said")
	}
	assert.Equal(t, []line{
		{Level: "WARN", Msg: "the same was to be said more often", Line: "no room", Lines: 7},
		{Level: "INFO", Msg: "as ever"},
	}, say(t, &written, log, began.Add(time.Minute), slog.LevelInfo, "as ever"))
	assert.Len(t, say(t, &written, log, began.Add(time.Minute), slog.LevelError, "no room"), 1, "a new minute has room again")
	assert.Len(t, say(t, &written, log, began.Add(-time.Hour), slog.LevelError, "no room"), 1, "and so has a clock that was set back")
}

func TestTroublesDifferByCauseAndPathNotByRequest(t *testing.T) {
	of := func(attributes ...any) string {
		line := slog.NewRecord(time.Time{}, slog.LevelError, "a request failed", 0)
		line.Add(attributes...)
		return trouble(line)
	}
	one := of("request", "1", "route", "/sessions", "error", io.ErrShortWrite)
	assert.Equal(t, one, of("request", "2", "route", "/sessions", "error", io.ErrShortWrite))
	assert.NotEqual(t, one, of("request", "1", "route", "/sessions", "error", io.EOF))
	assert.NotEqual(t, one, of("request", "1", "route", "/requests", "error", io.ErrShortWrite))
}

// Whoever can have a node say something else each time can't have it remember all of it.
func TestTroublesWithoutEndAreCountedTogether(t *testing.T) {
	var written bytes.Buffer
	log := NewLogger(&written, config.Log{Level: "info", Format: "json"})
	now, said := time.Now(), 0
	for i := range 2 * mostTroubles {
		said += len(say(t, &written, log, now, slog.LevelWarn, fmt.Sprint("trouble ", i)))
	}
	assert.Equal(t, mostTroubles+mostLines, said)
}
