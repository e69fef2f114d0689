package executortest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// live are the claims about directories of the node's machine that volumes are.
func live() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"DirectoryIsSharedLive":               testLive,
		"SharedDirectoryHasALimit":            testLiveLimit,
		"NoLinkLeadsOutOfASharedDirectory":    testLiveLink,
		"NoVolumeIsTakenFromASharedDirectory": testLiveInnerVolume,
	}
}

// testLive has a program read and write a directory that others have, too.
func testLive(t *testing.T, w *world) {
	root := t.TempDir()
	shared := filepath.Join(root, "runs/7")
	require.NoError(t, os.MkdirAll(shared, 0o777))
	require.NoError(t, os.Chmod(shared, 0o777))
	require.NoError(t, os.WriteFile(filepath.Join(shared, "in"), []byte("theirs"), 0o644))
	done := w.share(t, root, "runs/7/", "read:/shared/in", "write:/shared/out:ours")
	assert.Equal(t, "theirs", printed(t, done))
	text, err := os.ReadFile(filepath.Join(shared, "out"))
	require.NoError(t, err)
	assert.Equal(t, "ours", string(text))
	assert.FileExists(t, filepath.Join(shared, "in"), "what was shared stays")
}

// All that lies there counts as long as a program runs.
func testLiveLimit(t *testing.T, w *world) {
	root := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(root, "theirs"), make([]byte, 2<<20), 0o644))
	require.NoError(t, os.Mkdir(filepath.Join(root, "runs"), 0o777))
	done := w.shareLive(t, despatch.Live{Location: "starling://here/home/runs/", Root: root, Path: "runs/", Limit: 1 << 20}, "saves:/shared/saved")
	require.Equal(t, despatch.Failed, done.Outcome)
	assert.Contains(t, done.Failure.Message, "starling://here/home/runs/ is full: it uses 2 MiB of the 1 MiB")
}

// Programs that have had a directory may have left links in it.
func testLiveLink(t *testing.T, w *world) {
	root, others := t.TempDir(), t.TempDir()
	require.NoError(t, os.Symlink(others, filepath.Join(root, "runs")))
	require.NoError(t, os.Mkdir(filepath.Join(others, "7"), 0o777))
	done := w.share(t, root, "runs/7/", "write:/shared/out:ours")
	assert.Equal(t, despatch.Failed, done.Outcome)
	assert.NoFileExists(t, filepath.Join(others, "7/out"))
}

// Any job could put a link there while it is being mounted.
func testLiveInnerVolume(t *testing.T, w *world) {
	root := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(root, "inner"), 0o777))
	require.NoError(t, os.WriteFile(filepath.Join(root, "inner/theirs"), nil, 0o644))
	d := Despatch("a", w.Does(nil, "read:/shared/inner/theirs"))
	d.Sequence[0].Run.Volumes = []despatch.Volume{
		{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: root}}, {Path: "/shared/inner", Mode: despatch.ReadWrite},
	}
	w.start(t)
	w.Enqueue(d)
	assert.Equal(t, despatch.Failed, w.completed(t, "a").Outcome)
}

// share performs a program that has a directory of the machine at /shared.
func (w *world) share(t *testing.T, root, path string, steps ...string) despatch.Completion {
	return w.shareLive(t, despatch.Live{Root: root, Path: path}, steps...)
}

func (w *world) shareLive(t *testing.T, live despatch.Live, steps ...string) despatch.Completion {
	d := Despatch("a", w.Does(nil, steps...))
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/shared", Mode: despatch.ReadWrite, Live: &live}}
	w.start(t)
	w.Enqueue(d)
	return w.completed(t, "a")
}
