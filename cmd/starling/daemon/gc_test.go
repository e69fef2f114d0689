package daemon

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestGarbageIsBoundedByTheWorkAndTheHeap(t *testing.T) {
	const MiB = 1 << 20
	for name, c := range map[string]struct{ live, rate, garbage float64 }{
		"idle":         {5 * MiB, 100_000, 5 * MiB},
		"busy":         {8 * MiB, 500 * MiB, 64 * MiB},
		"a queue":      {200 * MiB, 500 * MiB, 200 * MiB},
		"a long queue": {1000 * MiB, 500 * MiB, 500 * MiB},
	} {
		assert.InEpsilon(t, c.garbage, c.live*float64(gcPercent(c.live, c.rate))/100, 0.01, name)
	}
	assert.Equal(t, 100, gcPercent(0, 0), "before the first collection")
}

func TestGOGCIsSetAgainAfterEachCollection(t *testing.T) {
	const unset = 12345
	defer debug.SetGCPercent(debug.SetGCPercent(unset))
	ctx, stop := context.WithCancel(t.Context())
	var pacer sync.WaitGroup
	defer pacer.Wait()
	defer stop()
	pacer.Go(func() { paceGC(ctx) })
	for range 3 {
		debug.SetGCPercent(unset)
		assert.Eventually(t, func() bool {
			runtime.GC()
			percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			metrics.Read(percent)
			return percent[0].Value.Uint64() != unset
		}, time.Minute, time.Millisecond)
	}
}
