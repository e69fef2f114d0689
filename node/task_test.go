package node

import (
	"context"
	"encoding/json/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// task is a request for a task with the volumes /in, which is read-only, and /out.
func task(members string) string {
	return "executable: {kind: task, " + members + `}
storage: [{kind: simple-storage, meta: {name: in}}, {kind: simple-storage, meta: {name: out}}]
compute:
  kind: simple-compute
  volumes:
  - {kind: simple-volume-mount, path: /in, resource: in}
  - {kind: simple-volume-mount, path: /out, resource: out, mode: READWRITE}
`
}

// withResult is a task of one step with a result.
func withResult(members string) string {
	return task("steps: [{kind: process, command: [a]}], results: [{" + members + "}]")
}

// Promise 11: what is wrong with a task is told with its place in it.
func TestPromise11TasksAreJudgedStepByStep(t *testing.T) {
	const home = "location: 'starling://test/home/"
	for request, text := range map[string]string{
		"executable: {kind: task}":                                                                                               "steps is missing: list the containers and processes to run",
		task("steps: [{kind: process, command: [a]}, {kind: process}]"):                                                          "command of step 2 is missing",
		task(`steps: [{kind: process, command: [a]}, {kind: process, command: ["b\0"]}]`):                                        "word 1 of command of step 2: a NUL character",
		task("steps: [{kind: task, steps: [{kind: process, command: [a]}]}]"):                                                    `kind of step 1 is "task": a step must be a docker-container or a process`,
		task("steps: [{kind: docker-container, image: {locations: [':']}}]"):                                                     "location 1 of image of step 1: the image's location",
		task("steps: [{kind: process, command: [a], stdin: /etc/passwd}]"):                                                       `stdin of step 1 is "/etc/passwd": it isn't inside any volume; there are /in, /out`,
		task("steps: [{kind: process, command: [a], stdout: /in/log}]"):                                                          `stdout of step 1 is "/in/log": its volume is READONLY`,
		task("steps: [{kind: process, command: [a], stderr: /out/}]"):                                                            `stderr of step 1 is "/out/": it must be a file`,
		task("steps: [" + strings.Repeat("{kind: process, command: [a]},", 101) + "]"):                                           "steps has 101 steps; a task takes at most 100",
		"executable: {kind: process, command: [a], ignoreFailure: true}":                                                         "ignoreFailure: this option applies only to the steps of a task",
		withResult("path: out/a, " + home + "a'"):                                                                                `path of result 1: "out/a" must be an absolute path`,
		withResult("path: /in/a, " + home + "a'"):                                                                                `path of result 1: "/in/a" is not in a READWRITE volume; there are /in, /out`,
		withResult("path: '/*/a', " + home + "a/'"):                                                                              "is not in a READWRITE volume",
		withResult("path: '/out/[a', " + home + "a/'"):                                                                           `the wildcards of "/out/[a" are invalid`,
		withResult("path: '/out/*', " + home + "a'"):                                                                             "location of result 1: the destination receives several files: end the URL with a slash",
		withResult("path: /out/a, " + home + "a/'"):                                                                              "location of result 1: the destination receives one file: end the URL with the file's name",
		withResult("path: /out/a, prefix: /out, " + home + "a'"):                                                                 "prefix of result 1: a prefix can be used only with a path that contains wildcards",
		withResult("path: '/out/*', prefix: /in, " + home + "a/'"):                                                               `prefix of result 1: "/out/*" doesn't begin with "/in"`,
		withResult("path: /out/a"):                                                                                               "location of result 1: it is missing",
		task("steps: [{kind: process, command: [a]}], results: [" + strings.Repeat("{path: '/out/*', "+home+"a/'},", 201) + "]"): "results have wildcards in 201 paths; a task allows at most 200",
		withResult("path: /out/a, location: 'ftp://example.org/a'"):                                                              "results can't be sent to ftp URLs, only to http, https, s3, starling",
		withResult("path: /out/a, location: 'https://u:p@example.org/a'"):                                                        "location of result 1: a URL must not contain a user name or password",
	} {
		q, err := read(t, request)
		require.NoError(t, err)
		var texts []string
		for _, m := range q.Objections {
			complete(t, m)
			texts = append(texts, m.Text)
		}
		assert.True(t, slices.ContainsFunc(texts, func(said string) bool { return strings.Contains(said, text) }), "%s\n%q in %q", request, text, texts)
	}
	for _, result := range []string{"path: /out/, " + home + "run/'", "path: '/out/[ab]/*.fits', prefix: /out/, " + home + "run/'", "path: /out/x, location: 'https://example.org/x?signature=a/'"} {
		q, err := read(t, withResult(result))
		require.NoError(t, err)
		assert.Empty(t, q.Objections, result)
		assert.Equal(t, 1, q.Results)
	}
}

func TestATaskIsSeveralRunsInTheSameVolumes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		asked := func() *ivoa.ExecutionRequest {
			r, _ := written(t, task("steps: [{kind: process, command: [one], stdout: /out/log, ignoreFailure: true}, {kind: docker-container, image: {locations: [a]}, command: [two]}]"))
			return r
		}
		w.lend(func(r *despatch.Registration) { r.Name = "of-before" })
		assert.Equal(t, ivoa.No, w.ask(alice, asked()).Result, "it doesn't know tasks")
		e := w.lend(func(r *despatch.Registration) { r.Kinds = append(slices.Clone(r.Kinds), ivoa.KindTask) })
		s := w.accepted(alice, asked())
		synctest.Wait()
		d, _ := w.poll(e)
		require.NotNil(t, d)
		var ids []string
		for _, a := range d.Sequence {
			ids = append(ids, a.ID)
		}
		assert.Equal(t, []string{"run-1", "run-2", "save", "release"}, ids)
		var step struct {
			Stdout        string `json:"stdout"`
			IgnoreFailure bool   `json:"ignoreFailure"`
		}
		require.NoError(t, json.Unmarshal(d.Sequence[0].Run.Executable, &step))
		assert.Equal(t, "/out/log", step.Stdout)
		assert.True(t, step.IgnoreFailure)
		assert.Equal(t, d.Sequence[0].Run.Volumes, d.Sequence[1].Run.Volumes)

		began := time.Now()
		phase := func(u despatch.Update) *ivoa.Session {
			u.Key, u.Time = u.Type+u.Action, time.Now()
			_, err := w.Dispatch.Report(context.Background(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{u}}, 0)
			require.NoError(t, err)
			synctest.Wait()
			time.Sleep(time.Second)
			return w.session(s)
		}
		now := phase(despatch.Update{Type: despatch.ActionStarted, Action: "run-1"})
		assert.Equal(t, ivoa.SessionRunning, now.Phase)
		require.Len(t, now.Steps, 1)
		assert.True(t, now.Steps[0].Ended.IsZero())
		code, well := 3, 0
		first := despatch.Step{Action: "run-1", Start: began, End: began.Add(time.Second), ExitCode: &code, Stdout: despatch.Part{To: 7}}
		now = phase(despatch.Update{Type: despatch.ActionFailed, Action: "run-1", Message: "exit status 3", Step: &first})
		assert.Equal(t, ivoa.SessionRunning, now.Phase)
		assert.EqualValues(t, 3, *now.Steps[0].ExitCode)
		assert.Equal(t, &ivoa.FilePart{To: 7}, now.Steps[0].Stdout)
		phase(despatch.Update{Type: despatch.ActionStarted, Action: "run-2"})
		second := despatch.Step{Action: "run-2", Start: began.Add(time.Second), End: began.Add(2 * time.Second), ExitCode: &well, Stdout: despatch.Part{From: 7, To: 9}}
		now = phase(despatch.Update{Type: despatch.ActionCompleted, Action: "run-2", Step: &second})
		assert.Equal(t, ivoa.SessionReleasing, now.Phase)

		done := completion(d, despatch.Completed)
		done.Steps = []despatch.Step{first, second, {Action: "run-7", Start: began, End: began}}
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		now = w.session(s)
		require.Len(t, now.Steps, 2, "there is no run-7")
		assert.EqualValues(t, 0, *now.Steps[1].ExitCode)
		assert.Equal(t, &ivoa.FilePart{From: 7, To: 9}, now.Steps[1].Stdout)
	})
}

