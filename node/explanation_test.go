package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/explain"
)

// explained is why a session waited, by chapters: "PHASE seconds: reason; reason".
func (w *world) explained(s *ivoa.Session) (e *explain.Explanation, chapters []string) {
	w.t.Helper()
	e, err := w.Explain.Explanation(context.Background(), alice, id(w.t, s))
	require.NoError(w.t, err)
	for _, c := range e.Chapters {
		var reasons []string
		for _, m := range c.Reasons {
			reasons = append(reasons, m.Text)
		}
		chapters = append(chapters, c.Phase+" "+(time.Duration(c.Seconds*float64(time.Second))).Round(time.Second).String()+": "+strings.Join(reasons, "; "))
	}
	return e, chapters
}

func TestAnExplanationTellsOfALostLease(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		old := w.takeWork()
		_, err := w.report(old, despatch.ActionStarted, "run")
		require.NoError(t, err)
		time.Sleep(w.options.Sessions.Lease + 10*time.Second)
		fresh := w.takeWork()
		_, err = w.complete(fresh, completion(fresh, despatch.Completed))
		require.NoError(t, err)
		_, chapters := w.explained(s)
		require.Len(t, chapters, 5)
		assert.Equal(t, "RUNNING 1m0s: ", chapters[2], "its lease")
		assert.Equal(t, "WAITING 10s: it was due at 2000-01-01T00:01:00.000Z, and for 10s no executor that can run it asked for work; "+
			"attempt 1 is lost: the executor sent no report before its lease expired; next try at 2000-01-01T00:01:00.000Z", chapters[3])
		assert.Contains(t, chapters[4], "COMPLETED 0s: attempt 2 is charged ")
	})
}

func TestAnExplanationTellsWhenTheExecutorWorks(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		opens := w.site.Now().Time().Add(time.Hour)
		e := w.lend(func(r *despatch.Registration) {
			r.Windows = []despatch.Window{{Start: opens, End: opens.Add(2 * time.Hour)}}
		})
		s := w.accepted(alice, request(2))
		_, chapters := w.explained(s)
		assert.Equal(t, "WAITING 0s: its start was booked for 2000-01-01T01:03:00.000Z: its executor is closed until then; "+
			"it is expected to start at 2000-01-01T01:03:00.000Z, in 1h", chapters[1])
		time.Sleep(time.Hour + time.Second) // at the very instant it may still be closed
		d, _ := w.poll(e)
		require.NotNil(t, d)
		told, chapters := w.explained(s)
		assert.Equal(t, "DESPATCHED 0s: attempt 1 started at test (executor: lt-1)", chapters[2])
		assert.Equal(t, "it waited 1h0m1s: its start was booked for 2000-01-01T01:03:00.000Z: its executor is closed until then", told.Summary)
	})
}

func TestAnExplanationTellsHowLongDataTook(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withSite(japan))
		asked := request(1, lake(10e9, at("JPSRC_STORM", "")))
		asked.Data[0].Base().NeedMeta().Name = "L1.ms"
		s := w.accepted(alice, asked)
		d := w.takeWork()
		_, err := w.report(d, despatch.ActionStarted, "stage-1")
		require.NoError(t, err)
		time.Sleep(20 * time.Second)
		_, err = w.report(d, despatch.ActionCompleted, "stage-1")
		require.NoError(t, err)
		_, err = w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		_, chapters := w.explained(s)
		assert.Equal(t, "PREPARING 20s: copied L1.ms from JPSRC_STORM in 20s: 9.3 GiB, 477 MiB/s", chapters[2])
	})
}

func TestAnExplanationTellsOfEachExecutionOfASeries(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.site.Now().Time().Truncate(time.Hour).Add(time.Hour)
		s := w.accepted(alice, request(2, timed(monitor("PT1H", "PT10M", 2)), func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(first) + "/P1D"
		}))
		for range 2 {
			d := w.await()
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		_, chapters := w.explained(s)
		assert.Contains(t, chapters, "WAITING 1h0m0s: execution 1 of 2 completed; next at 2000-01-01T02:00:00.000Z")
		assert.Contains(t, chapters[len(chapters)-1], "execution 2 of 2 completed; it was the last; attempt 1 is charged ")
	})
}
