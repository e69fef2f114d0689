package program

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const srcnetImage = "registry.example.org/imaging:1"

type keywords = map[string]any

// srcnetClient calls a method of ska-src-ef-broker-client. It returns the result, or the node's refusal.
type srcnetClient func(t *testing.T, n *Node, method string, arguments keywords) (result any, refusal string)

func TestSRCNetsClient(t *testing.T) {
	t.Parallel()
	srcnetContract(t, srcnetStandIn)
}

// srcnetStandIn sends the requests that version 0.1.0 sends, and reads the members that it reads.
func srcnetStandIn(t *testing.T, n *Node, method string, arguments keywords) (result any, refusal string) {
	send := func(method, path string, body any) (answer keywords) {
		got := n.do(method, path, body)
		got.into(t, &answer)
		if got.Status != http.StatusOK {
			refusal = fmt.Sprint(got.Status, " ", answer["detail"])
		}
		return answer
	}
	job := fmt.Sprint("/v1/jobs/", arguments["job_id"])
	switch method {
	case "is_ready":
		result = n.do("GET", "/readyz", nil).Status == http.StatusOK
	case "jobs":
		query := url.Values{"limit": {"20"}, "offset": {"0"}}
		for name, value := range arguments {
			query.Set(name, fmt.Sprint(value))
		}
		result = send("GET", "/v1/jobs?"+query.Encode(), nil)["jobs"]
	case "wait_for_submission", "wait_for_terminal":
		eventually(t, method, func() bool {
			status := send("GET", job, nil)
			result = status
			active := status["state"] == "SUBMITTED" || status["state"] == "RUNNING"
			return status["state"] != "PENDING" && (!active || method == "wait_for_submission")
		})
	case "status":
		status := send("GET", job, nil)
		for name, value := range status["progress"].(keywords) {
			status["progress_"+name] = value
		}
		result = status
	case "get_job_logs":
		result = send("GET", job+"/logs", nil)
	case "cancel_job":
		result = send("POST", job+"/cancel", nil)
	default:
		result = send("POST", "/v1/jobs", srcnetPayload(method, arguments))["job_id"]
	}
	return result, refusal
}

// srcnetPayload is the submission of run, run_dask or run_rapthor.
func srcnetPayload(method string, given keywords) keywords {
	all := keywords{"image": srcnetImage, "cpu": 1, "memory": 512, "gpu": 0, "clean": "always"}
	switch dir := given["data_dir"]; method {
	case "run_dask":
		maps.Copy(all, keywords{"dask": true, "dask_workers": 2, "dask_worker_cpu": 1, "dask_worker_memory": 1024})
	case "run_rapthor":
		maps.Copy(all, keywords{"cmd": fmt.Sprint("sh ", given["script"]), "input": dir, "output": dir, "pilot_resource": "slurm",
			"env": keywords{"DATA_DIR": dir, "OUTPUT_DIR": fmt.Sprint(dir, "/run-1")}})
	}
	maps.Copy(all, given)
	options := map[string]string{}
	for name, value := range all {
		switch name {
		case "job_id", "data_dir", "script":
		case "env":
			encoded, _ := json.Marshal(value)
			options["--env"] = string(encoded)
		default:
			options["--"+strings.ReplaceAll(strings.TrimSuffix(name, "_url"), "_", "-")] = fmt.Sprint(value)
		}
	}
	id := cmp.Or[any](given["job_id"], "job-0123456789ab")
	return keywords{"job_id": id, "request_id": id, "workflow_type": "py", "workflow_type_version": "3.14", "workflow_engine_parameters": options}
}