// Old executors would ignore what they don't know: they get nothing that has it.
func TestPromise11OldExecutorsGetNothingOfWhatCameWithTasks(t *testing.T) {
	for _, wanted := range []string{
		"executable: {kind: process, command: [a], stdout: /out/log}\n" + strings.SplitN(task(""), "\n", 2)[1],
		program + "data: [{kind: simple-data, location: 'http://127.0.0.1/a.csv#name=b.csv'}]",
	} {
		w := newWorld(t)
		ask := func() *ivoa.OfferSet {
			r, _ := written(t, wanted)
			return w.ask(alice, r)
		}
		no := ask()
		require.Equal(t, ivoa.No, no.Result, wanted)
		assert.Contains(t, no.Meta.Messages[0].Text, "test has no executor that runs process and can redirect its output to files or rename its inputs")
		w.lend(func(r *despatch.Registration) { r.Kinds = append(slices.Clone(r.Kinds), ivoa.KindTask) })
		assert.Equal(t, ivoa.Yes, ask().Result)
	}
}

func TestDataHaveTheNamesThatTheyAreGiven(t *testing.T) {
	w := onlyLentNow(t)
	asked, _ := written(t, program+"data: [{kind: simple-data, location: 'http://127.0.0.1/a.csv#name=b%20c.csv'}, {kind: simple-data, location: 'http://127.0.0.1/x/d.csv#name=d.csv'}, {kind: simple-data, location: 'http://127.0.0.1/.e#name=.e'}]")
	e := w.lend(func(r *despatch.Registration) { r.Kinds = append(slices.Clone(r.Kinds), ivoa.KindTask) })
	w.accepted(alice, asked)
	d, _ := w.poll(e)
	require.NotNil(t, d)
	assert.Equal(t, "b c.csv", d.Sequence[0].Stage.File)
	assert.Equal(t, "http://127.0.0.1/a.csv", d.Sequence[0].Stage.Location)
	assert.Empty(t, d.Sequence[1].Stage.File, "it is called so anyway")
	assert.Equal(t, ".e", d.Sequence[2].Stage.File, "executors hide files only when they are told to")
}

