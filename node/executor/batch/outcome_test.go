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

// silentSystem lists and cancels nothing for a while.
type silentSystem struct {
	*fakeSystem
	from, until time.Time
}

func (s silentSystem) List(ctx context.Context) (map[string]Status, error) {
	if time.Now().After(s.from) && time.Now().Before(s.until) {
		return nil, context.DeadlineExceeded
	}
	return s.fakeSystem.List(ctx)
}

func (silentSystem) Cancel(context.Context, string, time.Duration) error {
	return context.DeadlineExceeded
}

func TestAnOutageOfTheSystemFailsOnlyJobsThatPassedTheirLimit(t *testing.T) {
	for limit, want := range map[float64]bool{60: true, 20: false} {
		synctest.Test(t, func(t *testing.T) {
			b := open(t, silentSystem{newFake(), time.Now().Add(15 * time.Second), time.Now().Add(5 * time.Minute)}, inMemory(t), Timing{})
			defer b.Close()
			d := executortest.Despatch("a", fakeProgram(30, 0))
			d.WalltimeSeconds = limit
			done, err := b.Run(t.Context(), d, func(despatch.Update) {})
			require.NoError(t, err)
			assert.Equal(t, want, done.Failure == nil, "with a limit of %v s: %v", limit, done.Failure)
		})
	}
}
