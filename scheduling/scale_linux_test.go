package scheduling

import (
	"runtime"
	"strconv"
	"testing"
)

// BenchmarkCrowded measures an offer, and the cycle after the end of a job, at sites of three sizes.
func BenchmarkCrowded(b *testing.B) {
	for _, executors := range []int{8, 80, 800} {
		b.Run(strconv.Itoa(128*executors), func(b *testing.B) {
			c := newCrowded(b, executors)
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			microseconds := func(run func()) float64 {
				began := processorTime(b)
				run()
				return float64(processorTime(b)-began) / 1e3
			}
			var offers, cycles float64
			for b.Loop() {
				freed, k := c.endNext(), c.queue()
				cycles += microseconds(func() { c.cycle(State{Freed: []*Pool{freed}}) })
				offers += microseconds(func() { c.offers(k.owner, Demand{Min: k.Need, Duration: k.Duration}, Normal) })
			}
			b.ReportMetric(offers/float64(b.N), "µs/offer")
			b.ReportMetric(cycles/float64(b.N), "µs/cycle")
		})
	}
}
