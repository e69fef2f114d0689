package consensustest

import (
	"fmt"
	"hash/crc32"
	"os"
	"testing"
)

// memoryFiles is where files are kept in memory, on machines that have such a place.
const memoryFiles = "/dev/shm"

// TempRoot is the parent for temporary directories that no test owns: in memory where there is room, as for Dir.
func TempRoot() string {
	if roomy(memoryFiles) {
		return memoryFiles
	}
	return os.TempDir()
}

// Dir is a new directory for the files of a test: in memory where there is room, since flushes to a busy disk take
// longer than all else in a test. Benchmarks, which measure the disk, get one there.
//
// As with t.TempDir, the first call registers the removal of all the test's directories. So a cleanup that is
// registered after it can stop nodes whose directories are made later.
func Dir(t testing.TB) string {
	t.Helper()
	if _, measures := t.(*testing.B); measures || !roomy(memoryFiles) {
		return t.TempDir()
	}
	parent := fmt.Sprintf("%s/starling-test-%d-%x", memoryFiles, os.Getpid(), crc32.ChecksumIEEE([]byte(t.Name())))
	if os.Mkdir(parent, 0o700) == nil {
		t.Cleanup(func() {
			if err := os.RemoveAll(parent); err != nil {
				t.Error(err)
			}
		})
	}
	dir, err := os.MkdirTemp(parent, "")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
