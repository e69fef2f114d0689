package docker

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// lineTo is a way to the engine that goes by a test's own handler first, which reports
// whether a request goes on.
func lineTo(t *testing.T, first func(http.ResponseWriter, *http.Request) bool) (*httptest.Server, func(*Options)) {
	l := engineOf(t)
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return l.Dialer()(ctx) }}
	proxy := &httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: "docker"}) },
		Transport:     transport,
		FlushInterval: -1,
		ErrorLog:      log.New(io.Discard, "", 0),
	}
	line := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if first(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(func() {
		line.Close()
		transport.CloseIdleConnections()
	})
	return line, func(o *Options) { o.Host = "tcp://" + strings.TrimPrefix(line.URL, "http://") }
}

// Promise 7: cancel stops the program, also where the engine is away for longer than
// anything is waited for.
func TestPromise7CancelledContainerIsNotGivenUpWhileTheEngineIsAway(t *testing.T) {
	t.Parallel()
	var away atomic.Bool
	var unanswered atomic.Int32
	line, by := lineTo(t, func(http.ResponseWriter, *http.Request) bool {
		if away.Load() {
			unanswered.Add(1)
			panic(http.ErrAbortHandler)
		}
		return true
	})
	b := newBackend(t, t.TempDir(), by)
	b.stuck = 0
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	away.Store(true)
	line.CloseClientConnections()
	r.cancel(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}})
	require.Eventually(t, func() bool { return unanswered.Load() > 20 }, patience, poll)
	away.Store(false)
	r.wait.Wait()
	require.NoError(t, r.err)
	assert.Equal(t, despatch.Abandoned, r.done.Outcome)
	assert.Empty(t, containersOf(t, b))
}

func TestContainersWaitTheirTurnAtASlowEngineAndCanBeCancelledMeanwhile(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	slow := make(chan struct{})
	_, by := lineTo(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/containers/create") {
			asked.Add(1)
			<-slow
		}
		return true
	})
	b := newBackend(t, t.TempDir(), by)
	answer := sync.OnceFunc(func() { close(slow) })
	defer answer()
	begin := func(n int) *task {
		return background(t, b, executortest.Despatch(fmt.Sprint("run", n), executable(theImage(), nil)))
	}
	var first []*task
	for n := range maxLaunches {
		first = append(first, begin(n))
	}
	require.Eventually(t, func() bool { return asked.Load() == maxLaunches }, patience, poll)
	cancelled := begin(maxLaunches)
	cancelled.hears(t, func(u despatch.Update) bool { return strings.Contains(u.Message, "other containers") })
	cancelled.stop(t)
	assert.EqualValues(t, maxLaunches, asked.Load())
	last := begin(maxLaunches + 1)
	answer()
	for _, r := range append(first, last) {
		r.wait.Wait()
		assert.Equal(t, despatch.Completed, r.done.Outcome, "%+v", r.done.Failure)
	}
}

// The node counts a job's time from the report of its start.
func TestASlowEngineCostsNoWalltime(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]string{"to find the image": theImage(), "to start": "/start"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			slow := make(chan struct{})
			_, by := lineTo(t, func(_ http.ResponseWriter, r *http.Request) bool {
				if strings.Contains(r.URL.Path, call) {
					<-slow
				}
				return true
			})
			b := newBackend(t, t.TempDir(), by)
			answer := sync.OnceFunc(func() { close(slow) })
			defer answer()
			r := background(t, b, does())
			first := r.hears(t, func(u despatch.Update) bool { return u.Action == theRun })
			require.Equal(t, despatch.LogLine, first.Type)
			answer()
			r.hears(t, func(u despatch.Update) bool { return u.Type == despatch.ActionStarted && u.Action == theRun })
			r.wait.Wait()
			assert.Equal(t, despatch.Completed, r.done.Outcome, "%+v", r.done.Failure)
		})
	}
}

func TestAProgramThatEndedInTimeCompletesThoughTheEngineSaysSoLate(t *testing.T) {
	t.Parallel()
	by, _ := lateToSayItEnded(t)
	b := newBackend(t, t.TempDir(), by)
	r := background(t, b, does())
	awaitExit(t, b)
	r.end(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopWalltime}})
	assert.Equal(t, despatch.Completed, r.done.Outcome, "%+v", r.done.Failure)
}

// An earlier life of the executor may have stopped it, and a program that is stopped may exit as if it were done.
func TestAProgramThatEndedWhileNobodyWatchedIsNotTakenToHaveEndedInTime(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root)
	r := background(t, b, with(does("print:begun", "await:/control/go"), despatch.Volume{Path: "/control", Mode: despatch.ReadWrite}))
	r.hears(t, func(u despatch.Update) bool { return u.Type == despatch.ActionStarted && u.Action == theRun })
	r.end(executor.ErrDetached)
	let(t, b)
	awaitExit(t, b)
	b.Close()

	by, waits := lateToSayItEnded(t)
	next := newBackend(t, root, by)
	again := background(t, next, adopted(t, next))
	require.Eventually(t, waits.Load, patience, poll)
	again.end(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopWalltime}})
	require.NotNil(t, again.done.Failure)
	assert.Equal(t, executor.CodeWalltime, again.done.Failure.Code)
}

// lateToSayItEnded is an engine that tells of a container's end only once it is asked to stop it.
func lateToSayItEnded(t *testing.T) (by func(*Options), waits *atomic.Bool) {
	waits = new(atomic.Bool)
	stopped := make(chan struct{})
	stop := sync.OnceFunc(func() { close(stopped) })
	_, by = lineTo(t, func(_ http.ResponseWriter, r *http.Request) bool {
		switch {
		case strings.HasSuffix(r.URL.Path, "/wait"):
			waits.Store(true)
			<-stopped
		case strings.HasSuffix(r.URL.Path, "/kill"):
			stop()
		}
		return true
	})
	t.Cleanup(stop)
	return by, waits
}

func awaitExit(t *testing.T, b *Backend) {
	t.Helper()
	require.Eventually(t, func() bool {
		exited, err := theLab.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: b.own().Add("status", "exited")})
		return err == nil && len(exited.Items) == 1
	}, patience, poll)
}

func TestWhatIsPrintedIsFollowedAgainWhenThatBrokeOff(t *testing.T) {
	t.Parallel()
	var broke atomic.Bool
	_, by := lineTo(t, func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/logs") || !broke.CompareAndSwap(false, true) {
			return true
		}
		w.WriteHeader(http.StatusInternalServerError)
		return false
	})
	b := newBackend(t, t.TempDir(), by)
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	assert.True(t, broke.Load())
	r.stop(t)
}
