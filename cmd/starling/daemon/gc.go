package daemon

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Go collects garbage when the heap has doubled. That suits an idle node. A busy one with a small heap would collect a
// hundred times a second, and one with a long queue would keep a gigabyte of garbage.
const (
	// minHeap is Go's own smallest heap, which it also scales by the percentage.
	minHeap = 4 << 20
	// maxBusyGarbage is how much garbage a small heap may gather so that collections are gcInterval apart.
	maxBusyGarbage = 64 << 20
	gcInterval     = 4 * time.Second
	// largeHeap is the size from which a heap grows by less than itself: by this much, or by half.
	largeHeap = 256 << 20
)

// gcPercent is the GOGC for a live heap, in bytes, and a rate of allocation, in bytes a second.
func gcPercent(live, rate float64) int {
	live = max(live, minHeap)
	garbage := max(min(rate*gcInterval.Seconds(), maxBusyGarbage), min(live, largeHeap), live/2)
	return int(100 * garbage / live)
}

// paceGC sets the process's GOGC after each collection, until ctx ends.
func paceGC(ctx context.Context) {
	defer debug.SetGCPercent(100)
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(samples)
	for rate := 0.0; ; {
		collected := make(chan struct{})
		runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected)
		debug.SetGCPercent(gcPercent(float64(samples[0].Value.Uint64()), rate))
		since, allocated := time.Now(), samples[1].Value.Uint64()
		select {
		case <-ctx.Done():
			return
		case <-collected:
		}
		metrics.Read(samples)
		// A short burst, such as the end of the start, counts as a second's work.
		rate = float64(samples[1].Value.Uint64()-allocated) / max(time.Since(since).Seconds(), 1)
	}
}
