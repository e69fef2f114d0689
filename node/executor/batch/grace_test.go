package batch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// saving is a system whose programs go on when they are asked to end.
type saving struct {
	*fakeSystem
	graces chan time.Duration
}

func (s saving) Cancel(ctx context.Context, _ string, grace time.Duration) error {
	select {
	case s.graces <- grace:
	case <-ctx.Done():
	}
	return nil
}

func TestPromise24ARestartLeavesAStoppedJobItsGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, root := saving{newFake(), make(chan time.Duration)}, inMemory(t)
		node := executortest.NewNode()
		live := func() (end func()) {
			b := open(t, system, root, Timing{})
			e, err := executor.New(executor.Options{
				Client: clientOf(node), Registration: despatch.Registration{Name: "one", Kinds: []string{"k"}},
				Backend: b, Logger: b.Logger,
			})
			require.NoError(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan error)
			go func() { ended <- e.Run(ctx) }()
			return func() {
				cancel()
				assert.NoError(t, <-ended)
				b.Close()
			}
		}
		end := live()
		node.Enqueue(executortest.Despatch("a", fakeProgram(500, 0)))
		time.Sleep(time.Minute)
		node.Stop("a", despatch.StopPreempted)
		assert.Equal(t, executor.DefaultGrace, <-system.graces)
		end()

		defer live()()
		assert.Equal(t, executor.DefaultGrace, <-system.graces)
	})
}
