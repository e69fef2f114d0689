package executor_test

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/despatch"
	"starling/federation/tracing"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// backend is a Backend made of a function.
type backend func(ctx context.Context, r executor.Reporter) (despatch.Completion, error)

func (backend) Adopt(context.Context) ([]*despatch.Despatch, error) { return nil, nil }
func (backend) Settle(*despatch.Despatch)                           {}
func (b backend) Run(ctx context.Context, _ *despatch.Despatch, r executor.Reporter) (despatch.Completion, error) {
	return b(ctx, r)
}

// work runs an executor until the test ends.
func work(t *testing.T, node http.Handler, b executor.Backend, spool string, timing executor.Timing) {
	t.Helper()
	e, err := executor.New(executor.Options{
		Client:  &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}},
		Backend: b, Spool: spool, Logger: slog.New(slog.DiscardHandler), Timing: timing,
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- e.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-ended)
	})
}

// completed waits for the attempt "a" to be completed.
func completed(t *testing.T, node *executortest.Node) executortest.Attempt {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	require.True(t, node.Await(ctx, "a", func(a *executortest.Attempt) bool { return a.Completion != nil }))
	return node.Attempt("a")
}

// never is longer than any test: what comes after it doesn't happen.
const never = time.Hour

func TestShortAttemptIsOneRequest(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Started("run")
		r.Completed("run")
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), "", executor.Timing{Short: never})
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Zero(t, node.Requests("updates"), "the completion implies the steps")
	assert.Equal(t, "completion", a.Completion.Key)
	assert.Equal(t, uint64(1), a.Completion.Fence)
}

// An idle executor costs its node one request in half a minute, also after a burst
// in which it had several open.
func TestAnIdleExecutorAsksOnceInHalfAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		work(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
			return despatch.Completion{Outcome: despatch.Completed}, nil
		}), "", executor.Timing{})
		for range 20 {
			node.Enqueue(executortest.Despatch("a", nil))
		}
		completed(t, node)
		time.Sleep(time.Minute)
		before := node.Requests("despatch")
		assert.Greater(t, before, 20)
		time.Sleep(time.Hour)
		assert.InDelta(t, 120, node.Requests("despatch")-before, 1)
		assert.Len(t, node.Registrations(), 1, "a poll is as good")
	})
}

func TestShortAttemptsEventsGoOutTogetherBeforeTheCompletion(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Started("run")
		for n := range 100 {
			r.Log("run", fmt.Sprint(n))
		}
		r.Failed("run", "no")
		return executor.Failure(1, "no", false), nil
	}), "", executor.Timing{Short: never})
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, 1, node.Requests("updates"))
	assert.Len(t, a.Updates, 102)
	assert.Equal(t, "action-started:run", a.Updates[0].Key)
}

func TestBackendThatFailsMayBeTriedAgain(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{}, errors.New("out of luck")
	}), "", executor.Timing{})
	node.Enqueue(executortest.Despatch("a", nil))
	done := completed(t, node).Completion
	assert.Equal(t, despatch.Failed, done.Outcome)
	assert.Equal(t, &despatch.Failure{Code: executor.CodeInternal, Message: "out of luck", Doubtful: true, Retry: true}, done.Failure)
}

func TestFilesThatACompletionCannotHoldGoAheadOfIt(t *testing.T) {
	node := executortest.NewNode()
	const many = 10_000
	work(t, limited{node}, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		done := despatch.Completion{Outcome: despatch.Completed}
		for n := range many {
			done.Files = append(done.Files, despatch.File{Name: fmt.Sprintf("%0100d", n), Location: "file:///" + strings.Repeat("x", 100)})
		}
		return done, nil
	}), "", executor.Timing{})
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, many, len(a.Updates)+len(a.Completion.Files))
	assert.NotEmpty(t, a.Completion.Files)
}

// limited takes no body above 1 MiB, as a broker does.
type limited struct{ http.Handler }

func (l limited) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength > 1<<20 {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}
	l.Handler.ServeHTTP(w, r)
}

func TestUpdateThatTheNodeDoesNotTakeDoesNotStopTheWork(t *testing.T) {
	node := executortest.NewNode()
	picky := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/updates") {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		node.ServeHTTP(w, r)
	})
	work(t, picky, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Log("run", "hm")
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), "", executor.Timing{})
	node.Enqueue(executortest.Despatch("a", nil))
	assert.Equal(t, despatch.Completed, completed(t, node).Completion.Outcome)
}

