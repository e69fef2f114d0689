package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
)

func TestASiteReportsOnlyTheWaitSinceAJobArrivedThere(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site a -- sim first 1m")
		moved := f.a.submit(alice, "--site b --after %s -- sim moved 1s", first)
		follower := f.b.submit(alice, "--site b --after %s -- sim follower 1s", first)
		f.b.await(alice, moved, "COMPLETED")
		f.b.await(alice, follower, "COMPLETED")

		f.a.occupy(2 * time.Minute)
		leaves, stays := f.a.submit(alice, "--site a -- sim leaves 1s"), f.a.submit(alice, "--site a -- sim stays 1s")
		f.b.await(alice, f.b.submit(alice, "--site b -- sim meanwhile 1m"), "COMPLETED")
		f.a.do(alice, "change %s --site b", leaves)
		f.a.do(alice, "change %s --memory 2", stays)
		f.a.await(alice, leaves, "COMPLETED")
		f.a.await(alice, stays, "COMPLETED")
		f.settle()

		var report accounting.Report
		f.a.decode(&report, "report")
		assert.Greater(t, report.Sites[0].Service.Waits.P95Seconds, 100.0, "a change within a site doesn't end the wait")
		assert.Less(t, report.Sites[1].Service.Waits.P95Seconds, 10.0, "b was always idle")
	})
}
