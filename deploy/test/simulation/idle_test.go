package simulation

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// workerCalls returns how often each of a node's workers has been called.
func (s *site) workerCalls(t *testing.T) map[string]int {
	calls := map[string]int{}
	for _, m := range regexp.MustCompile(`starling_worker_calls_total\{.*worker="(.*?)".*\} (\d+)`).FindAllStringSubmatch(s.metrics(t), -1) {
		count, err := strconv.Atoi(m[2])
		require.NoError(t, err)
		calls[m[1]] = count
	}
	return calls
}

func TestTheReadersOfTheRecordSleepUntilItChanges(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		time.Sleep(30 * time.Second)
		before := f.b.workerCalls(t)
		f.a.await(alice, f.a.submit(alice, "--site a -- sim fit 5s"), "COMPLETED")
		time.Sleep(20 * time.Second)
		after := f.b.workerCalls(t)
		for _, name := range []string{"steps", "copies", "usage", "moves", "silence", "takeover", "retention"} {
			assert.Greater(t, after[name], before[name], name)
		}

		time.Sleep(2 * time.Minute)
		after["retention"] += 2     // for what expires
		after["silence"] += 2       // for availability
		after["results-count"] += 2 // the disks change without the record
		after["free-space"] += 2
		after["sweeper"] += 8 + 6 // all its chores, and then those of every minute
		assert.Equal(t, after, f.b.workerCalls(t))
	})
}

// The outage ends at two points between the tries of a job that has waited for minutes.
func TestPromise10AJobStartsSoonAfterTheSiteOfItsInputsIsBack(t *testing.T) {
	for _, outage := range []time.Duration{240 * time.Second, 270 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				fit := f.a.submit(alice, "--site b -- sim fit 1s")
				f.a.await(alice, fit, "COMPLETED")
				gate := f.a.submit(alice, "--site a -- sim gate 40s")
				for _, flags := range []string{"", "--array 1"} {
					f.a.submit(alice, "%s --after %s --data session:%s -- sim plot 1s", flags, gate, fit)
				}
				f.isolate(f.b)
				time.Sleep(outage)
				f.mendLinks()
				f.settle()
				require.True(t, within(20*time.Second, func() bool { return len(f.starts("plot")) == 2 }))
			})
		})
	}
}
