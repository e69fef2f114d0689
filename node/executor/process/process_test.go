//go:build linux

package process

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "shim" {
		os.Exit(Main(os.Args[2:]))
	}
	if len(os.Args) > 1 && os.Args[1] == "life" {
		os.Exit(live(os.Args[2]))
	}
	goleak.VerifyTestMain(m)
}

// patience is how long a test waits for what must come, poll how often it looks.
const (
	patience = 2 * time.Minute
	poll     = time.Millisecond
)

// newBackend is a backend that is closed with its test.
func newBackend(t testing.TB, root string, change ...func(*Options)) *Backend {
	t.Helper()
	o := Options{
		Root:   root,
		Shim:   shimCommand(t),
		Stager: transfer.New(transfer.Options{AllowPrivate: true, Tries: 1, Directories: executortest.Directories()}),
		Logger: slog.New(slog.DiscardHandler),
	}
	for _, c := range change {
		c(&o)
	}
	b, err := New(o)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	t.Cleanup(o.Stager.Close)
	return b
}

// shimCommand is this test's own binary. Where it is built with the race
// detector, that would keep it from ending for a second.
func shimCommand(t testing.TB) []string {
	self, err := os.Executable()
	require.NoError(t, err)
	return []string{"/usr/bin/env", "GORACE=atexit_sleep_ms=0", self, "shim"}
}

func sandboxOff(o *Options) { o.Sandbox = SandboxOff }

// sandboxed skips the test where bubblewrap isn't to be had.
func sandboxed(t testing.TB) func(*Options) {
	if _, err := exec.LookPath("bwrap"); err != nil {
		t.Skip("bubblewrap is not installed")
	}
	return func(o *Options) { o.Sandbox = SandboxRequired }
}

func TestSuiteWithoutSandbox(t *testing.T) {
	s := suite(sandboxOff)
	s.BackendOnly = true
	s.Run(t)
}

func TestSuiteInSandbox(t *testing.T) { suite(sandboxed(t)).Run(t) }

func suite(change func(*Options)) executortest.Suite {
	return executortest.Suite{
		Backend:  executortest.Lives(func(t testing.TB, dir string) *Backend { return newBackend(t, dir+"/work", change) }),
		Program:  executortest.Program,
		Does:     executortest.Does,
		Holds:    []string{"spare:memory:64"},
		InPlace:  true,
		Outlives: true,
		Many:     16,
		AtOnce:   true,
	}
}

// BenchmarkTrue is despatch to completion of /bin/true, against the test double
// of a node over an in-process transport.
func BenchmarkTrue(b *testing.B) {
	plain := func(ref string) *despatch.Despatch { return executortest.Despatch(ref, executortest.Command("true")) }
	b.Run("bare", func(b *testing.B) { benchmark(b, sandboxOff, plain) })
	b.Run("sandbox", func(b *testing.B) { benchmark(b, sandboxed(b), plain) })
	b.Run("task", func(b *testing.B) {
		benchmark(b, sandboxOff, func(ref string) *despatch.Despatch { return executortest.Task(ref, executortest.Command("true")) })
	})
}

// cpu is the processor time that this process has taken, without its programs.
func cpu() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used)
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func benchmark(b *testing.B, change func(*Options), work func(ref string) *despatch.Despatch) {
	node := executortest.NewNode()
	e, err := executor.New(executor.Options{
		Client:  &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}},
		Backend: newBackend(b, b.TempDir(), change),
		Logger:  slog.New(slog.DiscardHandler),
	})
	require.NoError(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	ended := make(chan error)
	go func() { ended <- e.Run(ctx) }()
	b.ResetTimer()
	began := cpu()
	const atOnce = 8 // as many as are booked at a time
	for n := range b.N + atOnce {
		if n >= atOnce {
			node.Await(ctx, fmt.Sprint(n-atOnce), func(a *executortest.Attempt) bool { return a.Completion != nil })
		}
		if n < b.N {
			node.Enqueue(work(fmt.Sprint(n)))
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "sessions/s")
	b.ReportMetric(float64((cpu()-began).Microseconds())/float64(b.N), "µs-cpu/session")
	cancel()
	<-ended
}
