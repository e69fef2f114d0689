package work

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor"
)

// allocate makes a file that takes so many bytes of the disk.
func allocate(t *testing.T, path string, mode uint32, bytes int64) {
	t.Helper()
	file, err := os.Create(path)
	require.NoError(t, err)
	defer file.Close()
	require.NoError(t, unix.Fallocate(int(file.Fd()), mode, 0, bytes))
}

// fill runs a session with a storage of 1 GiB at /a and at /b, and files of so many bytes.
func fill(t *testing.T, booked int64, files map[string]int64) *despatch.Failure {
	t.Helper()
	d := keeping("first", despatch.Storage{Name: "cubes"})
	d.Resources.Storage, d.Sequence = booked, d.Sequence[:1] // without reading the files for checksums
	id := d.Storage[0].ID
	d.Sequence[0].Run.Volumes = []despatch.Volume{
		{Path: "/a", Mode: despatch.ReadWrite, Storage: id}, {Path: "/b", Mode: despatch.ReadWrite, Storage: id}, {Path: "/a/other", Mode: despatch.ReadWrite},
	}
	return perform(t, newArea(t), d, func(a *Attempt) {
		require.NoError(t, os.WriteFile(a.Dir.Join(StdoutFile), []byte("done\n"), 0o600))
		for name, bytes := range files {
			allocate(t, filepath.Join(a.Dir.Work(), name), 0, bytes)
		}
	}).Failure
}

func TestAFileOfExactlyTheBookedSizeFits(t *testing.T) {
	assert.Nil(t, fill(t, 1, map[string]int64{"a/cube": 1 << 30}))
}

func TestAStorageCountsAllItsVolumesAndNoOthers(t *testing.T) {
	assert.Nil(t, fill(t, 2, map[string]int64{"a/one": 600 << 20, "a/other/two": 600 << 20}))
	failure := fill(t, 2, map[string]int64{"a/one": 600 << 20, "b/two": 600 << 20})
	require.NotNil(t, failure)
	assert.Equal(t, executor.CodeSpace, failure.Code)
	assert.Equal(t, "storage cubes is full: it holds 1.17 GiB but its size is 1 GiB, so files may be incomplete; book at least 2 GiB (starling run --storage 2)", failure.Message)
}

func TestFilesCountByTheirLength(t *testing.T) {
	dir, elsewhere := t.TempDir(), t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	for i := range 100 {
		require.NoError(t, os.WriteFile(at(fmt.Sprint("small", i)), []byte("0123456789"), 0o600))
	}
	require.NoError(t, os.Mkdir(at("scratch"), 0o700))
	for _, name := range []string{"scratch/sparse", "sparse"} {
		require.NoError(t, os.WriteFile(at(name), nil, 0o600))
		require.NoError(t, os.Truncate(at(name), 1<<20))
	}
	allocate(t, filepath.Join(elsewhere, "big"), 0, 1<<20)
	require.NoError(t, os.Symlink(elsewhere, at("link")))
	used, _ := measure(t.Context(), dir, "scratch", nil)
	assert.Equal(t, usage{bytes: 1000 + 1<<20, entries: 104}, used)

	allocate(t, at("reserved"), unix.FALLOC_FL_KEEP_SIZE, 32<<20)
	used, _ = measure(t.Context(), dir, "scratch", nil)
	assert.GreaterOrEqual(t, used.bytes, int64(32<<20))
}

func TestFilesCountAtAnyDepth(t *testing.T) {
	dir := t.TempDir()
	t.Cleanup(func() { assert.NoError(t, tree.RemoveAll(dir)) })
	t.Chdir(dir)
	const depth = 3000 // paths are longer than the kernel takes
	for range depth {
		require.NoError(t, os.Mkdir("d", 0o700))
		require.NoError(t, syscall.Chdir("d")) // for the test cache, os.Chdir walks up the whole path each time
	}
	require.NoError(t, os.WriteFile("deep", []byte("abc"), 0o600))
	used, byStorage := measure(t.Context(), dir, "", map[string]string{"d/d": "id"})
	assert.Equal(t, usage{bytes: 3, entries: depth + 1}, used)
	assert.Equal(t, map[string]int64{"id": 3}, byStorage)
}

func TestASlowMeasurementIsRepeatedSoonerWhenTheDiskFills(t *testing.T) {
	last := measurement{ended: time.Now(), took: 3 * time.Second, free: 100 << 30, left: 1 << 30}
	after := func(seconds time.Duration, free int64) bool {
		return last.due(last.ended.Add(seconds*time.Second), free<<30)
	}
	assert.False(t, after(59, 100))
	assert.True(t, after(60, 100))
	assert.False(t, after(11, 98))
	assert.True(t, after(12, 98))
}

func TestHardLinksInAHomeOrInScratchCountOnce(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "lib.so"), []byte("12345"), 0o600))
	require.NoError(t, os.Link(filepath.Join(dir, "lib.so"), filepath.Join(dir, "env.so")))
	home, _ := measure(t.Context(), dir, allScratch, nil)
	assert.EqualValues(t, 5, home.bytes)
	results, _ := measure(t.Context(), dir, "tmp", nil)
	assert.EqualValues(t, 10, results.bytes, "each name is sent as a file of its own")
}
