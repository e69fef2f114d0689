package daemon

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/node/config"
)

func TestANodeDoesNotStartOnABareMountPoint(t *testing.T) {
	mount := t.TempDir()
	c := config.Config{Data: t.TempDir(), Shared: config.Shared{Directory: filepath.Join(mount, "starling")}}
	first, err := openShared(c, Disk{})
	require.NoError(t, err)
	away := filepath.Join(mount, "away")
	require.NoError(t, os.Rename(c.Shared.Directory, away))
	_, err = openShared(c, Disk{})
	require.ErrorContains(t, err, "is its file system mounted?")
	require.NoDirExists(t, c.Shared.Directory)
	_, err = openShared(config.Config{Data: c.Data}, Disk{})
	require.ErrorContains(t, err, "has this node's homes and results")

	c.Shared.Directory = away
	moved, err := openShared(c, Disk{})
	require.NoError(t, err)
	require.Equal(t, first.Marker, moved.Marker)
}

func TestABackupHasOnlyTheSharedDirectoryOfDev(t *testing.T) {
	for name, kept := range map[string]bool{config.DevShared: true, "lustre": false, "../lustre": false} {
		root := t.TempDir()
		c := config.Config{Data: filepath.Join(root, "data")}
		c.Shared.Directory = filepath.Join(c.Data, name)
		require.NoError(t, os.Mkdir(c.Data, 0o700))
		db, err := bbolt.Open(SessionsPath(c.Data), 0o600, nil)
		require.NoError(t, errors.Join(err, db.Close()))
		before, err := openShared(c, Disk{})
		require.NoError(t, errors.Join(err, os.MkdirAll(filepath.Join(c.Shared.Directory, "home", "ada"), 0o700)))

		made, err := MakeBackup(t.Context(), c.Data, filepath.Join(root, "backup"), false)
		require.NoError(t, err)
		c.Data = filepath.Join(root, "restored")
		restored, err := Restore(t.Context(), made.Directory, c.Data, false)
		require.NoError(t, err)
		homes, _ := filepath.Glob(filepath.Join(c.Data, "*", "home", "ada"))
		require.Equal(t, kept, len(homes) == 1, name)
		leftOut := c.Shared.Directory
		if kept {
			leftOut, c.Shared.Directory = "", filepath.Join(c.Data, name)
		}
		require.Equal(t, []string{leftOut, leftOut}, []string{made.LeftOut, restored.LeftOut})
		after, err := openShared(c, Disk{})
		require.NoError(t, err)
		require.Equal(t, before.Marker, after.Marker)
	}
}

func TestAnExecutorDoesNotServeTheAccountOfItsJobs(t *testing.T) {
	dir := t.TempDir()
	_, err := ServeShared(config.Config{Shared: config.Shared{Directory: dir + "/shared", Socket: dir + "/s", NodeUser: strconv.Itoa(os.Geteuid())}}, slog.New(slog.DiscardHandler))
	require.ErrorContains(t, err, "which its jobs have too")
}
