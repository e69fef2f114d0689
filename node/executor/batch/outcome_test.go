package batch

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/executortest"
)

// epochSystem says that its jobs have started in 1970, as Kubernetes does of a start that it doesn't know.
type epochSystem struct{ *fakeSystem }

func (e epochSystem) End(ctx context.Context, job *Job) (End, error) {
	end, err := e.fakeSystem.End(ctx, job)
	end.Start = time.Unix(0, 0)
	return end, err
}

func TestPromise4AJobHasNotRunLongerThanItsSystemHasHadIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, epochSystem{newFake()}, inMemory(t), Timing{})
		defer b.Close()
		done, err := b.Run(t.Context(), executortest.Despatch("a", fakeProgram(30, 0)), func(despatch.Update) {})
		require.NoError(t, err)
		used := map[string]float64{}
		for _, r := range done.Resources {
			used[r.Name], _ = strconv.ParseFloat(string(r.Amount), 64)
		}
		assert.InDelta(t, 2*30, used["core-seconds"], 1, "the job has two cores")
	})
}
