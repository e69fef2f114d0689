package membership

import (
	"bytes"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWhatMemberlistSaysAfterCloseTouchesNeitherLogNorClock(t *testing.T) {
	w := newWorld(t)
	var logged bytes.Buffer
	var readings atomic.Int64
	o := w.options("a")
	o.Log = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
	o.Now = func() time.Time {
		readings.Add(1)
		return time.Now()
	}
	m := w.start(o)
	m.listener.logger().Print("while it runs")
	require.NoError(t, m.Close())
	before := readings.Load()

	m.listener.logger().Print("a late probe")
	assert.Contains(t, logged.String(), "while it runs")
	assert.NotContains(t, logged.String(), "a late probe")
	assert.Equal(t, before, readings.Load())
}

func TestOnlyMemberlistsWarningsAreRateLimited(t *testing.T) {
	var logged bytes.Buffer
	l := &listener{log: slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug})), now: time.Now}
	for range 2 * mostLines {
		l.logger().Print("[DEBUG] memberlist: Failed UDP ping: b (timeout reached)")
		l.logger().Print("[WARN] memberlist: Was able to connect to b over TCP but UDP probes failed")
	}
	assert.Equal(t, mostLines, bytes.Count(logged.Bytes(), []byte("level=WARN")))
	assert.Equal(t, 3*mostLines, bytes.Count(logged.Bytes(), []byte("level=DEBUG")))
}
