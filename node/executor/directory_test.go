package executor_test

import (
	"context"
	"io/fs"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

type monitoredBackend struct {
	backend
	monitor *shared.Monitor
}

func (b monitoredBackend) Monitor() *shared.Monitor { return b.monitor }

func TestPromise28ALostMountCountsWhoeverHasNoticedIt(t *testing.T) {
	for name, notice := range map[string]func(context.Context, *shared.Monitor){
		"an attempt":  func(work context.Context, _ *shared.Monitor) { _ = executor.CheckDirectory(work) },
		"the backend": func(_ context.Context, m *shared.Monitor) { _ = m.Check() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var lost atomic.Bool
				monitor := shared.NewMonitor("", "marker", func(string) (string, error) {
					if lost.Load() {
						return "", fs.ErrNotExist
					}
					return "marker", nil
				})
				node := executortest.NewNode()
				work(t, node, monitoredBackend{func(work context.Context, _ executor.Reporter) (despatch.Completion, error) {
					began := time.Now()
					time.Sleep(time.Second)
					lost.Store(true)
					notice(work, monitor)
					lost.Store(false)

					hadOutage, err := executor.OutageSince(work, began)
					assert.NoError(t, err)
					assert.True(t, hadOutage, "work from before the outage is to be repeated")
					return executor.Failure(executor.CodeInternal, "no such file", false), nil
				}, monitor}, "", executor.Timing{})
				node.Enqueue(executortest.Despatch("a", nil))
				assert.True(t, completed(t, node).Completion.Failure.Retry)
			})
		})
	}
}
