package executor_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// courier runs an executor whose files the node can't read.
func courier(t *testing.T, node http.Handler, b executor.Backend) {
	t.Helper()
	e, err := executor.New(executor.Options{
		Client:  &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}},
		Backend: b, Logger: slog.New(slog.DiscardHandler), SendFiles: true,
		Timing: executor.Timing{MinBackoff: time.Millisecond, MaxBackoff: 10 * time.Millisecond},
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

// written is a file on this machine, and how it is listed.
func written(t testing.TB, name, role, text string) despatch.File {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	sum := sha256.Sum256([]byte(text))
	return despatch.File{Name: name, Role: role, Location: "file://" + path, Bytes: int64(len(text)), SHA256: hex.EncodeToString(sum[:])}
}

// flaky loses the first request to send a file half way, and the answers to the
// next two.
type flaky struct {
	http.Handler
	mu   sync.Mutex
	seen map[string]int
}

func (f *flaky) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	f.seen[r.URL.Path]++
	n := f.seen[r.URL.Path]
	f.mu.Unlock()
	if r.Method != http.MethodPut || n > 3 {
		f.Handler.ServeHTTP(w, r)
		return
	}
	if n == 1 {
		r.Body = http.MaxBytesReader(w, r.Body, r.ContentLength/2)
	}
	f.Handler.ServeHTTP(w, r)
	panic(http.ErrAbortHandler)
}

func TestFilesArriveWholeOverABadLine(t *testing.T) {
	node := executortest.NewNode()
	texts := map[string]string{
		"stdout:stdout": "said\n", "output:empty": "", "output:a/b c%.fits": "small", "output:big": strings.Repeat("0123456789abcdef", 9<<16),
	}
	courier(t, &flaky{Handler: node, seen: map[string]int{}}, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		done := despatch.Completion{Outcome: despatch.Completed}
		for at, text := range texts {
			role, name, _ := strings.Cut(at, ":")
			done.Files = append(done.Files, written(t, name, role, text))
		}
		done.Files = append(done.Files, despatch.File{Name: "elsewhere", Location: "s3://bucket/x"})
		return done, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Completed, a.Completion.Outcome)
	for at, text := range texts {
		assert.True(t, text == a.Files[at], "%s: %d bytes", at, len(a.Files[at]))
	}
	require.Len(t, a.Completion.Files, 5)
	for _, f := range a.Completion.Files {
		assert.NotContains(t, f.Location, "file:")
	}
}

func TestWhatAProgramPrintsArrivesWhileItRuns(t *testing.T) {
	node := executortest.NewNode()
	said := func(text string) func(*executortest.Attempt) bool {
		return func(a *executortest.Attempt) bool { return a.Files["stdout:stdout"] == text }
	}
	courier(t, node, backend(func(ctx context.Context, r executor.Reporter) (despatch.Completion, error) {
		f := written(t, "stdout", despatch.RoleStdout, "one\n")
		path := strings.TrimPrefix(f.Location, "file://")
		open := f
		open.SHA256 = ""
		r.File("run", open)
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if !node.Await(ctx, "a", said("one\n")) {
			return executor.Failure(1, "nothing arrived", false), nil
		}
		if err := os.WriteFile(path, []byte("one\ntwo\n"), 0o600); err != nil {
			return despatch.Completion{}, err
		}
		if !node.Await(ctx, "a", said("one\ntwo\n")) {
			return executor.Failure(1, "the rest didn't arrive", false), nil
		}
		return despatch.Completion{Outcome: despatch.Completed}, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Completed, a.Completion.Outcome, "%+v", a.Completion.Failure)
	for _, u := range a.Updates {
		if u.File != nil {
			assert.Empty(t, u.File.Location)
		}
	}
}

// tooMuch is a node that keeps no files.
type tooMuch struct{ http.Handler }

func (n tooMuch) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}
	n.Handler.ServeHTTP(w, r)
}

// Nobody is told that all is well when files were left behind.
func TestFilesThatTheNodeDoesNotTakeMakeItFail(t *testing.T) {
	node := executortest.NewNode()
	courier(t, tooMuch{node}, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{Outcome: despatch.Completed, Files: []despatch.File{written(t, "big", "", "text")}}, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Failed, a.Completion.Outcome)
	require.NotEmpty(t, a.Updates)
	assert.Contains(t, a.Updates[len(a.Updates)-1].Message, "big could not be sent to the node")
}

