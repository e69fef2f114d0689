package work

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/installer"
)

func pythonArea(t *testing.T) *Area {
	stager := transfer.New(transfer.Options{})
	t.Cleanup(stager.Close)
	area, err := Open(Options{Root: t.TempDir(), Stager: stager, Python: Python{Abilities: installer.Abilities{Version: "3.11"}, Space: 250}, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	area.Close() // the tests sweep
	return area
}

func TestEnvironmentsExpireUnlessAJobHasThem(t *testing.T) {
	area, now := pythonArea(t), time.Now()
	dir := filepath.Join(area.Root, EnvironmentsDir)
	for name, age := range map[string]time.Duration{"new": 1, "older": 2, "crowded out": 3, "in use": 100, "unused": 101, "half" + removedSuffix: 0} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name), 0o700))
		if age > 0 && age < 100 {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name, "module"), make([]byte, 100), 0o600))
		}
		require.NoError(t, os.Chtimes(filepath.Join(dir, name), now, now.Add(-age*time.Hour)))
	}
	chooseBuild(filepath.Join(dir, "key"), "old array", "unused")
	require.NoError(t, os.Chtimes(choiceFile(filepath.Join(dir, "key"), "old array"), now, now.Add(-100*time.Hour)))
	a, err := area.Attempt(&despatch.Despatch{Session: despatch.SessionRef{UUID: "a"}}, func(despatch.Update) {})
	require.NoError(t, err)
	a.State.Packages = filepath.Join(dir, "in use")
	require.NoError(t, a.Keep())

	area.sweepOnce(t.Context(), area.Root, now.Add(-50*time.Hour))
	left, err := filepath.Glob(filepath.Join(dir, "*"))
	require.NoError(t, err)
	assert.Equal(t, []string{filepath.Join(dir, "in use"), filepath.Join(dir, "new"), filepath.Join(dir, "older")}, left)
}

// backend stands in for a real one. It ends each run with the status that the test has set for its action.
type backend struct {
	area   *Area
	status map[string]int
	// detachAt is the action during which the executor ends.
	detachAt string
	// failure, if not nil, ends each installation after so long.
	failure *despatch.Failure
	after   time.Duration
	started []string
	reports []despatch.Update
}

func (b *backend) perform(t *testing.T, session, array string) (despatch.Completion, error) {
	d := &despatch.Despatch{Session: despatch.SessionRef{UUID: session, PartOf: array}, Sequence: []despatch.Action{
		{ID: "run", Kind: despatch.ActionRun, Run: &despatch.Run{Executable: []byte(`{"requirements": "wcs"}`)}},
	}}
	d.Identification.User.ID, d.WalltimeSeconds = "alice", 60
	a, err := b.area.Attempt(d, func(u despatch.Update) { b.reports = append(b.reports, u) })
	require.NoError(t, err)
	return a.Perform(t.Context(), func(_ context.Context, id string, _ *despatch.Run) (*despatch.Completion, error) {
		if !a.State.Started(id) {
			require.NoError(t, a.Begin(id))
			b.started = append(b.started, id)
		}
		if a.Report.Started(id); id == b.detachAt {
			return nil, executor.ErrDetached
		}
		if b.failure != nil {
			a.Ended = &Ended{Start: time.Now().Add(-b.after), End: time.Now()}
			return &despatch.Completion{Outcome: despatch.Failed, Failure: new(*b.failure)}, nil
		}
		status := b.status[id]
		if a.Ended = (&Ended{ExitCode: &status}); status != 0 {
			return Failure(status, false, assert.AnError), nil
		}
		if id == installID {
			require.NoError(t, os.WriteFile(a.Dir.Join(buildDir, "packages.txt"), []byte("wcs==2.5\n--index-url==x"), 0o600))
		}
		return nil, nil
	})
}

func TestARestartedExecutorRunsNeitherInstallationNorProgramTwice(t *testing.T) {
	for _, action := range []string{installID, "run"} {
		b := &backend{area: pythonArea(t), detachAt: action}
		_, err := b.perform(t, "a", "")
		require.ErrorIs(t, err, executor.ErrDetached)
		b.detachAt = ""
		done, err := b.perform(t, "a", "")
		require.NoError(t, err)
		assert.Equal(t, despatch.Completed, done.Outcome, action)
		assert.Equal(t, []string{installID, "run"}, b.started, action)
		assert.Equal(t, []string{"wcs==2.5"}, done.Provenance.Packages, action)
		for _, u := range b.reports {
			assert.Equal(t, "run", u.Action, "the node knows no other")
		}
	}
}