// Promise 3: files may have any name and programs print anything; what was done is on the
// record all the same, and the user hears what isn't.
func TestPromise3NamesAndTextsThatNoNodeTakesLoseNothingElse(t *testing.T) {
	node := executortest.NewNode()
	work(t, strict{node}, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Started("run")
		r.Log("run", "not listed: openat output/\xe9: invalid argument")
		r.Failed("run", strings.Repeat("é", 5000))
		done := executor.Failure(1, strings.Repeat("\xff", 5000), false)
		long := strings.Repeat("a", 200) // longer than keys are
		for _, name := range []string{"a", "tab\t", strings.Repeat("x/", 1025), long, "b"} {
			done.Files = append(done.Files, despatch.File{Name: name})
		}
		return done, nil
	}), "", executor.Timing{Short: never})
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Failed, a.Completion.Outcome)
	assert.LessOrEqual(t, len(a.Completion.Failure.Message), despatch.MaxText)
	assert.Len(t, a.Completion.Files, 3)
	require.Len(t, a.Updates, 5)
	assert.Equal(t, "not listed: openat output/\uFFFD: invalid argument", a.Updates[1].Message)
	assert.Equal(t, `"tab\t" is not listed: its name has characters that don't print`, a.Updates[3].Message)
	assert.Contains(t, a.Updates[4].Message, "its name has 2050 bytes")
}

func TestPromise3AFaultyMeasurementCostsNoResults(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{Outcome: despatch.Completed, Usage: &despatch.Usage{Seconds: -1}, Files: []despatch.File{{Name: "a"}}}, nil
	}), "", executor.Timing{Short: never})
	node.Enqueue(executortest.Despatch("a", nil))
	done := completed(t, node).Completion
	assert.Equal(t, despatch.Completed, done.Outcome)
	assert.Len(t, done.Files, 1)
	assert.Nil(t, done.Usage, "a node would refuse the whole completion")
	assert.Len(t, done.Warnings, 1)
}

// strict refuses, as a broker does, every report with something that isn't recorded.
type strict struct{ http.Handler }

func (s strict) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	var report struct {
		Updates []despatch.Update `json:"updates"`
		despatch.Completion
	}
	if strings.HasPrefix(r.URL.Path, "/history/") && err == nil {
		err = json.Unmarshal(body, &report)
	}
	texts, files := []string{}, report.Files
	for _, u := range report.Updates {
		texts = append(texts, u.Message)
		if u.File != nil {
			files = append(files, *u.File)
		}
		if len(u.Key) > 128 {
			err = errors.New("a key is too long")
		}
	}
	if report.Failure != nil {
		texts = append(texts, report.Failure.Message)
	}
	for _, f := range files {
		err = errors.Join(err, f.Check())
	}
	if err != nil || slices.ContainsFunc(texts, func(s string) bool { return len(s) > despatch.MaxText }) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.Handler.ServeHTTP(w, r)
}

// A report that can't be sent at all holds up none behind it.
func TestAReportThatIsNoJSONIsDropped(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Progress("run", math.NaN(), "")
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), "", executor.Timing{})
	node.Enqueue(executortest.Despatch("a", nil))
	assert.Equal(t, despatch.Completed, completed(t, node).Completion.Outcome)
}

// Promise 3: how the work ended, and what it used, isn't lost for what else there was to say.
func TestPromise3ACompletionThatIsRefusedIsSentWithoutItsFiles(t *testing.T) {
	node := executortest.NewNode()
	picky := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.HasSuffix(r.URL.Path, "/completion") && bytes.Contains(body, []byte(`"files"`)) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	})
	used := []despatch.Resource{{Name: "core-seconds", Amount: "30", Unit: "s"}}
	work(t, picky, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{Outcome: despatch.Completed, Resources: used, Files: []despatch.File{{Name: "a"}}}, nil
	}), "", executor.Timing{Short: never})
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Failed, a.Completion.Outcome)
	assert.Equal(t, used, a.Completion.Resources)
	require.Len(t, a.Updates, 1)
	assert.Contains(t, a.Updates[0].Message, "the files of this attempt are not listed: the node answered 400")
}

