package program

import (
	"flag"
	"fmt"
	"hash/adler32"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/ruciotest"
)

var datasetFiles = flag.Int("files", 2500, "how many files the large dataset has")

// element is a storage element that serves a directory.
type element struct {
	name, dir, url string
	fetches        atomic.Int64 // of whole files
}

func (e *element) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Range") == "" {
		e.fetches.Add(1)
	}
	if strings.Contains(r.URL.Path, "embargoed") {
		http.Error(w, "not yet", http.StatusForbidden)
		return
	}
	http.ServeFile(w, r, filepath.Join(e.dir, r.URL.Path))
}

// lake is a Rucio with the elements NEAR and FAR.
type lake struct {
	t         *testing.T
	rucio     *ruciotest.Server
	url       string
	near, far *element
}

func newLake(t *testing.T) *lake {
	l := &lake{t: t, rucio: ruciotest.New(), near: &element{name: "NEAR"}, far: &element{name: "FAR"}}
	serve := func(h http.Handler) string {
		server := httptest.NewServer(h)
		t.Cleanup(server.Close)
		return server.URL
	}
	for _, e := range []*element{l.near, l.far} {
		e.dir, e.url = t.TempDir(), serve(e)
		l.rucio.Add(ruciotest.Element{Name: e.name, URL: e.url})
	}
	l.url = serve(l.rucio)
	return l
}

// put adds a file to the dataset ska:obs, and returns where its copies lie.
func (l *lake) put(name, content string, at ...*element) (paths []string) {
	f := ruciotest.File{ID: ruciotest.ID{Scope: "ska", Name: name}, Bytes: int64(len(content)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))), Copies: map[string]string{}}
	for _, e := range at {
		f.Copies[e.name] = ""
	}
	l.rucio.Put(f)
	l.rucio.Collect(ruciotest.ID{Scope: "ska", Name: "obs"}, f.ID)
	places, _, _ := l.rucio.Places(f.ID)
	for _, e := range at {
		for _, p := range places {
			if p.Element == e.name {
				paths = append(paths, filepath.Join(e.dir, strings.TrimPrefix(p.URLs[0], e.url)))
			}
		}
	}
	for _, path := range paths {
		require.NoError(l.t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(l.t, os.WriteFile(path, []byte(content), 0o644))
	}
	return paths
}

// catalogue configures a node that knows the lake.
func (l *lake) catalogue() string {
	return fmt.Sprintf("catalogues: [{name: ska, kind: rucio, url: %q}]\ntransfers: {catalogues: 30s}\n", l.url)
}

// site configures the node beside NEAR. With a directory, it has NEAR on its file system.
func (l *lake) site(directory string) string {
	return l.catalogue() + fmt.Sprintf("storageElements: [{name: NEAR, bandwidth: 1 GB/s, url: %q, directory: %q}]\n", l.near.url, directory)
}

// startConfigured starts a node with more in its configuration file.
func startConfigured(t *testing.T, configuration string, flags ...string) *Node {
	n := newNode(t, filepath.Join(t.TempDir(), "data"), flags...)
	require.NoError(t, os.WriteFile(n.Data+".yaml", []byte(prices+configuration), 0o600))
	n.Start()
	return n
}

// explains waits until the record has caught up with a session, and its explanation says something.
func (n *Node) explains(session, text string) {
	n.t.Helper()
	eventually(n.t, "the explanation to say "+text, func() bool { return strings.Contains(oneLine(n.must("explain", session)), text) })
}

// The list of the files travels from the node that is asked to the one that runs the session. Another
// number of files: go test ./deploy/test/program -run LargeDataset -v -files 100000
func TestALargeDatasetIsReadAtTheSiteThatHasIt(t *testing.T) {
	t.Parallel()
	l, files, bytes := newLake(t), *datasetFiles, 0
	for i := range files {
		content := strings.Repeat("x", 1+i%977)
		l.put(fmt.Sprintf("obs/%d.ms/table.f%d", i/50, i%50), content, l.near)
		bytes += len(content)
	}
	f, dir := &federation{t: t}, t.TempDir()
	for _, configuration := range []string{l.catalogue(), l.site(l.near.dir)} {
		f.add(dir, "--set", "placement.deadline=1m")
		require.NoError(t, os.WriteFile(filepath.Join(dir, "node.yaml"), []byte(prices+configuration), 0o600))
		f.last().Start()
	}
	f.allVote()
	a, b := f.nodes[0], f.nodes[1]

	began := time.Now()
	said := a.starling("run", "--verbose", "--name", "large", "--site", b.name(), "--data", "ska:obs", "--", "sh", "-c", "find /input -type f | wc -l; find /input -type f -exec cat {} + | wc -c")
	t.Logf("%d files took %v", files, time.Since(began))
	require.Zero(t, said.status, said.err)
	assert.Equal(t, fmt.Sprintf("%d\n%d\n", files, bytes), said.out)
	assert.Contains(t, oneLine(said.err), fmt.Sprintf("read in place from NEAR, without a copy; %d smaller files are copied", files-900))
	assert.EqualValues(t, files-900, l.near.fetches.Load())
	a.explains("large", fmt.Sprintf("(%d files) from NEAR", files))
}

