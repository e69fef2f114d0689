package boltfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestSpaceIsAllocatedBehindTheLastPage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, make([]byte, 4096), 0o600))
	require.NoError(t, allocate(path, 4096))
	var stat unix.Stat_t
	require.NoError(t, unix.Stat(path, &stat))
	assert.EqualValues(t, 4096, stat.Size, "the size is bbolt's business")
	assert.Greater(t, stat.Blocks*512, int64(reserveBytes))
}
