package house

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// maxFileSize is in bytes. Every clone carries a committed file for ever, even after its deletion.
const maxFileSize = 1_000_000

func TestNoTrackedFileIsLargerThanOneMegabyte(t *testing.T) {
	assert.Empty(t, largeFiles(t, root), "generate these files in a test, or make them smaller")
}

func TestALargeFileIsFoundWithoutGit(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "bin"), 0o755))
	for name, size := range map[string]int{"fits": maxFileSize, "cube": maxFileSize + 1, "bin/starling": maxFileSize + 1} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), make([]byte, size), 0o644))
	}
	assert.Equal(t, []string{"cube"}, largeFiles(t, dir))
}

// largeFiles lists the tracked files above the limit.
func largeFiles(t *testing.T, dir string) (large []string) {
	isTracked := trackedIn(dir)
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path == ".git":
			return fs.SkipDir
		case entry.IsDir() || !isTracked(path):
			return nil
		}
		info, err := entry.Info()
		if err == nil && info.Size() > maxFileSize {
			large = append(large, path)
		}
		return err
	}))
	return large
}

// trackedIn asks git. Where git can't answer, as in an unpacked archive, all files count except those that make builds.
func trackedIn(dir string) func(path string) bool {
	listed, err := exec.Command("git", "-C", dir, "ls-files", "-z").Output()
	if err != nil || len(listed) == 0 {
		return func(path string) bool { return !within(path, "bin") && !within(path, "dist") }
	}
	tracked := strings.Split(string(listed), "\x00")
	return func(path string) bool { return slices.Contains(tracked, path) }
}
