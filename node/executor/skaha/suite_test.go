package skaha

import (
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
)

// quick is for a platform that answers at once.
var quick = batch.Timing{Look: time.Second, Poll: 20 * time.Millisecond, Soon: 5 * time.Millisecond, Idle: 50 * time.Millisecond, Doubt: 100 * time.Millisecond, Print: 20 * time.Millisecond}

// backend makes one that the test closes, on a platform.
func backend(t testing.TB, s *System) *batch.Backend {
	t.Helper()
	stager := transfer.New(transfer.Options{AllowPrivate: true, Tries: 1})
	b, err := batch.New(batch.Options{System: s, Root: s.Directory, Home: true, Open: true, Stager: stager, Logger: slog.New(slog.DiscardHandler), Timing: quick})
	require.NoError(t, err)
	t.Cleanup(stager.Close)
	return b
}

func TestSuite(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	systems, lives := map[string]*System{}, map[string]*batch.Backend{}
	executortest.Suite{
		Backend: func(t testing.TB, dir string) executor.Backend {
			mu.Lock()
			defer mu.Unlock()
			if old := lives[dir]; old != nil {
				old.Close() // the last life
				again, err := New(systems[dir].Options)
				require.NoError(t, err)
				systems[dir] = again
			} else {
				_, systems[dir] = platform(t, skahatest.Options{Directory: t.TempDir(), Switches: skahatest.Switches{Queue: 10 * time.Millisecond}})
				t.Cleanup(func() {
					mu.Lock()
					defer mu.Unlock()
					lives[dir].Close()
				})
			}
			lives[dir] = backend(t, systems[dir])
			return lives[dir]
		},
		Program: executortest.Program, Does: executortest.Does,
		Apart: true, NoCheckpoints: true, Outlives: true, Many: 8, BackendOnly: true, AtOnce: true,
	}.Run(t)
}

func TestPromise24AStopIsAStop(t *testing.T) {
	t.Parallel()
	executortest.Stops(t, func(t *testing.T, script string, grace time.Duration) executortest.Script {
		return executortest.OnBackend(func(t *testing.T) executor.Backend {
			switches := skahatest.Switches{Grace: grace}
			_, s := platform(t, skahatest.Options{Directory: t.TempDir(), Switches: switches}, func(o *Options) {
				if grace < given { // a killed program leaves no word, so the system waits for a real platform's grace
					began := time.Now()
					o.Now = func() time.Time { return began.Add(20 * time.Since(began)) }
				}
			})
			b := backend(t, s)
			t.Cleanup(b.Close)
			return b
		}, executortest.Command)(t, script, grace)
	})
}
