//go:build linux

package process

import (
	"os"
	"path/filepath"
	"testing"

	"starling/api/despatch"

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

func TestABrokenSandboxIsFoundBeforeAJobInASitesDirectoryIsSaidToStart(t *testing.T) {
	sandbox := rootSandbox(t)
	bwrap := privateBubblewrap(t)
	b := newBackend(t, t.TempDir(), sandbox)
	require.NoError(t, os.Remove(bwrap))
	require.NoError(t, os.WriteFile(bwrap, []byte("#!/bin/sh\necho bwrap: broken >&2; exit 1\n"), 0o755))
	d := shellLine("true")
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: t.TempDir()}}}
	done, err := b.Run(t.Context(), d, func(u despatch.Update) {
		assert.False(t, u.Type == despatch.ActionStarted && u.Action == d.Sequence[0].ID)
	})
	require.NoError(t, err)
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "bwrap: broken")
	assert.True(t, done.Failure.Retry)
}