func TestEventsOfALongAttemptAreNotHeldUpByAHeartbeat(t *testing.T) {
	node := executortest.NewNode()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	seen := func(kind string, n int) bool {
		return node.Await(ctx, "a", func(a *executortest.Attempt) bool {
			return kind == despatch.Heartbeat && a.Heartbeats >= n || kind != despatch.Heartbeat && len(a.Updates) >= n
		})
	}
	work(t, node, backend(func(_ context.Context, r executor.Reporter) (despatch.Completion, error) {
		for n := range 3 {
			if !seen(despatch.Heartbeat, n+1) { // one is held open now
				return despatch.Completion{}, errors.New("no heartbeat")
			}
			r.Log("run", "something")
			if !seen(despatch.LogLine, n+1) {
				return despatch.Completion{}, errors.New("the event is held up")
			}
		}
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), "", executor.Timing{Short: time.Millisecond, Hold: 2 * time.Millisecond, Held: never, Spacing: time.Millisecond})
	node.Enqueue(executortest.Despatch("a", nil))
	done := completed(t, node).Completion
	assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
}

func TestSpoolThatCannotBeReadIsSetAside(t *testing.T) {
	spool := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(spool, "x.json"), []byte("{torn"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(spool, "y.json.part"), []byte("{torn"), 0o600))
	node := executortest.NewNode()
	work(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), spool, executor.Timing{})
	node.Enqueue(executortest.Despatch("a", nil))
	completed(t, node)
	assert.FileExists(t, filepath.Join(spool, "x.json.bad"))
}

func TestSettledAttemptLeavesTheSpoolEmpty(t *testing.T) {
	spool := t.TempDir()
	node := executortest.NewNode()
	ran := make(chan struct{})
	t.Run("run", func(t *testing.T) {
		work(t, node, backend(func(ctx context.Context, r executor.Reporter) (despatch.Completion, error) {
			close(ran)
			require.Eventually(t, func() bool {
				entries, _ := os.ReadDir(spool)
				return len(entries) == 1
			}, 30*time.Second, time.Millisecond, "a long attempt is known to the spool")
			return despatch.Completion{Outcome: despatch.Completed}, nil
		}), spool, executor.Timing{Short: time.Millisecond, Hold: time.Millisecond})
		node.Enqueue(executortest.Despatch("a", nil))
		<-ran
		completed(t, node)
	})
	entries, err := os.ReadDir(spool)
	require.NoError(t, err)
	assert.Empty(t, entries)
}

func TestWorkThatWasStoppedIsToldThatTheExecutorEnds(t *testing.T) {
	node := executortest.NewNode()
	stopped := make(chan struct{})
	t.Run("run", func(t *testing.T) { // the executor ends with it
		work(t, node, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
			<-ctx.Done()
			assert.NoError(t, executor.Life(ctx).Err())
			close(stopped)
			<-executor.Life(ctx).Done()
			return despatch.Completion{}, executor.ErrDetached
		}), "", executor.Timing{})
		node.Enqueue(executortest.Despatch("a", nil))
		node.Stop("a", despatch.StopCancelled)
		<-stopped
	})
	assert.Nil(t, node.Attempt("a").Completion)
}

// Its next life may come late, or never.
func TestPromise7AnExecutorThatEndsLeavesNoWorkThatWasCancelled(t *testing.T) {
	node := executortest.NewNode()
	causes := make(chan error, 2)
	t.Run("run", func(t *testing.T) {
		began := make(chan struct{})
		work(t, node, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
			began <- struct{}{}
			<-ctx.Done()
			causes <- context.Cause(ctx)
			return despatch.Completion{}, executor.ErrDetached
		}), "", executor.Timing{Short: never, Hold: never})
		node.Enqueue(executortest.Despatch("a", nil))
		node.Enqueue(executortest.Despatch("b", nil))
		<-began
		<-began
		node.Stop("a", despatch.StopCancelled)
	})
	assert.ElementsMatch(t, []error{&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}}, executor.ErrDetached}, []error{<-causes, <-causes})
}

func TestStoppedSaysWhy(t *testing.T) {
	for cause, want := range map[error]despatch.Completion{
		&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled, Message: "by Ursula"}}: {
			Outcome: despatch.Abandoned, Cause: despatch.CauseStop, Failure: &despatch.Failure{Code: executor.CodeCancelled, Message: "CANCELLED: by Ursula"}},
		&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopWalltime}}: {
			Outcome: despatch.Failed, Cause: despatch.CauseTime, Failure: &despatch.Failure{Code: executor.CodeWalltime, Message: "WALLTIME"}},
		executor.ErrDetached: {
			Outcome: despatch.Abandoned, Failure: &despatch.Failure{Code: executor.CodeLost, Message: executor.ErrDetached.Error(), Retry: true}},
	} {
		assert.Equal(t, want, executor.Stopped(cause))
	}
}

