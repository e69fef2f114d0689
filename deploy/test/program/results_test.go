package program

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const sendsHome = `
executable:
  kind: task
  steps: [{kind: process, command: [sh, -c, "sleep 2; cat /in/* > /out/a.csv; echo 2 > /out/b.csv"]}]
  results: [{path: "/out/*.csv", prefix: /out, location: "starling://NODE/home/run 7/"}]
compute:
  kind: simple-compute-resource
  volumes:
    - {kind: simple-volume-mount, resource: out, path: /out, mode: READWRITE}
    - {kind: simple-volume-mount, resource: table, path: /in, mode: READONLY}
data: [{kind: simple-data-resource, meta: {name: table}, location: "starling://NODE/home/my%20table.csv"}]
storage: [{kind: simple-storage-resource, meta: {name: out}}]
schedule: {requested: {duration: PT1M}}
`

// Promise 2: a session reads what lies in its user's home at another node. Its results get back
// there though that node was away, and the one that sends them is killed meanwhile.
func TestPromise2ResultsReachANodeThatWasAway(t *testing.T) {
	f := federate(t, 1, "--executors", "")
	f.add(t.TempDir(), "--set", "placement.deadline=1m")
	f.last().Start()
	home, other := f.nodes[0], f.nodes[1]
	request := filepath.Join(t.TempDir(), "request.yaml")
	require.NoError(t, os.WriteFile(request, []byte(strings.ReplaceAll(sendsHome, "NODE", f.Nodes[0].Name)), 0o600))
	require.Equal(t, http.StatusOK, home.do("PUT", "/home/my%20table.csv", "1\n").Status)
	var id string
	eventually(t, "the other node to be known to have an executor", func() bool {
		got := home.starling("run", "--detach", "-f", request)
		id = strings.TrimSpace(got.out)
		return got.status == 0
	})
	other.await(id, "RUNNING")
	home.Kill()
	other.await(id, "RELEASING")
	other.Restart()
	home.Start()
	other.await(id, "COMPLETED")
	for name, want := range map[string]string{"a.csv": "1\n", "b.csv": "2\n"} {
		for i, at := range f.nodes {
			got := at.do("GET", "/home/run%207/"+name+"?node="+f.Nodes[0].Name, nil)
			assert.Equal(t, want, string(got.Body), "by way of %s", f.Nodes[i].Name)
		}
	}
	f.agree(id)
}

// Promise 11: a store that the user may not write to is a NO, also through a node that doesn't have it.
func TestPromise11AForbiddenStoreIsRefusedThroughAnyNode(t *testing.T) {
	dir, config := t.TempDir(), filepath.Join(t.TempDir(), "stores.yaml")
	require.NoError(t, os.WriteFile(config, []byte(strings.ReplaceAll(`
stores:
  - {name: open, directory: DIR}
  - {name: archive, directory: DIR, readOnly: true, url: "https://example.org/archive/"}
  - {name: theirs, directory: DIR, serves: {groups: [others]}, url: "https://example.org/theirs/"}
`, "DIR", dir)), 0o600))
	f := federate(t, 1, "--config", config, "--executors", "")
	f.add(t.TempDir(), "--set", "placement.deadline=10s")
	f.last().Start()
	run := func(at *Node, store string, flags ...string) said {
		args := append([]string{"run", "--output", "/output=starling://" + f.Nodes[0].Name + "/" + store + "/"}, flags...)
		return at.starling(append(args, "--", "sh", "-c", "echo 1 >$STARLING_OUTPUT/a")...)
	}
	eventually(t, "a result to reach the open store", func() bool { return run(f.last(), "open").status == 0 })
	assert.FileExists(t, filepath.Join(dir, "a"))
	for _, at := range f.nodes {
		for store, why := range map[string]string{"archive": "is read-only", "theirs": "no access to it", "none": "has no store none"} {
			got := run(at, store, "--detach")
			assert.Equal(t, 1, got.status, store)
			assert.Contains(t, strings.Join(strings.Fields(got.err), " "), why)
		}
	}
}
