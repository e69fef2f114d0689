package work

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newArea is an area that is closed with its test.
func newArea(t *testing.T, change ...func(*Options)) *Area {
	t.Helper()
	o := Options{Root: t.TempDir(), Stager: transfer.New(transfer.Options{}), Logger: slog.New(slog.DiscardHandler)}
	for _, c := range change {
		c(&o)
	}
	a, err := Open(o)
	require.NoError(t, err)
	t.Cleanup(a.Close)
	t.Cleanup(o.Stager.Close)
	return a
}

// perform performs a despatch with a program that is a function.
func perform(t *testing.T, a *Area, d *despatch.Despatch, program func(*Attempt)) despatch.Completion {
	t.Helper()
	attempt, err := a.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	done, err := attempt.Perform(t.Context(), func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		require.NoError(t, attempt.Begin("run"))
		program(attempt)
		return nil, nil
	})
	require.NoError(t, err)
	return done
}

func names(done despatch.Completion) []string {
	all := []string{}
	for _, f := range done.Files {
		all = append(all, f.Name)
	}
	return all
}

func TestPathsThatLeadOutsideAreRefused(t *testing.T) {
	for _, path := range []string{"/../etc", "/a/../../b", "relative", "", "/", "/a/\x00"} {
		_, err := relative(path)
		assert.Error(t, err, path)
	}
}

func TestOutputIsWhatLiesInWritableVolumes(t *testing.T) {
	for name, c := range map[string]struct {
		home    bool
		volumes []despatch.Volume
		want    []string
	}{
		"writable":                  {false, []despatch.Volume{{Path: "/out", Mode: despatch.ReadWrite}}, []string{"out/a", "out/deep/a"}},
		"writable in a read-only":   {false, []despatch.Volume{{Path: "/out/deep", Mode: despatch.ReadWrite}, {Path: "/out", Mode: despatch.ReadOnly}}, []string{"out/deep/a"}},
		"read-only in a writable":   {false, []despatch.Volume{{Path: "/out", Mode: despatch.ReadWrite}, {Path: "/out/deep", Mode: despatch.ReadOnly}}, []string{"out/a"}},
		"none, away from home":      {false, nil, []string{}},
		"none, at home":             {true, nil, []string{"a", "out/a", "out/deep/a"}},
		"only read-only, at home":   {true, []despatch.Volume{{Path: "/out", Mode: despatch.ReadOnly}}, []string{"a"}},
		"writable at home: no more": {true, []despatch.Volume{{Path: "/out/deep", Mode: despatch.ReadWrite}}, []string{"out/deep/a"}},
	} {
		t.Run(name, func(t *testing.T) {
			a := newArea(t, func(o *Options) { o.Home = c.home })
			d := executortest.Despatch("a", nil)
			d.Sequence[0].Run.Volumes = c.volumes
			done := perform(t, a, d, func(attempt *Attempt) {
				for _, dir := range []string{".", "out", "out/deep"} {
					place := filepath.Join(attempt.Dir.Work(), dir)
					require.NoError(t, os.MkdirAll(place, 0o700))
					os.Chmod(place, 0o700) // to write where the program could not
					require.NoError(t, os.WriteFile(filepath.Join(place, "a"), []byte("x"), 0o600))
				}
			})
			assert.Equal(t, c.want, names(done))
			for _, name := range []string{"a", "out/a", "out/deep/a"} {
				_, err := os.Stat(filepath.Join(a.Root, "session-of-a.1", "work", name))
				assert.Equal(t, slices.Contains(c.want, name), err == nil, "what is output is kept, and nothing else: %s", name)
			}
		})
	}
}

// hole performs an attempt that leaves a file of so many bytes, all of them a hole. Its
// context ends for a cause, if there is one, when an action begins.
func hole(t *testing.T, bytes int64, cause error, when string) (despatch.File, error) {
	t.Helper()
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	report := func(u despatch.Update) {
		if cause != nil && u.Type == despatch.ActionStarted && u.Action == when {
			cancel(cause)
		}
	}
	attempt, err := newArea(t, func(o *Options) { o.Home = true }).Attempt(executortest.Despatch("a", nil), report)
	require.NoError(t, err)
	done, err := attempt.Perform(ctx, func(_ context.Context, id string, _ *despatch.Run) (*despatch.Completion, error) {
		require.NoError(t, attempt.Begin("run"))
		name := filepath.Join(attempt.Dir.Work(), "hole")
		require.NoError(t, os.WriteFile(name, nil, 0o600))
		require.NoError(t, os.Truncate(name, bytes))
		attempt.Report.Started(id)
		return nil, nil
	})
	if err != nil {
		return despatch.File{}, err
	}
	require.Equal(t, []string{"hole"}, names(done))
	assert.Equal(t, bytes, done.Files[0].Bytes)
	return done.Files[0], nil
}

func TestFileLargerThanTheSessionsStorageIsListedWithoutAChecksum(t *testing.T) {
	f, err := hole(t, 1<<40, nil, "")
	require.NoError(t, err)
	assert.Empty(t, f.SHA256, "it would take an hour")
}

func TestStopEndsTheReadingOfOutputsButNotOfWhatAStoppedProgramLeaves(t *testing.T) {
	for when, want := range map[string]bool{"run": true, "save": false} {
		f, err := hole(t, 2*readAnyway, &executor.StopError{}, when)
		require.NoError(t, err)
		assert.Equal(t, want, f.SHA256 != "", when)
	}
}

