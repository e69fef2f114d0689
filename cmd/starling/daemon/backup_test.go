package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/node/data/tree"
)

func TestABackupIsThereWholeOrNotAtAll(t *testing.T) {
	data, backups := t.TempDir(), t.TempDir()
	db, err := bbolt.Open(SessionsPath(data), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())

	over, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = MakeBackup(over, data, filepath.Join(backups, "broken"), false)
	require.ErrorIs(t, err, context.Canceled)
	left, err := os.ReadDir(backups)
	require.NoError(t, err)
	assert.Empty(t, left, "it has users' secrets, and nobody would delete it")

	made, err := MakeBackup(t.Context(), data, filepath.Join(backups, "whole")+"/", false)
	require.NoError(t, err)
	assert.FileExists(t, SessionsPath(made.Directory))
}

// backUpAndRestore makes a node's data directory with a user's files, and returns where these are
// after a backup and a restore.
func backUpAndRestore(t *testing.T, fill func(dir string)) string {
	t.Helper()
	root := t.TempDir()
	t.Cleanup(func() { assert.NoError(t, tree.RemoveAll(root)) })
	data, backup, restored := filepath.Join(root, "data"), filepath.Join(root, "data", "backup"), filepath.Join(root, "restored")
	require.NoError(t, os.MkdirAll(filepath.Join(data, "home", "ada"), 0o700))
	db, err := bbolt.Open(SessionsPath(data), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	fill(filepath.Join(data, "home", "ada"))
	made, err := MakeBackup(t.Context(), data, backup, false)
	require.NoError(t, err)
	assert.Empty(t, made.Unreadable)
	_, err = Restore(t.Context(), backup, data, false)
	require.ErrorContains(t, err, "is not empty")
	again, err := Restore(t.Context(), backup, restored, false)
	require.NoError(t, err)
	assert.Equal(t, made.Files, again.Files)
	assert.FileExists(t, SessionsPath(restored))
	return filepath.Join(restored, "home", "ada")
}

func TestABackupHasDirectoriesOfAnyDepth(t *testing.T) {
	const depth = 3000 // paths are longer than the kernel takes
	descend := func(dir string, create bool) {
		t.Chdir(dir)
		for range depth {
			if create {
				require.NoError(t, os.Mkdir("d", 0o700))
			}
			require.NoError(t, syscall.Chdir("d")) // for the test cache, os.Chdir walks up the whole path each time
		}
	}
	restored := backUpAndRestore(t, func(dir string) {
		descend(dir, true)
		require.NoError(t, os.WriteFile("deep", []byte("here"), 0o600))
		require.NoError(t, os.Chdir(dir))
		require.NoError(t, os.WriteFile("later", nil, 0o600))
	})
	assert.FileExists(t, filepath.Join(restored, "later"))
	descend(restored, false)
	content, err := os.ReadFile("deep")
	require.NoError(t, err)
	assert.Equal(t, "here", string(content))
}

func TestABackupKeepsFilesAsTheyAre(t *testing.T) {
	modified := time.Date(2020, 2, 2, 0, 0, 0, 0, time.UTC)
	restored := backUpAndRestore(t, func(dir string) {
		cube := filepath.Join(dir, "cube")
		require.NoError(t, os.WriteFile(cube, []byte("header"), 0o600))
		require.NoError(t, errors.Join(os.Truncate(cube, 256<<20), os.Chmod(cube, 0o775), os.Chtimes(cube, modified, modified)))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "table.lock"), nil, 0o600))
		require.NoError(t, os.Symlink("cube", filepath.Join(dir, "link")))
	})
	assert.FileExists(t, filepath.Join(restored, "table.lock"))
	cube, err := os.Stat(filepath.Join(restored, "link"))
	require.NoError(t, err)
	assert.Equal(t, []any{int64(256 << 20), os.FileMode(0o775), modified}, []any{cube.Size(), cube.Mode(), cube.ModTime().UTC()})
	assert.Less(t, cube.Sys().(*syscall.Stat_t).Blocks*512, int64(1<<20), "it is sparse")
}

// A home's files expire when nobody has read them.
func TestABackupIsNoUseOfAFile(t *testing.T) {
	var original string
	read := time.Date(2020, 2, 2, 0, 0, 0, 0, time.UTC)
	backUpAndRestore(t, func(dir string) {
		original = filepath.Join(dir, "cube")
		require.NoError(t, os.WriteFile(original, []byte("planes"), 0o600))
		require.NoError(t, os.Chtimes(original, read, read))
	})
	var stat syscall.Stat_t
	require.NoError(t, syscall.Stat(original, &stat))
	assert.Equal(t, read.Unix(), stat.Atim.Sec)
}

func TestABackupDeletesOnlyItsOwnPartialCopy(t *testing.T) {
	data, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup")
	db, err := bbolt.Open(SessionsPath(data), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	require.NoError(t, os.MkdirAll(backup+".part/thesis", 0o700))
	_, err = MakeBackup(t.Context(), data, backup, false)
	require.ErrorContains(t, err, "backup.part is in the way")
	require.DirExists(t, backup+".part/thesis")

	require.NoError(t, os.WriteFile(backup+".part/.unfinished-backup", nil, 0o600))
	_, err = MakeBackup(t.Context(), data, backup, false)
	require.NoError(t, err, "a killed backup doesn't block the next")
	assert.NoDirExists(t, backup+"/thesis")
	assert.NoFileExists(t, backup+"/.unfinished-backup")
}

func TestABackupMakesTheDirectoriesAboveIt(t *testing.T) {
	data, backup := t.TempDir(), filepath.Join(t.TempDir(), "backups", "starling", "monday")
	db, err := bbolt.Open(SessionsPath(data), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	_, err = MakeBackup(t.Context(), data, backup, false)
	require.NoError(t, err)
	info, err := os.Stat(backup)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o700), info.Mode().Perm(), "it has users' secrets")
}
