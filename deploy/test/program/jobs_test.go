package program

import (
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/ruciotest"
)

// srcnetJob has the members of all answers of SRCNet's jobs API.
type srcnetJob struct {
	JobID          string   `json:"job_id"`
	RunID          string   `json:"run_id"`
	State          string   `json:"state"`
	Created        bool     `json:"created"`
	CandidateSites []string `json:"candidate_sites"`
	Attempts       int      `json:"dispatch_attempts"`
	Reason         string   `json:"status_reason"`
	LastError      string   `json:"last_error"`
	Backend        struct {
		Site, Session string
		OutputPath    string `json:"output_path"`
	} `json:"backend_details"`
	Notes          map[string]any `json:"workflow_params"`
	Stdout, Stderr struct {
		Available     bool
		Path, Content string
	}
	Detail string
}

// jobBody is what astroquery's JobDefinition sends.
func jobBody(id, line string, params map[string]any) map[string]any {
	return map[string]any{
		"job_id": id, "request_id": "wf-1", "workflow_type": "snakemake", "workflow_type_version": "7", "workflow_params": params,
		"workflow_engine_parameters": map[string]string{"--image": "docker://registry.example.org/imaging:1", "--cmd": line, "--cores": "1"},
	}
}

func (n *Node) jobs(status int, method, path string, body any, options ...option) (j srcnetJob) {
	n.t.Helper()
	got := n.do(method, "/v1/jobs"+path, body, options...)
	require.Equal(n.t, status, got.Status, "%s", got.Body)
	got.into(n.t, &j)
	return j
}

func (n *Node) jobEnded(id string) (j srcnetJob) {
	n.t.Helper()
	eventually(n.t, "the end of job "+id, func() bool {
		j = n.jobs(http.StatusOK, "GET", "/"+url.PathEscape(id), nil)
		return j.State != "PENDING" && j.State != "RUNNING"
	})
	return j
}

// jobSites starts three sites at which alice is logged in. The last has Rucio's only storage element.
func jobSites(t *testing.T) (f *federation, lake *ruciotest.Server, tokenOf func(user, groups string) string) {
	i, lake := issue(t), ruciotest.New()
	server := httptest.NewServer(lake)
	t.Cleanup(server.Close)
	storage := ruciotest.URL(server.URL, "CAM")
	lake.Add(ruciotest.Element{Name: "CAM", URL: storage})
	common := fmt.Sprintf(`
executor: {process: {images: ["registry.example.org/*"]}}
auth:
  audience: [srcnet]
  issuers: [{url: %q, ca: %q, allowPrivate: true}]
  roles: [{role: user, user: "*"}, {role: operator, group: operators}]
  proposals: [{group: "proposals/{proposal}"}]
transfers: {catalogues: 30s}
`, i.url, i.authority)
	far := fmt.Sprintf("catalogues: [{name: ska, kind: rucio, url: %q}]\n", server.URL)
	near := fmt.Sprintf("catalogues: [{name: ska, kind: rucio, url: %q, bringTo: CAM}]\nstorageElements: [{name: CAM, bandwidth: 1 GB/s, url: %q}]\n", server.URL, storage)
	f, dir := &federation{t: t}, t.TempDir()
	for _, own := range []string{far, far, near} {
		f.add(dir, "--set", "placement.deadline=1m")
		require.NoError(t, os.WriteFile(filepath.Join(dir, "node.yaml"), []byte(prices+common+own), 0o600))
		f.last().Start()
	}
	f.allVote()
	tokenOf = func(user, groups string) string {
		got := command(t, nil, "", "token", "--user", user, "--groups", groups, "--issuer", i.data, "--audience", "srcnet")
		require.Zero(t, got.status, got.err)
		return strings.TrimSpace(got.out)
	}
	alice := tokenOf("alice", "proposals/P-7,proposals/P-8")
	for _, n := range f.nodes {
		n.bearer = alice
		eventually(t, n.name()+" to know the executors of all sites", func() bool {
			var answer struct{ Nodes []struct{ Kinds []string } }
			n.do("GET", "/federation/nodes", nil).into(t, &answer)
			known := 0
			for _, node := range answer.Nodes {
				known += min(1, len(node.Kinds))
			}
			return known == len(f.nodes)
		})
	}
	return f, lake, tokenOf
}