func TestPromise14OtherReplicasAreTriedAndAllFailuresAreNamed(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.put("whole", "1", l.near, l.far)
	require.NoError(t, os.Remove(l.put("lost", "2", l.near, l.far)[0]))
	damaged := l.put("damaged", "3", l.near, l.far)
	require.NoError(t, os.WriteFile(damaged[0], []byte("!"), 0o644))
	n := startConfigured(t, l.site(""))
	assert.Equal(t, "321", n.must("run", "--data", "ska:obs", "--", "sh", "-c", "cat /input/*"))
	assert.EqualValues(t, 2, l.far.fetches.Load())
	assert.Equal(t, "2", n.must("run", "--data", "ska:lost", "--", "cat", "/input/lost"))

	require.NoError(t, os.Remove(damaged[1]))
	said := n.starling("run", "--data", "ska:obs", "--", "true")
	assert.Equal(t, 1, said.status)
	assert.Contains(t, oneLine(said.err), "its Adler-32 is")
	assert.Contains(t, oneLine(said.err), "404 Not Found")
}

func TestPromise8OnlyWhatTheServerGivesIsReadInPlace(t *testing.T) {
	t.Parallel()
	l, outside := newLake(t), filepath.Join(t.TempDir(), "outside")
	l.put("public", "for all", l.near)
	l.put("embargoed", "secret", l.near)
	staged, led := l.put("staged", "linked", l.near)[0], l.put("led", "copied", l.near)[0]
	for link, target := range map[string]string{staged: filepath.Join(l.near.dir, "pool"), led: outside} {
		require.NoError(t, os.Rename(link, target))
		require.NoError(t, os.Symlink(target, link))
	}
	n := startConfigured(t, l.site(l.near.dir))

	assert.Equal(t, "for alllinked", n.must("run", "--name", "two", "--data", "ska:public", "--data", "ska:staged", "--", "sh", "-c", "cat /input/*"))
	assert.Zero(t, l.near.fetches.Load())
	n.explains("two", "13 bytes are read in place from NEAR")

	said := n.starling("run", "--data", "ska:embargoed", "--", "cat", "/input/embargoed")
	assert.Equal(t, 1, said.status)
	assert.Empty(t, said.out)
	assert.Contains(t, oneLine(said.err), "403 Forbidden")

	before := l.near.fetches.Load()
	assert.Equal(t, "copied", n.must("run", "--data", "ska:led", "--", "cat", "/input/led"))
	assert.Equal(t, before+1, l.near.fetches.Load(), "a link that leads out of the storage isn't followed")
}

func TestAStoreIsReadInPlaceWhateverItsSize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "obs.ms"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "obs.ms/table"), nil, 0o644))
	require.NoError(t, os.Truncate(filepath.Join(dir, "obs.ms/table"), 10e12))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "model"), []byte("sky\n"), 0o644))
	n := startConfigured(t, fmt.Sprintf("stores: [{name: survey, directory: %q, inPlace: true}, {name: copied, directory: %[1]q}]", dir))

	said := n.starling("run", "--verbose", "--data", "starling://test/survey/obs.ms/", "--data", "starling://test/survey/model", "--",
		"sh", "-c", "ls /input; stat -c %s /input/obs.ms/table; cat /input/model; touch /input/obs.ms/new 2>/dev/null || echo read-only")
	assert.Equal(t, "model\nobs.ms\n10000000000000\nsky\nread-only\n", said.out, said.err)
	assert.Contains(t, oneLine(said.err), "9.1 TiB are read in place from store survey")

	said = n.starling("run", "--data", "starling://test/copied/obs.ms/", "--", "true")
	assert.Equal(t, 1, said.status)
	assert.Contains(t, said.err, "storage")
}

func TestPromise11AFileOverTheSitesLimitIsRefusedAtTheAsk(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.put("large", strings.Repeat("x", 3000), l.far)
	l.put("small", "x", l.far)
	n := startConfigured(t, l.site(""), "--set", "executor.staging.maxBytes=2KiB")
	said := n.starling("offers", "--data", "ska:obs", "--", "true")
	assert.Equal(t, 1, said.status)
	assert.Contains(t, oneLine(said.out+said.err), "has a file of 2.9 KiB, but this site doesn't fetch files larger than 2 KiB (executor.staging.maxBytes)")
	n.must("run", "--data", "ska:small", "--", "true")
}
