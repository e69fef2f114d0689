package simulation

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sharedTask runs a task of Alice's at b, shares it, and returns its id.
func (f *federation) sharedTask(inputs, outputs string) string {
	var task struct{ ID string }
	body := fmt.Sprintf(`{"inputs": [%s], "outputs": [%s], "volumes": ["/output"], "resources": {"zones": ["b"]},
		"executors": [{"image": "sim", "command": ["sim", "task", "1s", %q]}]}`, inputs, outputs, writesLarge)
	require.NoError(f.t, f.b.call(context.Background(), f.b.token(alice), http.MethodPost, "/tasks", body, &task))
	f.b.await(alice, task.ID, "COMPLETED")
	f.b.do(alice, "share %s", task.ID)
	return task.ID
}

func TestPromise8ColleaguesDontGetTheFilesThatATaskHasOnlyRead(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:set/", f.file("diary", "private"))
		id := f.sharedTask(`{"path": "/output/upload", "content": "private"},
			{"path": "/output/.home", "url": "starling://b/home/set/diary"},
			{"path": "/output/set", "url": "starling://b/home/set/", "type": "DIRECTORY"},
			{"path": "/output/result", "content": "overwritten"}, {"path": "/output/sent.txt", "content": "public"}`,
			`{"path": "/output/*.txt", "path_prefix": "/output", "url": "starling://b/home/out/"}`)
		assert.Contains(t, f.a.do(alice, "files %s", id), "output/upload")

		f.a.do(bob, "files %s --download %s", id, f.path("got"))
		f.a.do(bob, "run --site b --data session:%s/output -- sim reader 1s", id)
		for _, files := range []map[string]string{readTree(f.path("got")), f.starts("reader")[0].inputs} {
			var contents []string
			for name, content := range files {
				assert.NotEqual(t, "private", content, name)
				contents = append(contents, fmt.Sprintf("%.100s", content))
			}
			assert.Contains(t, contents, "public", "it was sent on")
			assert.Contains(t, contents, f.starts("task")[0].result(), "the task has changed it")
		}
		asBob := f.a.api(f.a.token(bob))
		for _, name := range strings.Fields("files/output/upload files/output/.home files/output/set/diary manifest pack") {
			_, err := asBob.Expect(t.Context(), http.StatusOK, http.MethodGet, "/sessions/"+id+"/"+name, nil)
			assert.ErrorContains(t, err, "40", name)
		}
	}, withShared)
}

func TestPromise8ColleaguesDontGetTheFilesThatAWorkflowsStepHasOnlyRead(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		request := f.file("request.json", workflowRequest("flow", []string{"sim", "flow", "20s"}))
		f.a.await(alice, f.a.do(alice, "run --detach --share --site b -f %s", request), "COMPLETED")
		for _, step := range f.starts("flow/step") {
			if f.a.phase(alice, step.id) == "COMPLETED" {
				assert.Contains(t, f.a.do(alice, "files %s", step.id), "input/script")
			}
			assert.NotContains(t, f.a.do(bob, "files %s", step.id), "input/script")
		}
		assert.Len(t, f.starts("flow/step"), 2)
	}, withEngine)
}

func TestPromise14EachRunOfATaskSendsToItsOwnDirectory(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		request := func(path, location string) string {
			return f.file("request.json", fmt.Sprintf(`{"schedule": {"timing": {"kind": "array", "indices": "1-2"}},
				"executable": {"kind": "task", "steps": [{"kind": "process", "command": ["sim", "run", "1s"]}],
					"results": [{"path": %q, "location": %q}]},
				"storage": [{"kind": "simple-storage", "meta": {"name": "disk"}}],
				"compute": {"kind": "simple-compute",
					"volumes": [{"kind": "simple-volume-mount", "resource": "disk", "path": "/output", "mode": "READWRITE"}]}}`,
				path, location))
		}
		f.a.do(alice, "run -f %s", request("/output/", "starling://a/home/out/"))
		for _, run := range f.starts("run") {
			assert.Equal(t, run.result(), f.a.do(alice, "cp home:out/%s/result -", run.index))
		}
		refused := f.a.try(alice, "run -f %s", request("/output/result", "starling://a/home/result"))
		assert.Contains(t, oneLine(refused.err), "all runs would send result to the same place")
		assert.Len(t, f.starts("run"), 2)
	})
}