func TestFirstRegistrationSaysWhatIsHeldAndLaterOnesDoNot(t *testing.T) {
	node := executortest.NewNode()
	work(t, node, backend(nil), "", executor.Timing{})
	registered := func(times int) []despatch.Registration {
		require.Eventually(t, func() bool { return len(node.Registrations()) >= times }, 30*time.Second, time.Millisecond)
		return node.Registrations()
	}
	assert.Equal(t, []string{}, registered(1)[0].Holding)
	node.Forget()
	assert.Nil(t, registered(2)[1].Holding)
}

// What was on its way with an answer that got lost is despatched again at once, if the
// node learns that it isn't here.
func TestALostAnswerHasTheNodeToldWhatIsHeld(t *testing.T) {
	node := executortest.NewNode()
	var lost atomic.Bool
	losing := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node.ServeHTTP(w, r)
		if strings.HasSuffix(r.URL.Path, "/despatch") && lost.CompareAndSwap(false, true) {
			panic(http.ErrAbortHandler)
		}
	})
	runs := make(chan struct{})
	node.Enqueue(executortest.Despatch("lost", nil))
	work(t, losing, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
		runs <- struct{}{}
		<-ctx.Done()
		return despatch.Completion{Outcome: despatch.Abandoned}, nil
	}), "", executor.Timing{MinBackoff: time.Millisecond})
	require.Eventually(t, func() bool { return len(node.Registrations()) == 2 }, 30*time.Second, time.Millisecond)
	assert.Equal(t, []string{}, node.Registrations()[1].Holding)
	node.Enqueue(executortest.Despatch("next", nil))
	<-runs
	assert.Len(t, node.Registrations(), 2, "once is enough")
}

// Whoever waits for a mutex stops the virtual clock, so the request that holds it would never end.
func TestARecountCanWaitForAnotherRequestForWorkInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		const linger = 10 * time.Second
		var requests atomic.Int64
		failing := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, "/despatch") {
				node.ServeHTTP(w, r)
				return
			}
			wait, _ := time.ParseDuration(r.URL.Query().Get("wait"))
			isPoll := wait != linger
			switch {
			case isPoll && requests.Add(1) == 2: // while others linger after the first despatch
				time.Sleep(time.Second)
				w.WriteHeader(http.StatusBadGateway)
			case isPoll:
				time.Sleep(time.Millisecond) // until the others are ready to join
				fallthrough
			default:
				node.ServeHTTP(w, r)
			}
		})
		node.Enqueue(executortest.Despatch("first", nil))
		work(t, failing, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
			<-ctx.Done()
			return despatch.Completion{Outcome: despatch.Abandoned}, nil
		}), "", executor.Timing{Linger: linger, MinBackoff: time.Millisecond})
		time.Sleep(5 * time.Second)
		assert.Len(t, node.Registrations(), 1, "they may still bring work")
		time.Sleep(10 * time.Second)
		assert.Len(t, node.Registrations(), 2)
	})
}

func TestReportsBearTheTraceOfTheDespatch(t *testing.T) {
	const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
	node := executortest.NewNode()
	traces := make(chan string, 1000)
	work(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/history/") {
			traces <- r.Header.Get("Traceparent")
		}
		node.ServeHTTP(w, r)
	}), backend(func(ctx context.Context, r executor.Reporter) (despatch.Completion, error) {
		r.Started("run")
		assert.EqualValues(t, trace, tracing.Of(ctx), "for what the backend asks of others")
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}), "", executor.Timing{Short: time.Millisecond})
	d := executortest.Despatch("a", nil)
	d.Trace = trace
	node.Enqueue(d)
	completed(t, node)
	assert.Contains(t, <-traces, trace)
}

func TestKeptStorageHasOneAttemptAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		var begun atomic.Int32
		work(t, node, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
			if begun.Add(1) == 1 {
				<-ctx.Done()
			}
			return despatch.Completion{Outcome: despatch.Completed}, nil
		}), "", executor.Timing{})
		for _, ref := range []string{"lost", "a"} {
			d := executortest.Despatch(ref, nil)
			d.Storage = []despatch.Storage{{ID: "kept", Existing: true}}
			node.Enqueue(d)
			synctest.Wait()
		}
		assert.EqualValues(t, 1, begun.Load())
		node.Refence("lost")
		completed(t, node)
	})
}
