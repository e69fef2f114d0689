package executortest

import (
	"encoding/json/jsontext"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// tasks are the claims of every backend about several runs in one attempt.
func tasks() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"StepsOfATaskRunInOrder":              testSteps,
		"FirstStepThatFailsEndsATask":         testFailingStep,
		"IgnoredFailureLetsATaskGoOn":         testIgnoredFailure,
		"TaskIsTakenUpInTheMidstOfAStep":      testRestartInStep,
		"StopEndsATaskForGood":                testStopInStep,
		"WalltimeIsThatOfAllStepsOfATask":     testTaskWalltime,
		"TaskThatWasNotHeardOfIsReportedWell": testSpooledTask,
	}
}

// volumesOfTasks are the claims about what the steps of a task share, of backends that run
// programs.
func volumesOfTasks() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"StepsShareTheirVolumes":              testSharedVolumes,
		"OutputGoesToTheFilesAskedFor":        testOutputFiles,
		"VolumesMayLieAnywhereAndInEachOther": testVolumesAnywhere,
		"ALinkIsNoFileForOutput":              testLinkedOutput,
	}
}

// Task makes a despatch of steps.
func Task(ref string, steps ...jsontext.Value) *despatch.Despatch {
	d := Despatch(ref, steps[0])
	tidying := d.Sequence[1:]
	d.Sequence = nil
	for n, step := range steps {
		d.Sequence = append(d.Sequence, despatch.Action{ID: "run-" + strconv.Itoa(n+1), Kind: despatch.ActionRun, Run: &despatch.Run{Executable: step, Step: n + 1}})
	}
	d.Sequence = append(d.Sequence, tidying...)
	return d
}

// ignoring is a program of whose task the others run, whatever comes of it.
func ignoring(program jsontext.Value) jsontext.Value {
	return jsontext.Value(strings.TrimSuffix(string(program), "}") + `,"ignoreFailure":true}`)
}

// codes are the exit codes of a completion's steps, which are in order.
func codes(t testing.TB, done despatch.Completion) (all []int) {
	t.Helper()
	for n, step := range done.Steps {
		require.NoError(t, step.Check())
		assert.Equal(t, "run-"+strconv.Itoa(n+1), step.Action)
		if n > 0 {
			assert.False(t, step.Start.Before(done.Steps[n-1].End), "%+v", done.Steps)
		}
		require.NotNil(t, step.ExitCode)
		all = append(all, *step.ExitCode)
	}
	return all
}

func testSteps(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(Task("a", w.Program(0.1, 0), w.Program(0, 0), w.Program(0.1, 0)))
	done := w.completed(t, "a")
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, []int{0, 0, 0}, codes(t, done))
	assert.Zero(t, *done.ExitCode)
	var steps []string
	for _, u := range w.Attempt("a").Updates {
		if strings.HasPrefix(u.Action, "run-") && happens(u) {
			steps = append(steps, u.Type+":"+u.Action)
		}
	}
	assert.Equal(t, []string{
		"action-started:run-1", "action-completed:run-1", "action-started:run-2", "action-completed:run-2", "action-started:run-3", "action-completed:run-3",
	}, steps)
}

func testFailingStep(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(Task("a", w.Program(0, 0), w.Program(0, 3), w.Program(0, 0)))
	done := w.completed(t, "a")
	assert.Equal(t, despatch.Failed, done.Outcome)
	require.NotNil(t, done.Failure)
	assert.Equal(t, 3, done.Failure.Code)
	assert.Equal(t, []int{0, 3}, codes(t, done))
	require.NotNil(t, done.ExitCode)
	assert.Equal(t, 3, *done.ExitCode)
}

func testIgnoredFailure(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(Task("a", ignoring(w.Program(0, 3)), w.Program(0, 0), ignoring(w.Program(0, 4))))
	done := w.completed(t, "a")
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, []int{3, 0, 4}, codes(t, done))
	require.NotNil(t, done.ExitCode)
	assert.Zero(t, *done.ExitCode, "who reads it takes another for a failure")
	assert.Contains(t, kinds(w.Attempt("a").Updates), "action-failed:run-1")
}

