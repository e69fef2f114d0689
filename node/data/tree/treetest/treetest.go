// Package treetest makes random trees for tests, and reads directories back to compare them. It
// uses the standard library alone for that, so that it shares no mistake with package tree.
package treetest

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// SparseSize is the size of the sparse files that Fill makes, in bytes.
const SparseSize = 3 << 20

// Fill puts so many random entries into a directory: odd names, modes and times, links of all
// sorts, and empty, large and sparse files. Links lead to nothing outside of it.
func Fill(t require.TestingT, dir string, seed uint64, entries int) {
	random := rand.New(rand.NewPCG(seed, 0))
	names := []string{"a", "a-b", "a.b", "a b", "table.dat", ".hidden", "-rf", "é", "\xe9", "a\tb", "a%09b", "two\nlines", "50%", "q?#&", `back\slash`, strings.Repeat("long", 60)}
	require.NoError(t, os.MkdirAll(dir, 0o755))
	directories, made := []string{dir}, []string(nil)
	for len(made) < entries {
		path := filepath.Join(pick(random, directories), pick(random, names))
		if _, err := os.Lstat(path); err == nil || len(path) > len(dir)+1000 {
			continue
		}
		switch kind := random.IntN(10); {
		case kind < 3 || len(made) == len(names)-1: // so that names never run out
			require.NoError(t, os.Mkdir(path, 0o700))
			directories = append(directories, path)
		case kind < 5:
			require.NoError(t, os.Symlink(pick(random, []string{"", "./"})+pick(random, names), path))
		default:
			writeFile(t, random, path)
		}
		made = append(made, path)
	}
	for _, path := range slices.Backward(made) {
		info, err := os.Lstat(path)
		require.NoError(t, err)
		if info.IsDir() {
			require.NoError(t, os.Chmod(path, pick(random, []fs.FileMode{0o755, 0o700, 0o775, 0o555})))
		} else if info.Mode().IsRegular() {
			require.NoError(t, os.Chmod(path, pick(random, []fs.FileMode{0o644, 0o600, 0o400, 0o755, 0o666})))
		}
		at := unix.NsecToTimespec(random.Int64N(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()))
		require.NoError(t, unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{at, at}, unix.AT_SYMLINK_NOFOLLOW))
	}
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func writeFile(t require.TestingT, random *rand.Rand, path string) {
	content := make([]byte, pick(random, []int{0, 1, 1, 100, 511, 512, 5000, 5000, 70_000, 1<<20 + 1}))
	for i := range content {
		content[i] = byte(1 + random.IntN(255))
	}
	require.NoError(t, os.WriteFile(path, content, 0o600))
	if len(content) < 1000 && random.IntN(6) == 0 {
		require.NoError(t, os.Truncate(path, SparseSize))
	}
}

// Read describes everything below a directory, by path: kind, mode, time, and content or target.
// Files that are mostly holes are marked as sparse.
func Read(t require.TestingT, dir string) map[string]string {
	found := map[string]string{}
	require.NoError(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == dir {
			return err
		}
		text := fmt.Sprint(info.Mode(), " ", info.ModTime().UnixNano())
		switch {
		case info.Mode()&fs.ModeSymlink != 0:
			target, err := os.Readlink(path)
			require.NoError(t, err)
			text += " -> " + target
		case info.Mode().IsRegular():
			content, err := os.ReadFile(path)
			require.NoError(t, err)
			text += fmt.Sprintf(" %d %x", len(content), sha256.Sum256(content))
			if info.Size() >= SparseSize && info.Sys().(*syscall.Stat_t).Blocks*512 < info.Size()/2 {
				text += " sparse"
			}
		}
		found[path[len(dir)+1:]] = text
		return nil
	}))
	return found
}
