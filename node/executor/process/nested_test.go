//go:build linux

package process

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/executortest"
)

func TestAJobRunsApptainerItself(t *testing.T) {
	testOwnApptainer(t, `apptainer() {
	test -d /var/tmp || { echo "FATAL:   mount source /var/tmp doesn't exist" >&2; exit 255; }
	test -c /dev/fuse || { echo "FATAL:   squashfuse_ll exited: fuse: device /dev/fuse not found" >&2; exit 255; }
	shift 2; "$@"
}`)
}

// testOwnApptainer takes a script that provides apptainer and image.sif, and the directories that it needs.
func testOwnApptainer(t *testing.T, setUp string, visible ...string) {
	script := setUp + "\napptainer exec image.sif sh -c '" + executortest.ReadCASASettings + "'"
	site := func(fuse bool) *Backend {
		return newBackend(t, t.TempDir(), sandboxed(t), func(o *Options) { o.FUSE, o.Visible = fuse, visible })
	}
	done := run(t, site(true), shellLine(script))
	assert.Equal(t, "system.resources.memory: 716\n", content(t, done, "stdout"), "%+v", done.Failure)

	done = run(t, site(false), shellLine(script))
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "executor.process.fuse", content(t, done, "stderr"))
	assert.Equal(t, new(255), done.ExitCode)
}