func TestSavingIsLeftToTheNextLifeWhenTheExecutorEnds(t *testing.T) {
	_, err := hole(t, 2*readAnyway, executor.ErrDetached, "save")
	assert.ErrorIs(t, err, executor.ErrDetached)
}

func TestOutputsAreSweptWhenTheirTimeIsUp(t *testing.T) {
	tidied := make(chan struct{}, 1)
	a := newArea(t, func(o *Options) { o.Tidy = func(context.Context) { tidied <- struct{}{} } })
	<-tidied
	kept, old, open := executortest.Despatch("kept", nil), executortest.Despatch("old", nil), executortest.Despatch("open", nil)
	for _, d := range []*despatch.Despatch{kept, old, open} {
		perform(t, a, d, func(*Attempt) {})
	}
	a.Settle(kept)
	a.Settle(old)
	ago := time.Now().Add(-8 * 24 * time.Hour)
	for _, name := range []string{"session-of-old.1", "session-of-open.1"} {
		require.NoError(t, os.Chtimes(filepath.Join(a.Root, name), ago, ago))
	}
	a.sweepOnce(t.Context(), a.Root, time.Now().Add(-a.Retention))
	assert.DirExists(t, filepath.Join(a.Root, "session-of-kept.1"))
	assert.NoDirExists(t, filepath.Join(a.Root, "session-of-old.1"))
	assert.DirExists(t, filepath.Join(a.Root, "session-of-open.1"), "not settled: the node hasn't heard of it")
}

func TestAttemptIsFoundAgainUntilItIsSettled(t *testing.T) {
	a := newArea(t)
	d := executortest.Despatch("a", nil)
	perform(t, a, d, func(*Attempt) {})
	found, err := a.Adopt(t.Context())
	require.NoError(t, err)
	require.Len(t, found, 1)
	assert.Equal(t, d.HistoryRef, found[0].HistoryRef)
	again, err := a.Attempt(found[0], nil)
	require.NoError(t, err)
	assert.True(t, again.State.Run)
	a.Settle(d)
	found, err = a.Adopt(t.Context())
	require.NoError(t, err)
	assert.Empty(t, found)
}

func TestAnotherLifeOfASessionFindsNothingOfTheLast(t *testing.T) {
	a := newArea(t)
	d := executortest.Despatch("a", nil)
	perform(t, a, d, func(*Attempt) {})
	d.Fence++
	again, err := a.Attempt(d, nil)
	require.NoError(t, err)
	assert.False(t, again.State.Run)
}

func TestStorageIsMeasuredWithEverythingInIt(t *testing.T) {
	a := newArea(t)
	d := executortest.Despatch("a", nil)
	perform(t, a, d, func(attempt *Attempt) {
		full, end := attempt.Watch(t.Context(), func(context.Context) int64 { return 1<<30 + margin })
		defer end()
		require.NoError(t, os.WriteFile(attempt.Dir.Join(StdoutFile), []byte("said"), 0o600))
		select {
		case err := <-full:
			assert.ErrorContains(t, err, "of the 1 GiB")
		case <-time.After(time.Minute):
			t.Error("it was not noticed")
		}
	})
}

func TestTheLastLineOfStderrIsFound(t *testing.T) {
	a := newArea(t)
	attempt, err := a.Attempt(executortest.Despatch("a", nil), nil)
	require.NoError(t, err)
	assert.Empty(t, attempt.LastLine())
	for text, want := range map[string]string{
		"":                          "",
		"one\ntwo\n\n":              "two",
		"only":                      "only",
		strings.Repeat("x", 10_000): strings.Repeat("x", maxLine),
		"bad \xff\n":                "bad \uFFFD",
		"ERROR 'awkk' not found\nINFO done\nWARNING Final process status is permanentFail\n": "ERROR 'awkk' not found",
		"INFO one\nINFO two\n": "INFO two",
	} {
		require.NoError(t, os.WriteFile(attempt.Dir.Join(StderrFile), []byte(text), 0o600))
		assert.Equal(t, want, attempt.LastLine())
	}
}

func TestHowAProgramEndedIsKept(t *testing.T) {
	dir, cpu, code := Dir(t.TempDir()), 1500*time.Millisecond, 3
	ended, again := Ended{Start: time.Unix(1, 0).UTC(), End: time.Unix(2, 0).UTC(), CPU: &cpu, ExitCode: &code}, Ended{}
	require.NoError(t, dir.Write("ended.json", ended))
	require.NoError(t, dir.Read("ended.json", &again))
	assert.Equal(t, ended, again)
}

func TestAProgramWaitsForItsEarliestStart(t *testing.T) {
	for stopAfter, want := range map[time.Duration][]time.Duration{time.Hour: {time.Minute}, time.Second: nil} {
		synctest.Test(t, func(t *testing.T) {
			d, began := executortest.Despatch("a", []byte("{}")), time.Now()
			d.RunAfterSeconds = 60
			ctx, cancel := context.WithTimeoutCause(t.Context(), stopAfter, new(executor.StopError))
			defer cancel()
			var starts []time.Duration
			backend := funcBackend{newArea(t), func(*Attempt) { starts = append(starts, time.Since(began)) }}
			done, err := backend.Run(ctx, d, func(despatch.Update) {})
			require.NoError(t, err)
			assert.Equal(t, want, starts)
			assert.Contains(t, done.Resources, despatch.Resource{Name: "total-time", Amount: "0.000000", Unit: "s"})
		})
	}
}
