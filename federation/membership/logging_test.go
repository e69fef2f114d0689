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
