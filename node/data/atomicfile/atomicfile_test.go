package atomicfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAReaderKeepsTheOldFileAndNothingIsLeftBehind(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "state")
	require.NoError(t, Write(path, []byte("old"), 0o600))
	reader, err := os.Open(path)
	require.NoError(t, err)
	defer reader.Close()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "taken"), 0o700))

	require.NoError(t, WriteUnsynced(path, []byte("newer"), 0o666))
	require.Error(t, Write(filepath.Join(dir, "taken"), nil, 0o600))

	old, err := reader.Stat()
	require.NoError(t, err)
	now, err := os.Stat(path)
	require.NoError(t, err)
	assert.Equal(t, []any{int64(3), int64(5), fs.FileMode(0o666)}, []any{old.Size(), now.Size(), now.Mode()})
	names, err := os.ReadDir(dir)
	require.NoError(t, err)
	assert.Len(t, names, 2)
}