func TestPromise19OnlyAFaultOfTheSiteOrTheIndexLetsAJobBeTriedAgain(t *testing.T) {
	for status, want := range map[int]struct {
		code, installations int
		retry               bool
	}{installer.StatusRefused: {despatch.CodeRequirements, 2, false}, installer.StatusUnreachable: {despatch.CodeStaging, 3, true}, 1: {despatch.CodeInternal, 3, true}} {
		b := &backend{area: pythonArea(t), status: map[string]int{installID: status}}
		for _, job := range [][2]string{{"a", "array"}, {"b", "array"}, {"c", ""}} {
			done, err := b.perform(t, job[0], job[1])
			require.NoError(t, err)
			assert.Equal(t, want.code, done.Failure.Code)
			assert.Equal(t, want.retry, done.Failure.Retry)
			assert.Nil(t, done.ExitCode, "the program hasn't run")
			assert.True(t, done.Failure.Unstarted)
		}
		assert.Len(t, b.started, want.installations)
		assert.Equal(t, despatch.ActionStarted, b.reports[0].Type, "the node charges for an installation")
	}
}

func TestAnArrayRepeatsOnlyAnInstallationThatMayEndOtherwise(t *testing.T) {
	for name, c := range map[string]struct {
		failure       despatch.Failure
		after         time.Duration
		installations int
	}{
		"out of memory":        {despatch.Failure{Code: despatch.CodeKilled, Message: despatch.OutOfMemory}, time.Second, 1},
		"killed":               {despatch.Failure{Code: despatch.CodeKilled, Message: "killed"}, time.Second, 2},
		"out of all its time":  {despatch.Failure{Code: despatch.CodeWalltime}, time.Minute, 1},
		"out of the time left": {despatch.Failure{Code: despatch.CodeWalltime}, time.Second, 2},
	} {
		b := &backend{area: pythonArea(t), failure: &c.failure, after: c.after}
		for _, run := range []string{"a", "b"} {
			done, err := b.perform(t, run, "array")
			require.NoError(t, err)
			assert.Equal(t, c.failure.Code, done.Failure.Code, name)
			assert.Contains(t, done.Failure.Message, "while its Python packages were installed", name)
		}
		assert.Len(t, b.started, c.installations, name)
	}
}

func TestAFailedInstallationIsForgotten(t *testing.T) {
	e, small, now := newEnvironments(), installation{"env", "small"}, time.Now()
	e.noteFailure(small, "array", despatch.Failure{Code: despatch.CodeRequirements}, now)
	assert.NotNil(t, e.failureOf(small, "array", now.Add(failureMemory)))
	assert.Nil(t, e.failureOf(small, "array", now.Add(failureMemory+time.Second)))
	assert.Nil(t, e.failureOf(small, "another array", now))
	assert.Nil(t, e.failureOf(installation{"env", "large"}, "array", now), "more memory may help")
}

func TestAnEnvironmentCantCrowdOutAllOthers(t *testing.T) {
	b := &backend{area: pythonArea(t)}
	b.area.Python.Space = 4 * 10
	done, err := b.perform(t, "a", "")
	require.NoError(t, err)
	require.NotNil(t, done.Failure)
	assert.Equal(t, despatch.CodeRequirements, done.Failure.Code)
	assert.Equal(t, []string{installID}, b.started)
}

func TestOneOfTwoBuildsOfAnEnvironmentIsKept(t *testing.T) {
	area := pythonArea(t)
	var builds sync.WaitGroup
	for i := range 8 {
		built := filepath.Join(area.Root, strconv.Itoa(i))
		require.NoError(t, os.MkdirAll(filepath.Join(built, "env"), 0o700))
		builds.Go(func() {
			assert.NoError(t, area.environments.add(built, filepath.Join(area.Root, EnvironmentsDir, "same")))
		})
	}
	builds.Wait()
}

func TestAnEnvironmentIsNotReusedOnAnotherPlatform(t *testing.T) {
	b := &backend{area: pythonArea(t)}
	for i, platform := range []string{"x86_64 glibc 2.36", "x86_64 glibc 2.36", "x86_64 glibc 2.28", "aarch64 glibc 2.28"} {
		b.area.Python.Platform = platform
		_, err := b.perform(t, strconv.Itoa(i), "")
		require.NoError(t, err)
	}
	assert.Equal(t, []string{installID, "run", "run", installID, "run", installID, "run"}, b.started)
}

func TestAJobIsToldIfItsMachineIsUnlikeTheInstallers(t *testing.T) {
	for platform, warnings := range map[string]int{installer.Platform(): 0, "sparc glibc 2.3": 1} {
		a, err := pythonArea(t).Attempt(&despatch.Despatch{Session: despatch.SessionRef{UUID: "a"}}, func(despatch.Update) {})
		require.NoError(t, err)
		a.State.Packages, a.State.Platform = "environment", platform
		a.WarnOfOtherPlatform()
		assert.Len(t, a.warnings(), warnings)
	}
}

func TestAnArrayKeepsItsBuildThroughARestart(t *testing.T) {
	key, now := filepath.Join(t.TempDir(), "key"), time.Now()
	older, newer := newBuild(key, "earlier", now.Add(-time.Hour)), newBuild(key, "later", now)
	require.NoError(t, os.Mkdir(older, 0o700))
	chooseBuild(key, "array", older)
	require.NoError(t, os.Mkdir(newer, 0o700))
	for submission, want := range map[string]string{"array": older, "another": newer} {
		got, _ := findBuild(key, submission)
		assert.Equal(t, want, got, submission)
	}
}
