//go:build linux

package process

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheProbePassesAndLeavesNothing(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		complete, err := b.Probe(t.Context())
		require.NoError(t, err)
		assert.True(t, complete)
		left, _ := filepath.Glob(filepath.Join(b.Area.Root, "probe*"))
		assert.Empty(t, left)
	})
}

func TestTheProbeFailsWithoutAWorkDirectoryOrASupervisor(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxOff)
	require.NoError(t, os.RemoveAll(b.Area.Root))
	_, err := b.Probe(t.Context())
	assert.ErrorIs(t, err, os.ErrNotExist)

	b = newBackend(t, t.TempDir(), sandboxOff, func(o *Options) { o.Shim = []string{"/no/such/shim"} })
	_, err = b.Probe(t.Context())
	assert.ErrorContains(t, err, "/no/such/shim")
}