// srcnetContract returns its node, which has the completed job "hello".
func srcnetContract(t *testing.T, client srcnetClient) *Node {
	store := t.TempDir()
	observation := filepath.Join(store, "obs")
	require.NoError(t, os.Mkdir(observation, 0o777))
	require.NoError(t, os.Chmod(observation, 0o777))
	require.NoError(t, os.WriteFile(filepath.Join(observation, "sky"), []byte("stars\n"), 0o644))
	n := startConfigured(t, fmt.Sprintf(`
executor: {process: {images: ["registry.example.org/*"]}}
stores: [{name: sa, directory: %q, mount: true, inPlace: true}, {name: storm, directory: %[1]q, url: "dav://storm.example.org/sa/"}]
`, store))
	call := func(t *testing.T, method string, arguments keywords) any {
		t.Helper()
		result, refusal := client(t, n, method, arguments)
		require.Empty(t, refusal, method)
		return result
	}
	about := func(t *testing.T, method string, id any) keywords {
		t.Helper()
		return call(t, method, keywords{"job_id": id}).(keywords)
	}
	printedBy := func(t *testing.T, method string, arguments keywords) any {
		t.Helper()
		id := call(t, method, arguments)
		ended, logs := about(t, "wait_for_terminal", id), about(t, "get_job_logs", id)
		require.Equal(t, "COMPLETE", ended["state"], "%v %v", ended, logs)
		return logs["stdout"].(keywords)["content"]
	}
	assert.Equal(t, true, call(t, "is_ready", nil))

	t.Run("a job gets its variables, and its memory is in megabytes", func(t *testing.T) {
		assert.Equal(t, "a=b, c\n", printedBy(t, "run", keywords{
			"job_id": "hello", "cmd": `echo "$WORDS"`, "env": keywords{"WORDS": "a=b, c"}, "cpu": 2, "memory": 1500, "timeout": 120, "disk": "500M",
		}))
		status := about(t, "status", "hello")
		assert.Equal(t, []any{"test", "completed"}, []any{status["run_site_id"], status["progress_stage"]})
		var session struct {
			Compute struct{ Cores, Memory struct{ Max int } }
		}
		n.do("GET", fmt.Sprint("/sessions/", status["run_id"]), nil).into(t, &session)
		assert.Equal(t, []int{2, 2}, []int{session.Compute.Cores.Max, session.Compute.Memory.Max})
	})

	t.Run("a queued job is submitted, listed and cancelled", func(t *testing.T) {
		about(t, "wait_for_terminal", call(t, "run", keywords{"job_id": "bad", "cmd": "exit 3"}))
		call(t, "run", keywords{"job_id": "first", "cmd": "sleep 600", "cpu": 8})
		call(t, "run", keywords{"job_id": "queued", "cmd": "sleep 600", "cpu": 8})
		assert.Equal(t, "SUBMITTED", about(t, "wait_for_submission", "queued")["state"])
		listed := func(arguments keywords) (ids []any) {
			for _, job := range call(t, "jobs", arguments).([]any) {
				ids = append(ids, job.(keywords)["job_id"])
			}
			return ids
		}
		assert.Equal(t, []any{"queued", "first", "bad", "hello"}, listed(nil))
		assert.Equal(t, []any{"queued"}, listed(keywords{"limit": 1, "state": "SUBMITTED"}))
		assert.Equal(t, []any{"bad"}, listed(keywords{"state": "EXECUTOR_ERROR"}))
		assert.Empty(t, listed(keywords{"state": "SYSTEM_ERROR"}))
		for _, id := range []string{"queued", "first"} {
			assert.Equal(t, "CANCELED", about(t, "cancel_job", id)["state"])
		}
	})

	t.Run("input_url and output_url are directories of a store", func(t *testing.T) {
		for id, root := range map[string]string{"path": store, "dav": "dav://storm.example.org/sa"} {
			printedBy(t, "run", keywords{"job_id": id, "cmd": "cp /srcnet/input/sky /srcnet/output/image", "input_url": root + "/obs", "output_url": root + "/" + id})
			assert.FileExists(t, filepath.Join(store, id, "image"))
		}
	})

	t.Run("rapthor works in its data directory", func(t *testing.T) {
		script := `set -e; mkdir "$OUTPUT_DIR"; cp "$DATA_DIR/sky" "$OUTPUT_DIR"; cat /srcnet/output/run-*/sky`
		require.NoError(t, os.WriteFile(filepath.Join(observation, "rapthor.sh"), []byte(script), 0o644))
		assert.Equal(t, "stars\n", printedBy(t, "run_rapthor", keywords{
			"data_dir": observation, "script": "/srcnet/input/rapthor.sh", "cpu": 1, "memory": 512, "timeout": 120,
		}))
		written, _ := filepath.Glob(filepath.Join(observation, "run-*", "sky"))
		assert.Len(t, written, 1)
	})

	t.Run("a refusal says why", func(t *testing.T) {
		refused := func(reason, method string, arguments keywords) {
			_, refusal := client(t, n, method, arguments)
			assert.Regexp(t, "^400 .*"+reason, refusal)
		}
		refused("starling run --dask", "run_dask", keywords{"job_id": "no", "cmd": "true"})
		refused("(?i)gpu", "run", keywords{"job_id": "no", "cmd": "true", "gpu": 1})
		refused("--input: .* is in no store", "run", keywords{"job_id": "no", "cmd": "true", "input_url": "/srv/other"})
		refused("state: .*EXECUTOR_ERROR", "jobs", keywords{"state": "FAILED"})
	})
	return n
}
