package node

import (
	"encoding/json/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/site"
	"starling/scheduling"
)

func withManyCores(n int64) func(*site.Options) {
	return func(o *site.Options) { o.Capacity = scheduling.Resources{Cores: n, Memory: n, Storage: 10 * n} }
}

// takeAllWork starts jobs until none is due.
func (w *world) takeAllWork() (started []*despatch.Despatch) {
	for {
		d, _, err := w.Dispatch.Despatch(w.t.Context(), builtIn, w.executor, 2*time.Second)
		require.NoError(w.t, err)
		if d == nil {
			return started
		}
		started = append(started, d)
	}
}

func TestAWideArrayKeepsItsLimitAndASmallRow(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withManyCores(400))
		s := w.submitted(alice, request(1, array("1-1000000%300")))
		started := w.takeAllWork()
		require.Equal(t, 300, len(started))
		w.crash()
		assert.Equal(t, "1-300", w.session(s).Array.Active)
		_, err := w.complete(started[0], completion(started[0], despatch.Completed))
		require.NoError(t, err)
		assert.Equal(t, 1, len(w.takeAllWork()))

		stored, err := w.site.SessionOf(id(t, s))
		require.NoError(t, err)
		row, err := json.Marshal(stored)
		require.NoError(t, err)
		assert.Less(t, len(row), 3000, "it is written with every run")

		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		synctest.Wait()
		for _, d := range started[1:] {
			answer, err := w.report(d, despatch.ActionStarted, "run")
			require.NoError(t, err)
			require.NotNil(t, answer.Stop)
		}
	})
}

func TestPromise15ArraysShareASiteEvenIfAllRunsEndAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withManyCores(48))
		first := w.submitted(alice, request(1, array("1-1000000")))
		started := w.takeAllWork()
		second := w.submitted(bob, request(1, array("1-1000000")))
		for range 8 {
			require.Equal(t, 48, len(started))
			time.Sleep(20 * time.Second)
			for _, d := range started {
				_, err := w.complete(d, completion(d, despatch.Completed))
				require.NoError(t, err)
			}
			synctest.Wait()
			started = w.takeAllWork()
		}
		his, err := w.Sessions.Session(t.Context(), bob, id(t, second))
		require.NoError(t, err)
		assert.InDelta(t, w.session(first).Array.Completed, his.Array.Completed, 96)
	})
}
