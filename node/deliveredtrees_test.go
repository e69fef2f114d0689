package node

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/catalogue/s3/s3test"
	"starling/node/data/catalogue/vospace/vospacetest"
	"starling/node/data/tree"
	"starling/node/data/tree/treetest"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// writesTree runs a task that sends /out/run to a location, and whose program is fill. It returns
// the session, and the directory on disk.
func (w *world) writesTree(location string, fill func(dir string)) (*ivoa.Session, string) {
	t := w.t
	s := w.accepted(alice, request(1, sending(ivoa.TaskResult{Path: "/out/run", Location: ivoa.ParseLocation(location)})))
	d := w.takeWork()
	work := filepath.Join(w.options.Areas[0], d.HistoryRef)
	t.Cleanup(func() {
		assert.NoError(t, tree.RemoveAll(work))
		assert.NoError(t, tree.RemoveAll(w.options.Home))
	})
	require.NoError(t, os.MkdirAll(work+"/out/run", 0o750))
	fill(work + "/out/run")
	var text bytes.Buffer
	manifest := tree.NewManifestWriter(&text)
	require.NoError(t, tree.Walk(work, tree.Visitor{Enter: func(n *tree.Node) error {
		e, err := n.Entry()
		require.NoError(t, err)
		if e.Kind == tree.File {
			content, err := os.ReadFile(filepath.Join(work, e.Path))
			require.NoError(t, err)
			e.SHA256 = sumOf(string(content))
		}
		return manifest.Add(e)
	}}))
	require.NoError(t, manifest.Flush())
	require.NoError(t, os.WriteFile(work+"/manifest", text.Bytes(), 0o600))
	c := completion(d, despatch.Completed)
	c.Manifest = &despatch.Manifest{
		File:   despatch.File{Name: "manifest", Location: "file://" + work + "/manifest", Bytes: int64(text.Len()), SHA256: sumOf(text.String())},
		Places: []despatch.File{{Location: "file://" + work}},
	}
	_, err := w.complete(d, c)
	require.NoError(t, err)
	return s, work + "/out/run"
}

func (w *world) alicesHome() string {
	found, err := filepath.Glob(filepath.Join(w.options.Home, "alice.*"))
	require.NoError(w.t, err)
	require.Len(w.t, found, 1)
	return found[0]
}

func (w *world) allMessages(s *ivoa.Session) string {
	var all []string
	for _, m := range w.session(s).Meta.Messages {
		all = append(all, m.Text)
	}
	return strings.Join(all, "\n")
}

// withPeerStore returns a node that can send results to b. Nodes of a field share no record, so what
// it sends there is taken by itself, unless answer has answered.
func withPeerStore(t *testing.T, answer func(http.ResponseWriter, *http.Request) bool) *world {
	f := newField(t, []identity.NodeName{"a", "b"}, withResults)
	a := f.worlds["a"]
	a.runTasks()
	f.lie("b", func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case strings.HasSuffix(r.URL.Path, fanout.GrantRoute):
			f.grantsItself("a", "b", w, r)
		case r.URL.Path != fanout.BatchPath && r.URL.Path != fanout.ResultPath:
			return false
		case answer(w, r):
		case r.URL.Path == fanout.BatchPath:
			fanout.TakingBatches(a.StageOut).ServeHTTP(w, r)
		default:
			fanout.Taking(a.StageOut).ServeHTTP(w, r)
		}
		return true
	})
	return a
}

// grantsItself has a node answer the request for a grant that it has sent to another.
func (f *field) grantsItself(node, other identity.NodeName, w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(body), "://"+string(other), "://"+string(node))))
	f.serve(f.worlds[node].Broker, node, w, r)
}

// Any tree arrives in a home as it was written, at this node and at another, in a few requests.
func TestPromise14ResultsArriveWholeInAStore(t *testing.T) {
	for seed, node := range []string{"a", "b"} {
		var requests atomic.Int32
		w := withPeerStore(t, func(http.ResponseWriter, *http.Request) bool { requests.Add(1); return false })
		s, dir := w.writesTree("starling://"+node+"/home/new/run", func(dir string) { treetest.Fill(t, dir, uint64(seed), 150) })
		w.until(s, ivoa.SessionCompleted)
		assert.Equal(t, treetest.Read(t, filepath.Dir(dir)), treetest.Read(t, w.alicesHome()+"/new"))
		assert.Less(t, requests.Load(), int32(5))
	}
}

// mixed writes one entry of each kind.
func mixed(t *testing.T) func(string) {
	return func(dir string) {
		require.NoError(t, os.Mkdir(dir+"/empty", 0o755))
		require.NoError(t, os.Symlink("z", dir+"/link"))
		require.NoError(t, os.Symlink("nothing", dir+"/dangling"))
		require.NoError(t, unix.Mkfifo(dir+"/pipe", 0o600))
		require.NoError(t, os.WriteFile(dir+"/z", []byte("last"), 0o600))
	}
}

