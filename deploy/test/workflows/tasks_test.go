package workflows

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/api/tes"
	"starling/deploy/test/launch"
)

// user speaks TES with a node as its clients do.
type user struct {
	t     *testing.T
	at    *launch.Member
	token string
}

// as is a user whom a node knows by a token of its own.
func as(t *testing.T, name string, at *launch.Member) user {
	t.Helper()
	issuer, err := auth.LoadIssuer(at.Data)
	require.NoError(t, err)
	token, err := issuer.Issue(auth.Grant{User: name}, time.Now(), time.Hour)
	require.NoError(t, err)
	return user{t, at, token}
}

// call sends a request, and returns the status of the answer, which it reads if all is well.
func (u user) call(method, path, body string, into any) int {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), patience)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, u.at.URL+path, strings.NewReader(body))
	require.NoError(u.t, err)
	r.Header.Set("Authorization", "Bearer "+u.token)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(u.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(u.t, err)
	if into != nil {
		require.Equal(u.t, http.StatusOK, answer.StatusCode, "%s %s: %s", method, path, text)
		require.NoError(u.t, json.Unmarshal(text, into), "%s", text)
	}
	return answer.StatusCode
}

func (u user) send(task string) (id string) {
	u.t.Helper()
	var sent tes.CreateTaskResponse
	u.call(http.MethodPost, "/v1/tasks", task, &sent)
	return sent.ID
}

func (u user) get(id string) (task tes.Task) {
	u.t.Helper()
	u.call(http.MethodGet, "/v1/tasks/"+id+"?view=FULL", "", &task)
	return task
}

// await waits until a task is in a state.
func (u user) await(id string, want tes.State) tes.Task {
	u.t.Helper()
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		task := u.get(id)
		switch task.State {
		case want:
			return task
		case tes.Complete, tes.ExecutorError, tes.SystemError, tes.Canceled:
			require.Equal(u.t, want, task.State, "%+v", task.Logs)
		}
	}
	require.Fail(u.t, "waited in vain", "for task %s to be %s", id, want)
	return tes.Task{}
}

// called lists the tasks whose names begin so.
func (u user) called(name string) []tes.Task {
	u.t.Helper()
	var page tes.ListTasksResponse
	u.call(http.MethodGet, "/v1/tasks?name_prefix="+url.QueryEscape(name), "", &page)
	return page.Tasks
}

// A task reads a store of the site at which it was sent, runs at another one, and writes into
// the first one's store; a third one tells of it.
func TestATaskRunsAtAnotherSiteThanItsFiles(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	sites := started(t)
	dir := workplace(t, sites[0], "scatter")
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".stars"), []byte("Vega\n"), 0o600))
	here, third := as(t, "alice", sites[0]), as(t, "alice", sites[2])
	for name, resources := range map[string]string{
		"parameter": `{"backend_parameters": {"site": "b"}}`,
		"zone":      `{"zones": ["b"]}`,
	} {
		id := here.send(fmt.Sprintf(`{"name": "two sites %[1]s", "resources": %[2]s,
			"inputs": [{"url": "file://%[3]s/.stars", "path": "/in/.stars"}, {"content": "Deneb\n", "path": "/in/.more"}],
			"outputs": [{"url": "file://%[3]s/%[1]s", "path": "/out/*.txt", "path_prefix": "/out"}],
			"executors": [{"image": "snakemake/snakemake", "command": ["sh", "-c", "cat /in/.stars /in/.more | tee /out/all.txt"]}]}`, name, resources, dir))
		done := third.await(id, tes.Complete)
		assert.Equal(t, "Vega\nDeneb\n", read(t, dir, name, "all.txt"))
		require.Len(t, done.Logs, 1)
		assert.Equal(t, "b", done.Logs[0].Metadata["site"])
		require.Len(t, done.Logs[0].Logs, 1)
		assert.Equal(t, "Vega\nDeneb\n", done.Logs[0].Logs[0].Stdout)
		assert.Equal(t, []tes.OutputFileLog{{URL: "file://" + dir + "/" + name + "/all.txt", Path: "/out/all.txt", Size: 11}}, done.Logs[0].Outputs)
		assert.Equal(t, []tes.Task{{ID: id, State: tes.Complete}}, third.called("two sites "+name))
	}
}

const waits = `"resources": {"zones": ["b"]}, "executors": [{"image": "snakemake/snakemake", "command": ["sleep", "600"]}]}`

// A task of another user doesn't exist, at whatever node; its owner cancels it at any.
func TestATaskIsItsOwnersAtEachSite(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	sites := started(t)
	id := as(t, "alice", sites[0]).send(`{"name": "alice's own", ` + waits)
	for _, at := range sites {
		bob := as(t, "bob", at)
		assert.Equal(t, http.StatusNotFound, bob.call(http.MethodGet, "/v1/tasks/"+id, "", nil), at.Name)
		assert.Equal(t, http.StatusNotFound, bob.call(http.MethodPost, "/v1/tasks/"+id+":cancel", "", nil), at.Name)
		assert.Empty(t, bob.called("alice"), at.Name)
	}
	alice := as(t, "alice", sites[2])
	alice.await(id, tes.Running)
	assert.Equal(t, http.StatusOK, alice.call(http.MethodPost, "/v1/tasks/"+id+":cancel", "", nil))
	alice.await(id, tes.Canceled)
}

// Clients whose connection breaks before they are answered send the same at the next path.
func TestATaskWhoseAnswerIsLostRunsOnce(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	alice := as(t, "alice", started(t)[0])
	task := `{"name": "lost answer", ` + waits
	r, err := http.NewRequest(http.MethodPost, alice.at.URL+"/ga4gh/tes/v1/tasks", strings.NewReader(task))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+alice.token)
	conn, err := net.Dial("tcp", r.URL.Host)
	require.NoError(t, err)
	require.NoError(t, r.Write(conn))
	require.NoError(t, conn.Close())
	require.Eventually(t, func() bool { return len(alice.called("lost answer")) > 0 }, patience, 20*time.Millisecond, "the first is accepted")
	id := alice.send(task)
	assert.Equal(t, []string{id}, ids(alice.called("lost answer")))
	assert.Equal(t, http.StatusOK, alice.call(http.MethodPost, "/tasks/"+id+":cancel", "", nil))
}

func ids(tasks []tes.Task) (all []string) {
	for _, task := range tasks {
		all = append(all, task.ID)
	}
	return all
}

// Toil mounts the directory of its job store at the same path into each of its tasks.
func TestADirectoryOfAStoreIsWrittenLive(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	at := started(t)[1]
	alice, dir := as(t, "alice", at), workplace(t, at, "scatter")
	id := alice.send(fmt.Sprintf(`{"name": "'toil' kind-of/job v1", "inputs": [{"url": "file://%[1]s", "path": "%[1]s", "type": "DIRECTORY"}],
		"resources": {"cpu_cores": 1, "ram_gb": 0.1, "disk_gb": 0.5, "preemptible": false},
		"executors": [{"image": "quay.io/ucsc_cgl/toil:5.9.2", "env": {"TOIL_WORKDIR": "/tmp"}, "command": ["sh", "-c", "cd %[1]s && mkdir jobs && echo done >jobs/1; sleep 600"]}]}`, dir))
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "jobs", "1"))
		return string(text) == "done\n"
	}, patience, 20*time.Millisecond, "while the task runs")
	assert.Equal(t, http.StatusOK, alice.call(http.MethodPost, "/v1/tasks/"+id+":cancel", "", nil))
	alice.await(id, tes.Canceled)
	assert.Equal(t, "done\n", read(t, dir, "jobs", "1"))
}
