package batch

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// limitedSystem takes no job while it has one that hasn't ended.
type limitedSystem struct {
	*fakeSystem
	submits atomic.Int64
}

func (l *limitedSystem) QueueOf(*Job) string { return "" }

func (l *limitedSystem) Submit(ctx context.Context, job *Job) error {
	l.submits.Add(1)
	all, _ := l.List(ctx)
	for _, status := range all {
		if status.Phase != Ended {
			return fmt.Errorf("%w: it is full", ErrBusy)
		}
	}
	return l.fakeSystem.Submit(ctx, job)
}

func TestJobsShareThePausesOfASystemThatIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := &limitedSystem{fakeSystem: newFake()}
		b := open(t, system, inMemory(t), Timing{})
		defer b.Close()
		const many, seconds = 20, 600
		var all sync.WaitGroup
		var heard [many]reports
		var done [many]despatch.Completion
		last, cancel := context.WithCancelCause(t.Context())
		began := time.Now()
		for n := range many {
			ctx, d := t.Context(), executortest.Despatch(fmt.Sprint("r", n), fakeProgram(seconds, 0))
			if d.WalltimeSeconds = 3600; n == many-1 {
				ctx = last
			}
			all.Go(func() { done[n], _ = b.Run(ctx, d, heard[n].take) })
			time.Sleep(time.Second)
		}
		time.Sleep(5 * time.Minute)
		assert.Less(t, system.submits.Load(), int64(15), "only the first in line asks")
		waits := heard[many-1].of(despatch.Progressed)
		assert.Contains(t, waits[len(waits)-1].Message, "it is full")
		cancel(&executor.StopError{Stop: despatch.Stop{Reason: "cancelled"}})
		all.Wait()
		for n := range many - 1 {
			assert.Equal(t, despatch.Completed, done[n].Outcome)
		}
		assert.Len(t, system.runs, many-1, "the cancelled one was never submitted")
		assert.Less(t, time.Since(began), (many-1)*(seconds+10)*time.Second, "the end of a job ends the pause")
	})
}
