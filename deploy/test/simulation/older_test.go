package simulation

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The simulated executors can't provide a directory under its absolute path, like those of earlier releases.
func TestPromise13ANoteWithAnAbsolutePathStopsNoSlurmScript(t *testing.T) {
	dir := t.TempDir() // the federation's may lie in /dev, where no alias can
	script := filepath.Join(dir, "job.sh")
	require.NoError(t, writeFile(script, "#!/bin/sh\n#SBATCH -J fit\ntrue"))
	require.NoError(t, writeFile(filepath.Join(dir, "NOTES"), "the data are in "+dir))
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, command := range []string{"offers", "run --detach"} {
			o := f.a.try(alice, "%s --workdir %s %s", command, dir, script)
			assert.Zero(t, o.status, o.err)
			assert.Contains(t, strings.Join(strings.Fields(o.err), " "), "only at /work")
		}
		require.NoError(t, writeFile(script, "#!/bin/sh\n#SBATCH -J fit\ncd "+dir))
		f.a.refusesWith(alice, "write relative paths", "run --detach --workdir %s %s", dir, script)
	})
}
