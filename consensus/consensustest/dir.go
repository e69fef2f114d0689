package consensustest

import (
	"os"
	"sync"
	"testing"
)

// memoryFiles is where files are kept in memory, on machines that have such a place.
const memoryFiles = "/dev/shm"

// roots has the parent of each running test's directories.
var roots = struct {
	sync.Mutex
	byTest map[testing.TB]string
}{byTest: map[testing.TB]string{}}

// Dir is a new directory for the files of a test: in memory where there is room, since flushes to a busy disk take
// longer than all else in a test. Benchmarks, which measure the disk, get one there.
//
// As with t.TempDir, the first call registers the removal of all the test's directories. So a cleanup that is
// registered after it can stop nodes whose directories are made later.
func Dir(t testing.TB) string {
	t.Helper()
	roots.Lock()
	defer roots.Unlock()
	if roots.byTest[t] == "" {
		roots.byTest[t] = newRoot(t)
		t.Cleanup(func() {
			roots.Lock()
			defer roots.Unlock()
			delete(roots.byTest, t)
		})
	}
	dir, err := os.MkdirTemp(roots.byTest[t], "")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func newRoot(t testing.TB) string {
	t.Helper()
	if _, measures := t.(*testing.B); measures || !roomy(memoryFiles) {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(memoryFiles, "starling-test-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