func TestPromise14WhatATargetCannotHoldIsNamed(t *testing.T) {
	check := func(w *world, location string) {
		s, _ := w.writesTree(location, mixed(t))
		w.until(s, ivoa.SessionFailed)
		for _, said := range []string{"/out/run/dangling (a link to nothing)", "/out/run/empty (an empty directory)", "/out/run/pipe (it is a named pipe"} {
			assert.Contains(t, w.lastMessage(s), said)
		}
		assert.Contains(t, w.allMessages(s), "links were replaced by their targets: /out/run/link")
		assert.Equal(t, 1, strings.Count(w.allMessages(s), "doesn't keep the modes and times"))
	}
	there := newReceiver(t, nil)
	check(newSender(t), there.URL+"/run")
	assert.Equal(t, "last", there.arrived["/run/link"][0])
	assert.Equal(t, "last", there.arrived["/run/z"][0])

	older := withPeerStore(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == fanout.BatchPath {
			http.NotFound(w, r)
		}
		return r.URL.Path == fanout.BatchPath
	})
	since := scheduling.InstantOf(time.Now().Add(time.Hour)) // not Forever, which the node replaces when it starts
	require.NoError(t, older.options.Store.Submit(func(tx *store.Tx) error { return tx.PutGrantsSince(since) }, nil).Wait())
	check(older, "starling://b/home/run")
	assert.Equal(t, []string{"last", "last"}, []string{older.inHome("run/link"), older.inHome("run/z")})
}

func TestEmptyDirectoriesArriveInBucketsAndVOSpaces(t *testing.T) {
	bucket, space := s3test.New(t), vospacetest.New(t)
	bucket.Open = true
	for _, location := range []string{"s3+" + bucket.URL + "/bucket/run", "vos://example.org~vospace/home/ada/run"} {
		w := newSender(t, func(o *site.Options) {
			o.Outbound.RootCAs = x509.NewCertPool()
			o.Outbound.RootCAs.AddCert(bucket.Certificate())
			o.Results.VOSpaces = map[string]string{space.Authority: space.URL + "/vospace"}
		})
		s, _ := w.writesTree(location, func(dir string) { require.NoError(t, os.MkdirAll(dir+"/a/empty", 0o755)) })
		w.until(s, ivoa.SessionCompleted)
	}
	assert.Equal(t, []string{"run/a/empty/"}, bucket.Keys())
	assert.True(t, space.HasDirectory("home/ada/run/a/empty"))
}

// An executor doesn't wait for an input that another node will never have.
func TestAnInputThatIsGoneAtAnotherNodeFailsAtOnce(t *testing.T) {
	f := withHomes(t, "a", "b")
	a, b := f.worlds["a"], f.worlds["b"]
	a.keeps(alice, "x", "text")
	b.acceptedHere(alice, request(1, reads(homeAt("a", "x").Location().Unredacted(), ivoa.ReadOnly)))
	f.mu.Lock()
	f.lie("a", func(w http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, fanout.GrantRoute) {
			f.grantsItself("b", "a", w, r)
			return true
		}
		if r.URL.Path == fanout.LendPath { // b's record has the hold, and its home no such file
			r.URL.RawQuery = strings.Replace(r.URL.RawQuery, "%2Fa%2F", "%2Fb%2F", 1)
			fanout.LendingStored(b.Staging).ServeHTTP(w, r)
		}
		return r.URL.Path == fanout.LendPath
	})
	f.mu.Unlock()
	ref, err := identity.ParseUUID(b.takeWork().HistoryRef)
	require.NoError(t, err)
	_, err = b.Staging.Staged(t.Context(), builtIn, ref, "stage-1")
	assert.Equal(t, problem.CodeGone, codeOf(err))
	assert.ErrorContains(t, err, `there is no "x"`)
}

func TestOneRefusedFileOfABatchKeepsNoOtherBack(t *testing.T) {
	w := newSender(t)
	w.keeps(alice, "run/7/in the way", "x")
	s, _ := w.writesTree("starling://test/home/run", func(dir string) {
		for i := range 20 {
			require.NoError(t, os.WriteFile(fmt.Sprint(dir, "/", i), []byte("new"), 0o600))
		}
	})
	w.until(s, ivoa.SessionFailed)
	assert.Contains(t, w.lastMessage(s), "1 of 20 files were not sent: /out/run/7")
	assert.Equal(t, []string{"new", "new"}, []string{w.inHome("run/6"), w.inHome("run/8")})

	require.NoError(t, os.RemoveAll(w.alicesHome()+"/run"))
	_, err := w.Sessions.SendResults(t.Context(), alice, id(t, s))
	require.NoError(t, err)
	require.Eventually(t, func() bool { return strings.Contains(w.lastMessage(s), "all results have arrived") }, 20*time.Second, 10*time.Millisecond)
	assert.Equal(t, []string{"", "new"}, []string{w.inHome("run/6"), w.inHome("run/7")}, "only the missing one is sent again")
}

func TestALargeResultResumesAtAnotherNode(t *testing.T) {
	const size, perTry = 20 << 20, 12 << 20
	w := withPeerStore(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.ContentLength > perTry {
			r.Body = io.NopCloser(io.MultiReader(io.LimitReader(r.Body, perTry), iotest.ErrReader(errCut)))
		}
		return false
	})
	s, dir := w.writesTree("starling://b/home/run", func(dir string) {
		require.NoError(t, os.WriteFile(dir+"/cube", bytes.Repeat([]byte("cubes"), size/5), 0o640))
	})
	w.until(s, ivoa.SessionCompleted)
	assert.Equal(t, treetest.Read(t, dir), treetest.Read(t, w.alicesHome()+"/run"))
}