func TestSRCNetsJobsAPI(t *testing.T) {
	t.Parallel()
	f, lake, tokenOf := jobSites(t)
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	operator := as(tokenOf("olga", "operators"))

	t.Run("a job_id names one job at every node, and is its user's own", func(t *testing.T) {
		body := jobBody("ws 1é", "echo out; echo err >&2", map[string]any{"observation_id": "EB1"})
		first := a.jobs(http.StatusOK, "POST", "", body)
		assert.True(t, first.Created)
		assert.Greater(t, len(first.CandidateSites), 1)
		session := b.jobEnded("ws 1é").Backend.Session
		for _, n := range f.nodes {
			again := n.jobs(http.StatusOK, "POST", "", body)
			assert.Equal(t, []any{"ws 1é", "COMPLETE", false, 1}, []any{again.JobID, again.State, again.Created, again.Attempts})
			logs := n.jobs(http.StatusOK, "GET", "/ws%201%C3%A9/logs", nil)
			assert.Equal(t, []any{session, true, "out\n", "err\n"}, []any{logs.RunID, logs.Stdout.Available, logs.Stdout.Content, logs.Stderr.Content})
			assert.Contains(t, string(n.do("GET", "/v1/jobs", nil).Body), session)
			assert.JSONEq(t, `{"jobs": []}`, string(n.do("GET", "/v1/jobs?offset=1", nil).Body))
		}
		assert.Equal(t, map[string]any{"observation_id": "EB1"}, c.jobEnded("ws 1é").Notes)
		assert.Contains(t, c.jobs(http.StatusConflict, "POST", "", jobBody("ws 1é", "echo other", nil)).Detail, "choose another id")
		assert.Equal(t, "COMPLETE", c.jobs(http.StatusOK, "POST", "/ws%201%C3%A9/cancel", nil).State)
		for _, other := range []option{as(tokenOf("bob", "ska")), operator} {
			b.jobs(http.StatusNotFound, "GET", "/ws%201%C3%A9/logs", nil, other)
			b.jobs(http.StatusNotFound, "POST", "/ws%201%C3%A9/cancel", nil, other)
			assert.JSONEq(t, `{"jobs": []}`, string(b.do("GET", "/v1/jobs", nil, other).Body))
			assert.True(t, b.jobs(http.StatusOK, "POST", "", body, other).Created)
		}
	})

	t.Run("a job that is sent to all nodes at once goes on once, until it is cancelled", func(t *testing.T) {
		var sending sync.WaitGroup
		for _, n := range append(f.nodes, f.nodes...) {
			sending.Go(func() {
				got, err := n.try("POST", "/v1/jobs", jobBody("race", "sleep 600", nil))
				assert.NoError(t, err)
				assert.Equal(t, http.StatusOK, got.Status, "%s", got.Body)
			})
		}
		sending.Wait()
		var live struct {
			Sessions []struct{ Meta struct{ UUID string } }
		}
		a.do("GET", "/sessions?name=race&phase=ACCEPTED,WAITING,PREPARING,AVAILABLE,RUNNING", nil).into(t, &live)
		require.Len(t, live.Sessions, 1)
		for _, n := range f.nodes {
			assert.Equal(t, live.Sessions[0].Meta.UUID, n.jobs(http.StatusOK, "GET", "/race", nil).Backend.Session)
		}
		for _, n := range f.nodes {
			assert.Equal(t, "CANCELED", n.jobs(http.StatusOK, "POST", "/race/cancel", nil).State)
		}
	})

	t.Run("a rerun is not listed under the job_id", func(t *testing.T) {
		a.jobs(http.StatusOK, "POST", "", jobBody("once", "echo 1", nil))
		session := a.jobEnded("once").RunID
		crate := t.TempDir()
		for _, words := range [][]string{{"rerun", session}, {"files", session, "--all", "--crate", "-d", crate}, {"rerun", crate}} {
			got := command(t, []string{"STARLING_NODE=" + a.URL, "STARLING_TOKEN=" + a.bearer}, "", words...)
			require.Zero(t, got.status, got.err)
		}
		for _, n := range f.nodes {
			var list struct{ Jobs []srcnetJob }
			n.do("GET", "/v1/jobs?limit=1", nil).into(t, &list)
			require.Len(t, list.Jobs, 1)
			assert.Equal(t, session, list.Jobs[0].RunID)
		}
	})

	t.Run("a failure says why, and a long log that it is cut", func(t *testing.T) {
		id := a.jobs(http.StatusOK, "POST", "", jobBody("", "seq 300000; exit 3", nil), header("Starling-Site", "b")).JobID
		ended := a.jobEnded(id)
		assert.Equal(t, "EXECUTOR_ERROR", ended.State)
		assert.Contains(t, ended.LastError, "exit status 3")
		logs := a.jobs(http.StatusOK, "GET", "/"+id+"/logs", nil)
		assert.True(t, strings.HasPrefix(logs.Stdout.Content, "[this is the last MiB; all of it is at "+a.URL+"/sessions/"))
		assert.True(t, strings.HasSuffix(logs.Stdout.Content, "\n300000\n"))
		assert.True(t, logs.Stderr.Available)
	})

	t.Run("rucio_dids place the job, and out_dataset gets its results", func(t *testing.T) {
		for _, name := range []string{"raw", "calibration"} {
			lake.Put(ruciotest.File{
				ID: ruciotest.ID{Scope: "ska", Name: name}, Bytes: int64(len(name)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(name))),
				Open: func() io.ReadSeeker { return strings.NewReader(name) }, Copies: map[string]string{"CAM": ""},
			})
		}
		dids := []string{"ska:raw", "ska:calibration"}
		a.jobs(http.StatusOK, "POST", "", jobBody("read", "cat /srcnet/input/*", map[string]any{"rucio_dids": dids}), header("Starling-Placement", "data-local"))
		assert.Equal(t, "c", a.jobEnded("read").Backend.Site)
		assert.Equal(t, "calibrationraw", a.jobs(http.StatusOK, "GET", "/read/logs", nil).Stdout.Content)

		a.jobs(http.StatusOK, "POST", "", jobBody("write", "cp /srcnet/input/raw /srcnet/output/image", map[string]any{"rucio_dids": dids, "out_dataset": "ska:run7"}))
		ended := a.jobEnded("write")
		assert.Equal(t, []string{"COMPLETE", "ska:run7"}, []string{ended.State, ended.Backend.OutputPath}, ended.LastError)
		assert.Equal(t, []ruciotest.ID{{Scope: "ska", Name: "run7/image"}}, lake.Members(ruciotest.ID{Scope: "ska", Name: "run7"}))

		a.jobs(http.StatusOK, "POST", "", jobBody("nothing", "true", map[string]any{"out_dataset": "ska:run8"}))
		assert.Contains(t, a.jobEnded("nothing").Reason, "no results were sent")

		refused := a.jobs(http.StatusBadRequest, "POST", "", jobBody("lost", "true", map[string]any{"rucio_dids": []string{"ska:none"}}))
		assert.Contains(t, refused.Detail, "rucio_dids")
		a.jobs(http.StatusNotFound, "GET", "/lost", nil)
	})

	t.Run("accounting_scope pays, and its hard limit is a 402", func(t *testing.T) {
		a.jobs(http.StatusOK, "POST", "", jobBody("paid", "true", map[string]any{"accounting_scope": "P-8"}))
		session := a.jobEnded("paid").Backend.Session
		eventually(t, "the history to name the proposal", func() bool {
			return strings.Contains(string(a.do("GET", "/history?session="+session, nil).Body), `"P-8"`)
		})
		assert.Contains(t, a.jobs(http.StatusBadRequest, "POST", "", jobBody("stolen", "true", map[string]any{"accounting_scope": "P-9"})).Detail, "accounting_scope")

		got := command(t, []string{"STARLING_NODE=" + a.URL, "STARLING_TOKEN=" + tokenOf("olga", "operators")}, "", "allocate", "proposal:P-7", "0.01", "--reason", "test")
		require.Zero(t, got.status, got.err)
		for _, n := range f.nodes {
			n.do("GET", "/budgets?consistency=strong", nil)
		}
		for _, site := range []string{"a", "b"} { // the limit is met here, or at a peer
			refused := a.jobs(http.StatusPaymentRequired, "POST", "", jobBody("poor", "true", map[string]any{"accounting_scope": "P-7"}), header("Starling-Site", site))
			assert.Contains(t, refused.Detail, "P-7 can't pay")
		}
	})

	t.Run("a job of a site that is down isn't called unknown", func(t *testing.T) {
		session := a.jobEnded("read").Backend.Session
		eventually(t, "its end to be on record", func() bool {
			attempts := a.history(session)
			return len(attempts) > 0 && attempts[0].Phase == "COMPLETED"
		})
		require.Zero(t, c.Stop())
		assert.Contains(t, a.jobs(http.StatusServiceUnavailable, "GET", "/unrecorded", nil).Detail, "try again later")
		assert.Contains(t, string(a.do("GET", "/v1/jobs", nil).Body), `"warnings"`)
		eventually(t, "the record to answer", func() bool {
			status := a.do("GET", "/v1/jobs/read", nil).Status
			require.Contains(t, []int{http.StatusOK, http.StatusServiceUnavailable}, status)
			return status == http.StatusOK
		})
		assert.Equal(t, session, a.jobEnded("read").Backend.Session)
	})
}
