package flock

import (
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// How many simulated sessions a second three nodes place, run and record. They share this process with eight clients.
func BenchmarkSessionsOfThree(b *testing.B) {
	f := newLoopbackFlock(b, 3, func(_ int, c *config.Config) {
		c.Capacity = config.Capacity{Cores: 1000, Memory: 2000, Storage: 10_000}
		c.Offers.HoldGroupsPerUser, c.Limits.Rates.PerUser = 100_000, 100_000
	})
	processorTime := func() time.Duration {
		var usage syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := processorTime()
	b.ResetTimer()
	var sent atomic.Int64
	var clients sync.WaitGroup
	for i := range 8 {
		clients.Go(func() {
			for sent.Add(1) <= int64(b.N) {
				a := f.nodes[i%3].do(alice, "POST", "/direct", work{}.request())
				assert.Equal(b, http.StatusSeeOther, a.status, "%s", a.body)
			}
		})
	}
	clients.Wait()
	for _, n := range f.nodes {
		n.idle()
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "sessions/s")
	b.ReportMetric(float64((processorTime()-before).Microseconds())/float64(b.N), "cpu-µs/session")
}