// onlyLentNow is a world whose own executor runs no processes.
func onlyLentNow(t *testing.T) *world {
	w := newWorld(t)
	_, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{Name: "process", Kinds: []string{ivoa.KindJupyterNotebook}})
	require.NoError(t, err)
	return w
}

func TestASiteWithoutContainersAndImagesSaysSo(t *testing.T) {
	w := onlyLentNow(t)
	w.lend(func(r *despatch.Registration) { r.Kinds = []string{ivoa.KindProcess, ivoa.KindTask} })
	steps, _ := written(t, "executable: {kind: task, steps: [{kind: docker-container, command: [a], image: {locations: [debian]}}]}")
	no := w.ask(alice, steps)
	require.Equal(t, ivoa.No, no.Result)
	assert.Equal(t, "test can't run the image debian: it runs no containers", no.Meta.Messages[0].Text)
}

// A machine stands for the images that it says, and for no container that needs more than
// that. A container engine is preferred.
func TestAMachineStandsForImages(t *testing.T) {
	w := onlyLentNow(t)
	container := func(image, more string) *ivoa.ExecutionRequest {
		r, _ := written(t, "executable: {kind: docker-container, command: [a], image: {locations: ['"+image+"']}"+more+"}")
		return r
	}
	says := func(set *ivoa.OfferSet) string {
		require.Equal(t, ivoa.No, set.Result)
		return set.Meta.Messages[0].Text
	}
	stands := w.lend(func(r *despatch.Registration) {
		r.Name, r.Kinds, r.Images = "machine", []string{ivoa.KindProcess, ivoa.KindTask, ivoa.KindSimpleData}, []string{"python:3.*", "snakemake/*"}
	})
	assert.Equal(t, "test doesn't run the image debian; it runs python:3.*, snakemake/*", says(w.ask(alice, container("debian", ""))))
	assert.Contains(t, says(w.ask(alice, container("python:3.1", ", labels: {a: b}"))), "test has no container engine, which is needed for an image with")
	first := w.accepted(alice, container("python:3.1", ""))
	d, _ := w.poll(stands)
	require.NotNil(t, d)
	assert.Equal(t, first.UUID(), d.Session.UUID)

	engine := w.lend(func(r *despatch.Registration) {
		r.Name, r.Kinds = "engine", []string{ivoa.KindDockerContainer, ivoa.KindTask}
	})
	assert.Equal(t, ivoa.Yes, w.ask(alice, container("debian", "")).Result)
	steps, _ := written(t, "executable: {kind: task, steps: [{kind: docker-container, command: [a], image: {locations: [debian]}}]}")
	w.accepted(alice, steps)
	d, _ = w.poll(stands)
	assert.Nil(t, d)
	d, _ = w.poll(engine)
	assert.NotNil(t, d)
}
