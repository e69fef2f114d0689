package setup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheUnitsCanReadTheirFilesWhateverTheUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	dir := filepath.Join(t.TempDir(), "starling")
	var p planned
	p.add(filepath.Join(dir, siteFile), nil, false, "")
	p.add(filepath.Join(dir, "ca/ca.key"), nil, true, "")
	require.NoError(t, write(dir, p.files))
	for name, mode := range map[string]os.FileMode{".": 0o755, siteFile: 0o644, "ca": 0o700, "ca/ca.key": 0o600} {
		info, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
		assert.Equal(t, mode, info.Mode().Perm(), name)
	}
}
