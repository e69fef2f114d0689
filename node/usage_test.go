package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/problem"
)

func someUsage() *despatch.Usage {
	return &despatch.Usage{Seconds: 20, CPUSeconds: new(25.0), PeakMemoryBytes: 300, Samples: []despatch.Sample{
		{Seconds: 10, CPUSeconds: 5, MemoryBytes: 300}, {Seconds: 20, CPUSeconds: 25, MemoryBytes: 200},
	}}
}

func (w *world) reportUsage(d *despatch.Despatch, usage *despatch.Usage) error {
	_, err := w.Dispatch.Report(w.t.Context(), builtIn, ref(w.t, d), despatch.Updates{Fence: d.Fence, Usage: usage, Updates: []despatch.Update{{Type: despatch.Heartbeat}}}, 0)
	return err
}

func (w *world) usageOf(s *ivoa.Session) *ivoa.SessionUsage {
	usage, err := w.Sessions.Usage(w.t.Context(), alice, id(w.t, s))
	require.NoError(w.t, err)
	return usage
}

func TestUsageIsShownWhileAJobRunsAndOutlivesIt(t *testing.T) {
	for _, end := range []string{"completed", "lost"} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t)
			s := w.accepted(alice, request(2))
			assert.Equal(t, "The job has not run.", w.usageOf(s).Reason)
			d := w.takeWork()
			require.NoError(t, w.reportUsage(d, someUsage()))
			running := w.usageOf(s)
			assert.Equal(t, []ivoa.UsageSample{{Seconds: 10, Cores: 0.5, MemoryBytes: 300}, {Seconds: 20, Cores: 2, MemoryBytes: 200}}, running.Samples)
			assert.EqualValues(t, 2, running.Booked.Cores)
			shown, err := w.Sessions.Session(t.Context(), alice, id(t, s))
			require.NoError(t, err)
			assert.Equal(t, &ivoa.Usage{Seconds: 20, CPUSeconds: new(25.0), PeakMemoryBytes: new(int64(300))}, shown.Usage)

			if end == "lost" {
				time.Sleep(w.options.Sessions.Lease + time.Second)
			} else {
				_, err = w.complete(d, completion(d, despatch.Completed))
				require.NoError(t, err)
			}
			w.crash()
			assert.Equal(t, shown.Usage, w.usageOf(s).Usage, end)
			assert.Equal(t, running.Samples, w.usageOf(s).Samples, end)
		})
	}
}

func TestReportedUsageThatMakesNoSenseIsRefused(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		d := w.takeWork()
		assert.True(t, problem.Is(w.reportUsage(d, &despatch.Usage{Seconds: -1}), problem.CodeInvalid))
		done := completion(d, despatch.Completed)
		done.Usage = &despatch.Usage{PeakMemoryBytes: -1}
		_, err := w.complete(d, done)
		assert.True(t, problem.Is(err, problem.CodeInvalid))
		assert.Nil(t, w.usageOf(s).Usage)
	})
}

func TestPromise13TheCPUTimeOfAnOlderExecutorIsShown(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(2))
		d := w.takeWork()
		done := completion(d, despatch.Completed)
		done.Resources = []despatch.Resource{{Name: "core-seconds", Amount: "60", Unit: "s"}, {Name: "cpu-seconds", Amount: "45", Unit: "s"}}
		_, err := w.complete(d, done)
		require.NoError(t, err)
		assert.Equal(t, &ivoa.Usage{Seconds: 30, CPUSeconds: new(45.0)}, w.usageOf(s).Usage, "and no memory, which it hasn't reported")
	})
}
