//go:build linux

package process

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/shim"
)

// An open directory of the machine would lead out of the sandbox.
func TestPromise8ProgramsInheritNoFilesOfABatchSystem(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxed(t))
	leaked, err := os.Open(t.TempDir())
	require.NoError(t, err)
	defer leaked.Close()
	a, err := b.Attempt(shellLine("ls /proc/$$/fd; :"), func(despatch.Update) {})
	require.NoError(t, err)
	done, err := a.Perform(t.Context(), func(_ context.Context, id string, r *despatch.Run) (*despatch.Completion, error) {
		require.NoError(t, a.Begin(id, shim.ExitFile))
		require.Nil(t, Prepare(a, r, 0, b.Options))
		job := exec.Command(b.Shim[0], append(b.Shim[1:], runCommand, string(a.Dir))...)
		job.Stderr, job.ExtraFiles = os.Stderr, []*os.File{leaked}
		return nil, job.Run()
	})
	require.NoError(t, err)
	assert.Equal(t, "0\n1\n2\n", content(t, done, "stdout"))
}
