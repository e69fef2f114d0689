package workflow

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runToil runs startToil with a script in Toil's place, and returns its output and exit code.
func runToil(t *testing.T, store, script string) (string, int) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "script"), []byte(script), 0o600))
	c := exec.Command("sh", "-c", `alias toil-cwl-runner="sh $TMPDIR/script"`+"\n"+startToil, store, "a.cwl")
	c.Env = []string{"PATH=/usr/bin:/bin", "TMPDIR=" + dir}
	output, _ := c.CombinedOutput()
	return string(output), c.ProcessState.ExitCode()
}

func TestToilIsRestartedOnlyIfItsWorkflowHadBegun(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	start := func(left string) string {
		require.NoError(t, os.MkdirAll(store+"/files/shared", 0o700))
		require.NoError(t, os.WriteFile(store+"/files/shared/"+left, nil, 0o600))
		output, code := runToil(t, store, `printf "%s %s " "$1" "$2"; shift 4; echo "$@"`)
		require.Zero(t, code, output)
		return output
	}
	assert.Equal(t, "--jobStore "+store+" a.cwl\n", start("config.pickle"))
	assert.NoDirExists(t, store)
	assert.Equal(t, "--jobStore "+store+" --restart a.cwl\n", start("rootJobStoreID"))
	assert.DirExists(t, store)
}

func TestAFailedRunOfToilEndsWithItsStepAndError(t *testing.T) {
	const (
		stamp   = "\t[2026-12-26T20:07:40+0000] [MainThread] "
		job     = " [cwltool] [job two.cwl.collect._:a516f38e] "
		started = stamp + "[I]" + job + "/tmp/out$ sh \\\n\t    collect.sh\n"
		ended   = stamp + "[W]" + job + "exited with status: 3\n" + stamp + "[W]" + job + "completed permanentFail\n<=========\n"
	)
	const logged = stamp + "[E] [toil.cwl.cwltoil] Failed command standard error:\n\treading\n\tno flux\n\t\n" +
		stamp + "[W] [toil.fileStores] Failed job accessed files:\n\tTraceback\n"
	scatterOfToil9 := strings.NewReplacer(".collect.", ".1.", "<=", logged+"<=").Replace(started + ended)
	for log, want := range map[string]string{
		started + "\tno calibrator\n" + ended: "step collect failed: exited with status: 3: no calibrator\n",
		started + ended:                       "step collect failed: exited with status: 3\n",
		scatterOfToil9:                        "step 1 of a scatter (sh) failed: exited with status: 3: no flux\n",
		"the workflow is not valid\n":         "",
	} {
		output, code := runToil(t, filepath.Join(t.TempDir(), "store"), "cat >$4 <<'END'\n"+log+"END\nexit 7")
		assert.Equal(t, want, output)
		assert.Equal(t, 7, code)
	}
}
