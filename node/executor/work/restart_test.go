package work

import (
	"archive/tar"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// resume performs an attempt as a restarted executor does, whose backend finds the program ended.
func resume(t *testing.T, area *Area, d *despatch.Despatch, failure *despatch.Completion) despatch.Completion {
	t.Helper()
	attempt, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	done, err := attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		return failure, nil
	})
	require.NoError(t, err)
	return done
}

func TestPromise14ResultsAreTheSameAfterARestart(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := tar.NewWriter(w)
		defer archive.Close()
		for _, name := range []string{"obs.ms/changed", "obs.ms/unchanged", "other/unchanged"} {
			assert.NoError(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644}))
		}
	}))
	defer server.Close()
	area := newArea(t, func(o *Options) { o.Stager = transfer.New(transfer.Options{AllowPrivate: true}) })
	d := staging(server.URL+"/in.tar", nil)
	d.Sequence[0].Stage.Unpack = true
	d.Sequence[1].Run.Volumes = []despatch.Volume{{Path: "/in", Mode: despatch.ReadWrite}}
	before := perform(t, area, d, func(a *Attempt) {
		require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), "in/obs.ms/changed"), []byte("new"), 0o644))
	})
	require.Equal(t, []string{"in/obs.ms/changed"}, names(before))

	after := resume(t, area, d, nil)
	assert.Equal(t, before.Manifest, after.Manifest)
	assert.Equal(t, before.Files, after.Files)
}

func TestARestartedExecutorSendsTheCheckpointOfAJobWhoseTimeWasUp(t *testing.T) {
	area, d := newArea(t), executortest.Despatch("a", nil)
	d.Checkpoint = &despatch.Checkpoint{AtLimit: true, MaxBytes: 1 << 20}
	attempt, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	ctx, stop := context.WithCancelCause(t.Context())
	defer stop(nil)
	_, err = attempt.Perform(ctx, func(_ context.Context, id string, _ *despatch.Run) (*despatch.Completion, error) {
		require.NoError(t, attempt.Begin(id))
		stop(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopWalltime}})
		require.NoError(t, os.WriteFile(filepath.Join(attempt.CheckpointDir(), "state"), nil, 0o644))
		return nil, executor.ErrDetached
	})
	require.ErrorIs(t, err, executor.ErrDetached)

	for _, found := range []*despatch.Completion{Failure(executor.CodeLost, true, errors.New("stopped")), nil} {
		done := resume(t, area, d, found)
		require.NotNil(t, done.Failure)
		assert.Equal(t, executor.CodeWalltime, done.Failure.Code)
		assert.Contains(t, done.CheckpointError, "no node to send it to", "it has tried to send the checkpoint")
	}
}

func TestPromise14ARestartDeletesNoResultOfAWritableInput(t *testing.T) {
	area, d := withDirectory(t, despatch.Volume{Copy: true})
	var changed string
	before := perform(t, area, d, func(a *Attempt) {
		changed = filepath.Join(a.Dir.Work(), "in/a")
		require.NoError(t, os.WriteFile(changed, []byte("new"), 0o644))
	})
	assert.Equal(t, before.Warnings, resume(t, area, d, nil).Warnings)
	assert.FileExists(t, changed)
}

func TestPromise14ARestartDeletesNoFileOfARenamedDirectory(t *testing.T) {
	area, d := withDirectory(t, despatch.Volume{})
	sub := *d.Sequence[0].Stage
	sub.Path = "/in/old"
	d.Sequence = append([]despatch.Action{{ID: "sub", Kind: despatch.ActionStageData, Stage: &sub}}, d.Sequence...)
	var renamed string
	perform(t, area, d, func(a *Attempt) {
		renamed = filepath.Join(a.Dir.Work(), "in/new")
		require.NoError(t, os.Rename(filepath.Join(a.Dir.Work(), "in/old"), renamed))
	})
	resume(t, area, d, nil)
	assert.FileExists(t, filepath.Join(renamed, "a"))
}

// A node refuses the updates of an attempt whose completion it has, and may serve the results from this directory.
func TestPromise25ResultsSurviveACrashBeforeTheCompletionIsAnswered(t *testing.T) {
	area, d := newArea(t, func(o *Options) { o.Home = true }), executortest.Despatch("a", nil)
	perform(t, area, d, func(a *Attempt) { require.NoError(t, os.WriteFile(filepath.Join(a.Dir.Work(), "fit"), nil, 0o644)) })
	attempt, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	ctx, stop := context.WithCancelCause(t.Context())
	stop(executor.ErrRefused)
	_, err = attempt.Perform(ctx, func(context.Context, string, *despatch.Run) (*despatch.Completion, error) { return nil, nil })
	require.NoError(t, err)
	assert.FileExists(t, filepath.Join(attempt.Dir.Work(), "fit"))
}

func TestPromise7ARestartedExecutorStartsNoProgramOfAnEndedAttempt(t *testing.T) {
	for name, end := range map[string]func(*executortest.Node){
		"cancelled": func(n *executortest.Node) { n.Stop("a", despatch.StopCancelled) },
		"lost":      func(n *executortest.Node) { n.Refence("a") },
	} {
		t.Run(name, func(t *testing.T) {
			area, d, node := newArea(t), executortest.Despatch("a", nil), executortest.NewNode()
			attempt, err := area.Attempt(d, func(despatch.Update) {})
			require.NoError(t, err)
			require.NoError(t, attempt.Keep())
			node.Enqueue(d)
			end(node)

			e, err := executor.New(executor.Options{
				Client:  &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}},
				Backend: funcBackend{area, func(*Attempt) { t.Error("the program has started") }},
				Logger:  slog.New(slog.DiscardHandler), Timing: executor.Timing{Short: time.Hour},
			})
			require.NoError(t, err)
			e.Finish()
			require.NoError(t, e.Run(t.Context()))
		})
	}
}