func testRestartInStep(t *testing.T, w *world) {
	seconds := 1.0
	if !w.Outlives { // it must not end before the executor does
		seconds = 600
	}
	w.start(t)
	w.Enqueue(Task("a", ignoring(w.Program(0, 3)), w.Program(seconds, 0), w.Program(0, 0)))
	require.True(t, w.Await(w.ctx, "a", func(a *Attempt) bool { return count(a.Updates, despatch.ActionStarted, "run-2") > 0 }))
	w.stop()
	w.start(t)
	done := w.completed(t, "a")
	if !w.Outlives {
		assert.Equal(t, despatch.Abandoned, done.Outcome)
		return
	}
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, []int{3, 0, 0}, codes(t, done))
	for _, action := range []string{"run-1", "run-2", "run-3"} {
		assert.Equal(t, 1, count(w.Attempt("a").Updates, despatch.ActionStarted, action), action)
	}
}

func testStopInStep(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(Task("a", ignoring(w.Program(600, 0)), w.Program(0, 0)))
	w.running(t)
	w.Stop("a", despatch.StopCancelled)
	done := w.completed(t, "a")
	assert.Equal(t, despatch.Abandoned, done.Outcome)
	assert.Zero(t, count(w.Attempt("a").Updates, despatch.ActionStarted, "run-2"))
}

func testTaskWalltime(t *testing.T, w *world) {
	w.start(t)
	d := Task("a", w.Program(1, 0), ignoring(w.Program(600, 0)), w.Program(0, 0))
	d.WalltimeSeconds = 2
	w.Enqueue(d)
	done := w.completed(t, "a")
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "its time limit of 2")
}

func testManySteps(t *testing.T, w *world) {
	w.start(t)
	var steps []jsontext.Value
	for range 10 {
		steps = append(steps, w.Program(0, 0))
	}
	w.Enqueue(Task("a", steps...))
	assert.Len(t, codes(t, w.completed(t, "a")), 10)
	for n := range 10 {
		assert.Equal(t, 1, count(w.Attempt("a").Updates, despatch.ActionCompleted, "run-"+strconv.Itoa(n+1)))
	}
}

func testLostSteps(t *testing.T, w *world) {
	w.start(t)
	w.LoseAnswers(2)
	w.Enqueue(Task("a", w.Program(0.3, 0), w.Program(0.3, 0)))
	assert.Equal(t, []int{0, 0}, codes(t, w.completed(t, "a")))
}

func testSpooledTask(t *testing.T, w *world) {
	w.start(t)
	w.Leave()
	w.Enqueue(Task("a", w.Program(0.1, 0), w.Program(0.1, 0)))
	w.spooled(t)
	w.stop()
	w.SetDown(false)
	w.start(t)
	assert.Equal(t, []int{0, 0}, codes(t, w.completed(t, "a")))
}

// in gives every run of a despatch the same volumes.
func in(d *despatch.Despatch, volumes ...despatch.Volume) *despatch.Despatch {
	for _, action := range d.Sequence {
		if action.Run != nil {
			action.Run.Volumes = volumes
		}
	}
	return d
}

func testSharedVolumes(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(in(Task("a",
		w.Does(nil, "write:/output/x:one"),
		w.Does(map[string]any{"stdin": "/output/x"}, "copy"),
		w.Does(nil, "read:/output/x"),
	), despatch.Volume{Path: "/output", Mode: despatch.ReadWrite}))
	done := w.completed(t, "a")
	assert.Equal(t, "oneone", printed(t, done))
	require.Len(t, done.Steps, 3)
	assert.Equal(t, despatch.Part{}, done.Steps[0].Stdout)
	assert.Equal(t, despatch.Part{From: 0, To: 3}, done.Steps[1].Stdout)
	assert.Equal(t, despatch.Part{From: 3, To: 6}, done.Steps[2].Stdout)
}

