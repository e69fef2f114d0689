//go:build linux

package slurm

import (
	"encoding/json/jsontext"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/container/rootless"
	"starling/node/executor/executortest"
	"starling/node/executor/process"
	"starling/node/executor/slurm/slurmtest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "shim" {
		os.Exit(process.Main(os.Args[2:]))
	}
	if len(os.Args) > 1 && os.Args[1] == helperCommand {
		os.Exit(serveAsUser(os.Args[2]))
	}
	goleak.VerifyTestMain(m)
}

// open makes a system whose jobs have this test's own binary for their shim.
func open(t testing.TB, c *slurmtest.Cluster, root string, change func(*Options)) *System {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	o := Options{Program: self, Root: root, Storage: 100, Config: c.Config, CallsPerMinute: 60_000, Logger: slog.New(slog.DiscardHandler)}
	if change != nil {
		change(&o)
	}
	s, err := New(o)
	require.NoError(t, err)
	return s
}

// quick is for a cluster that has nothing else to do.
var quick = batch.Timing{Look: time.Second, Poll: 200 * time.Millisecond, Soon: 50 * time.Millisecond, Print: 50 * time.Millisecond, Doubt: time.Second}

func backend(t testing.TB, s *System) *batch.Backend {
	t.Helper()
	stager := transfer.New(transfer.Options{AllowPrivate: true, Tries: 1, Directories: executortest.Directories()})
	t.Cleanup(stager.Close)
	b, err := batch.New(batch.Options{System: s, Root: s.Root, Home: true, Stager: stager, Timing: quick, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	return b
}

// What holds for programs on the node's own machine holds in a cluster: they are the same
// claims.
func TestSuite(t *testing.T) {
	testSuite(t, slurmtest.Start(t), true, func(*Options) {})
}

func testSuite(t *testing.T, c *slurmtest.Cluster, inPlace bool, change func(*Options)) {
	var mu sync.Mutex
	lives := map[string]*batch.Backend{}
	t.Run("all", func(t *testing.T) {
		executortest.Suite{
			Backend: func(t testing.TB, dir string) executor.Backend {
				mu.Lock()
				old := lives[dir]
				mu.Unlock()
				if old != nil {
					old.Close()
				} else {
					t.Cleanup(func() {
						mu.Lock()
						last := lives[dir]
						mu.Unlock()
						last.Close()
					})
				}
				b := backend(t, open(t, c, dir+"/work", change))
				mu.Lock()
				defer mu.Unlock()
				lives[dir] = b
				return mapped(t, b)
			},
			Program:     executortest.Program,
			Does:        executortest.Does,
			Holds:       []string{"spare:memory:64"},
			Apart:       !inPlace,
			InPlace:     inPlace,
			Outlives:    true,
			Many:        16,
			BackendOnly: true,
			AtOnce:      true,
		}.Run(t)
	})
	t.Run("Promise24AStopIsAStop", func(t *testing.T) { testStopsWith(t, c, change, executortest.Command) })
}

func testStops(t *testing.T, c *slurmtest.Cluster, runtime rootless.Runtime, command func(...string) jsontext.Value) {
	testStopsWith(t, c, func(o *Options) { o.Process.Containers = runtime }, command)
}

func testStopsWith(t *testing.T, c *slurmtest.Cluster, change func(*Options), command func(...string) jsontext.Value) {
	executortest.Stops(t, executortest.OnBackend(func(t *testing.T) executor.Backend {
		b := backend(t, open(t, c, shared(t), change))
		t.Cleanup(b.Close)
		return mapped(t, b)
	}, command))
}