// What won't be listed isn't worth its way, nor a reason to say that less was done.
func TestFilesThatNoNodeListsAreNotSent(t *testing.T) {
	node := executortest.NewNode()
	courier(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		return despatch.Completion{Outcome: despatch.Completed, Files: []despatch.File{written(t, "a\nb", "", "text"), written(t, "c", "", "text")}}, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	a := completed(t, node)
	assert.Equal(t, despatch.Completed, a.Completion.Outcome)
	assert.Len(t, a.Completion.Files, 1)
	assert.Len(t, a.Files, 1)
}

// A file that changes under its checksum is sent anew once, and then given up.
func TestAFileThatIsNotWhatWasSaidIsGivenUp(t *testing.T) {
	node := executortest.NewNode()
	courier(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
		f := written(t, "a", "", "text")
		f.SHA256 = strings.Repeat("0", 64)
		return despatch.Completion{Outcome: despatch.Completed, Files: []despatch.File{f}}, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	assert.Equal(t, despatch.Failed, completed(t, node).Completion.Outcome)
	assert.Equal(t, 2, node.Requests("a"))
}

func TestResultsThatAnOlderNodeCannotListFailTheAttempt(t *testing.T) {
	for unlisted, want := range []despatch.Outcome{despatch.Completed, despatch.Failed} {
		node := executortest.NewNode()
		node.Speak(despatch.ProtocolManifest - 1)
		courier(t, node, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
			return despatch.Completion{
				Outcome: despatch.Completed, Files: []despatch.File{written(t, "a", despatch.RoleOutput, "text")},
				Manifest: &despatch.Manifest{Unlisted: int64(unlisted)},
			}, nil
		}))
		node.Enqueue(executortest.Despatch("a", nil))
		a := completed(t, node)
		assert.Equal(t, want, a.Completion.Outcome)
		assert.Nil(t, a.Completion.Manifest)
		assert.Equal(t, "text", a.Files["output:a"], "what it can list, it gets")
	}
}

// slow is a node that receives 256 KiB a second, or has no room for a cancelled job's files.
type slow struct {
	http.Handler
	full bool
}

func (n slow) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Method != http.MethodPut:
	case n.full:
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		fmt.Fprintf(w, `{"status": 413, "detail": "the node has no room for it"}`)
		return
	default:
		var body bytes.Buffer
		for backoff.Sleep(r.Context(), time.Second) {
			if _, err := io.CopyN(&body, r.Body, 256<<10); err != nil {
				break
			}
		}
		r.Body = io.NopCloser(&body)
	}
	n.Handler.ServeHTTP(w, r)
}

// stopped runs a program that leaves a result when it is stopped.
func stopped(t *testing.T, node *executortest.Node, handler http.Handler, reason, result string) executortest.Attempt {
	courier(t, handler, backend(func(ctx context.Context, _ executor.Reporter) (despatch.Completion, error) {
		node.Stop("a", reason)
		<-ctx.Done()
		done := executor.Stopped(context.Cause(ctx))
		done.Files = []despatch.File{written(t, "saved", despatch.RoleOutput, result)}
		return done, nil
	}))
	node.Enqueue(executortest.Despatch("a", nil))
	return completed(t, node)
}

func TestPromise24ResultsOfAStoppedJobArriveOverASlowLine(t *testing.T) {
	for _, reason := range []string{despatch.StopWalltime, despatch.StopCancelled} {
		synctest.Test(t, func(t *testing.T) {
			node, result := executortest.NewNode(), strings.Repeat("x", 5<<20)
			a := stopped(t, node, slow{Handler: node}, reason, result)
			assert.Equal(t, len(result), len(a.Files["output:saved"]), reason)
		})
	}
}

func TestPromise24ResultsOfAFailedProgramArriveAfterTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, result := executortest.NewNode(), strings.Repeat("x", 5<<20)
		courier(t, slow{Handler: node}, backend(func(context.Context, executor.Reporter) (despatch.Completion, error) {
			time.AfterFunc(time.Second, func() { node.Stop("a", despatch.StopWalltime) })
			return despatch.Completion{
				Outcome: despatch.Failed, Failure: &despatch.Failure{Message: "exit status 3"},
				Files: []despatch.File{written(t, "half", despatch.RoleOutput, result)},
			}, nil
		}))
		node.Enqueue(executortest.Despatch("a", nil))
		assert.Equal(t, len(result), len(completed(t, node).Files["output:half"]))
	})
}

func TestACancelledJobSaysWhatTheNodeHadNoRoomFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := executortest.NewNode()
		a := stopped(t, node, slow{Handler: node, full: true}, despatch.StopCancelled, "text")
		assert.Equal(t, despatch.Abandoned, a.Completion.Outcome)
		assert.Contains(t, a.Completion.Failure.Message, "the results are incomplete: saved could not be sent")
	})
}
