package daemon

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func TestANodeDoesNotStartOnABareMountPoint(t *testing.T) {
	mount := t.TempDir()
	c := config.Config{Data: t.TempDir(), Shared: config.Shared{Directory: filepath.Join(mount, "starling")}}
	first, err := openShared(c)
	require.NoError(t, err)
	away := filepath.Join(mount, "away")
	require.NoError(t, os.Rename(c.Shared.Directory, away))
	_, err = openShared(c)
	require.ErrorContains(t, err, "is its file system mounted?")
	_, err = openShared(config.Config{Data: c.Data})
	require.ErrorContains(t, err, "has this node's homes and results")

	c.Shared.Directory = away
	moved, err := openShared(c)
	require.NoError(t, err)
	require.Equal(t, first.Marker, moved.Marker)
}
