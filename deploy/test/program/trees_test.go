package program

import (
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/data/tree"
	"starling/node/data/tree/treetest"
)

// flakyProxy leads to a node, and breaks transfers off at random bytes, in both directions.
type flakyProxy struct {
	*httptest.Server
	breaks atomic.Int64
}

func newFlakyProxy(t *testing.T, node string, seed uint64) *flakyProxy {
	to, err := url.Parse(node)
	require.NoError(t, err)
	p, transport := &flakyProxy{}, &http.Transport{}
	transfers := regexp.MustCompile(`^/uploads/|/(manifest|pack)$|/(files|data)/`)
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, 0))
	breaking := func(r *http.Request, body io.ReadCloser, size int64) io.ReadCloser {
		mu.Lock()
		defer mu.Unlock()
		if !transfers.MatchString(r.URL.Path) || size < 2000 || random.IntN(3) == 0 {
			return body
		}
		return &breakingBody{body, size/4 + random.Int64N(size/2), &p.breaks}
	}
	p.Server = httptest.NewServer(&httputil.ReverseProxy{
		Transport: transport, FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			r.Out.Body = breaking(r.In, r.Out.Body, r.In.ContentLength)
		},
		ModifyResponse: func(r *http.Response) error {
			r.Body = breaking(r.Request, r.Body, r.ContentLength)
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	})
	t.Cleanup(func() { p.Close(); transport.CloseIdleConnections() })
	return p
}

type breakingBody struct {
	io.ReadCloser
	left   int64
	breaks *atomic.Int64
}

func (b *breakingBody) Read(p []byte) (int, error) {
	if b.left == 0 {
		b.breaks.Add(1)
		return 0, errors.New("broken on purpose")
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.left)])
	b.left -= int64(n)
	return n, err
}

// join starts one more node.
func (f *federation) join(flags ...string) {
	f.add(f.t.TempDir(), flags...)
	f.last().Start()
}

// awaitExecutor waits until the node has heard of an executor of processes at any node.
func (n *Node) awaitExecutor() {
	eventually(n.t, "an executor to be known", func() bool {
		var answer struct{ Nodes []struct{ Kinds []string } }
		n.do("GET", "/federation/nodes", nil).into(n.t, &answer)
		return slices.ContainsFunc(answer.Nodes, func(node struct{ Kinds []string }) bool { return slices.Contains(node.Kinds, ivoa.KindProcess) }) &&
			n.starling("run", "--", "true").status == 0
	})
}

// scratchDir is a temporary directory that may hold read-only ones.
func scratchDir(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "d")
	require.NoError(t, os.Mkdir(dir, 0o755))
	t.Cleanup(func() { assert.NoError(t, tree.RemoveAll(dir)) })
	return dir
}

// A random tree is the same after every way into a session and out of it: sent to one node, run at
// another, with transfers broken at random.
func TestPromise14ATreeArrivesAsItWas(t *testing.T) {
	for seed, executor := range []string{"built-in", "remote"} {
		t.Run(executor, func(t *testing.T) {
			t.Parallel()
			f := federate(t, 1, "--executors", "")
			hers := f.nodes[0]
			if executor == "built-in" {
				f.join("--set", "executor.process.bubblewrap=always")
			} else {
				f.join("--executors", "")
				f.last().remote(newFlakyProxy(t, f.last().URL, 7).URL).start()
			}
			hers.awaitExecutor()
			line := newFlakyProxy(t, hers.URL, uint64(seed))
			succeed := func(args ...string) {
				t.Helper()
				got := hers.starling(append([]string{"--node", line.URL}, args...)...)
				require.Zero(t, got.status, "starling %q\n%s", args, got.err)
			}
			for round := range 2 {
				sent, got := scratchDir(t), scratchDir(t)
				treetest.Fill(t, filepath.Join(sent, "t"), uint64(2*seed+round), 30)
				want := treetest.Read(t, filepath.Join(sent, "t"))
				name := fmt.Sprint("tree", round)
				home := "starling://a/home/" + name + "/"
				same := func(way, dir string) {
					t.Helper()
					assert.Equal(t, want, treetest.Read(t, dir), way)
				}

				succeed("run", "--name", name, "--data", filepath.Join(sent, "t"), "--output", "/output="+home, "--download", got+"/1", "--", "cp", "-a", "/input/t", "/output/")
				same("--data, then --download", got+"/1/output/t")
				succeed("files", name, "--get", "output/t", "-d", got+"/2")
				same("files --get", got+"/2/output/t")
				succeed("run", "--data", home+"t/", "--output", "/output", "--download", got+"/3", "--", "cp", "-a", "/input/t", "/output/")
				same("to a home, and from there", got+"/3/output/t")
				succeed("run", "--workdir", sent, "--sync", "--", "cp", "-a", "t", "copy")
				same("--workdir, then --sync", sent+"/copy")
				same("the original", sent+"/t")
			}
			assert.Greater(t, line.breaks.Load(), int64(10))
		})
	}
}

func TestPromise14MoreFilesThanACompletionListsComeBack(t *testing.T) {
	t.Parallel()
	f := federate(t, 1, "--executors", "")
	f.join("--executors", "")
	hers, got := f.nodes[0], t.TempDir()
	f.last().remote(f.last().URL).start()
	hers.awaitExecutor()

	ran := hers.starling("run", "--name", "many", "--download", got, "--", "sh", "-c", "seq 10500 | split -l 1 -a 5 -d")

	require.Zero(t, ran.status, ran.err)
	assert.Contains(t, ran.err, "10500 files")
	names, err := os.ReadDir(got)
	require.NoError(t, err)
	assert.Len(t, names, 10500)
	last, err := os.ReadFile(filepath.Join(got, "x10499"))
	require.NoError(t, err)
	assert.Equal(t, "10500\n", string(last))
	assert.Regexp(t, `(?s)x00000.*x10499`, hers.starling("files", "many").out, "the list has all pages")
}

func TestPromise14TheDownloadOfAnArrayFailsWhileASiteIsAway(t *testing.T) {
	t.Parallel()
	f := federate(t, 1, "--executors", "")
	f.join()
	hers := f.nodes[0]
	hers.awaitExecutor()
	require.Zero(t, hers.starling("run", "--name", "fit", "--array", "1-2", "--", "touch", "made").status)
	require.Zero(t, hers.starling("files", "fit", "--download", t.TempDir()).status)

	f.last().Stop()

	got := hers.starling("files", "fit", "--download", t.TempDir())
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "only 0 of 2 runs can be reached")
}