func testOutputFiles(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(in(Task("a",
		w.Does(nil, "write:/output/x:one"),
		w.Does(map[string]any{"stdout": "/output/deep/log", "stderr": "/output/errors"}, "read:/output/x"),
		w.Does(map[string]any{"ignoreFailure": true, "stderr": "/output/errors"}, "read:/no/such"),
		w.Does(map[string]any{"stdout": "/output/both", "stderr": "/output/both"}, "read:/output/deep/log"),
	), despatch.Volume{Path: "/output", Mode: despatch.ReadWrite}))
	done := w.completed(t, "a")
	assert.Equal(t, "oneone", printed(t, done))
	assert.Equal(t, "one", content(t, done, "output/deep/log"), "only what the step itself has printed")
	assert.Equal(t, "one", content(t, done, "output/both"))
	assert.Contains(t, content(t, done, "output/errors"), "/no/such")

	one := in(Despatch("b", w.Does(map[string]any{"stdout": "/output/log"}, "read:/output/log")), despatch.Volume{Path: "/output", Mode: despatch.ReadWrite})
	one.Sequence[0].Run.Executable = w.Does(map[string]any{"stdout": "/output/log"}, "environment")
	w.Enqueue(one)
	done = w.completed(t, "b")
	assert.Equal(t, printed(t, done), content(t, done, "output/log"), "what is no task can have it, too")
	assert.Empty(t, done.Steps)
}

// Files that the user has sent and files that the program writes lie in the same directories,
// wherever their user wants them.
func testVolumesAnywhere(t *testing.T, w *world) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Write([]byte(r.URL.Path)) }))
	t.Cleanup(server.Close)
	w.start(t)
	d := in(Task("a", w.Does(map[string]any{"workdir": "/tmp"}, "read:/tmp/Snake file", "read:/data/.in", "read:/data/sub/c", "write:/tmp/made:x", "write:/data/sub/made:y", "write:/data/made:z", "write:/logs/of/made:l")),
		despatch.Volume{Path: "/tmp", Mode: despatch.ReadWrite, Storage: "s1"}, despatch.Volume{Path: "/data/sub", Mode: despatch.ReadWrite, Storage: "s2"},
		despatch.Volume{Path: "/data/", Mode: despatch.ReadWrite, Storage: "s3"}, despatch.Volume{Path: "/logs/of", Mode: despatch.ReadWrite, Storage: "s4"})
	var staging []despatch.Action
	for n, s := range []despatch.Stage{{Location: "/a", Path: "/tmp", File: "Snake file"}, {Location: "/b", Path: "/data/", File: ".in"}, {Location: "/c", Path: "/data/sub"}} {
		s.Location = server.URL + s.Location
		staging = append(staging, despatch.Action{ID: "stage-" + strconv.Itoa(n+1), Kind: despatch.ActionStageData, Stage: &s})
	}
	d.Sequence = append(staging, d.Sequence...)
	for _, id := range []string{"s1", "s2", "s3", "s4"} {
		d.Storage = append(d.Storage, despatch.Storage{ID: id, Size: 1})
	}
	w.Enqueue(d)
	done := w.completed(t, "a")
	assert.Equal(t, "/a/b/c", printed(t, done))
	for name, text := range map[string]string{"tmp/made": "x", "data/sub/made": "y", "data/made": "z", "logs/of/made": "l", "tmp/Snake file": "/a", "data/.in": "/b"} {
		assert.Equal(t, text, content(t, done, name), name)
	}
}

// What a program has left in the place of its output leads nowhere else.
func testLinkedOutput(t *testing.T, w *world) {
	w.start(t)
	secret := t.TempDir()
	w.Enqueue(in(Task("a", w.Does(nil, "link:/output/dir:"+secret, "link:/output/log:"+secret+"/log"),
		w.Does(map[string]any{"stdout": "/output/log", "stderr": "/output/dir/log"}, "environment")), despatch.Volume{Path: "/output", Mode: despatch.ReadWrite}))
	done := w.completed(t, "a")
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "the program's output can't be written to /output/")
	entries, err := os.ReadDir(secret)
	require.NoError(t, err)
	assert.Empty(t, entries)
}
