package workflow

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// resultsOf runs a script in the place of Snakemake, and returns the directory with the run's results.
func resultsOf(t *testing.T, script string) string {
	dir := t.TempDir()
	t.Cleanup(func() { assert.NoError(t, exec.Command("chmod", "-R", "u+w", dir).Run()) })
	e := Engine{Name: "snakemake", Command: []string{wordTES}, Outputs: OutputsFiles}
	program := strings.NewReplacer(Results, dir+Results, Shared, dir+Shared).Replace("mkdir " + Shared + "\n" + e.script())
	c := exec.Command("sh", "-c", program, e.Name, "sh", "-ec", script)
	if os.Getuid() == 0 { // unlike root, a job is bound by the modes of files
		const nobody = 65534
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		require.NoError(t, os.Chmod(filepath.Dir(dir), 0o755))
		require.NoError(t, os.Chown(dir, nobody, nobody))
	}
	said, err := c.CombinedOutput()
	require.NoError(t, err, "%s", said)
	return dir + Results
}

func TestPromise14OutputsInHiddenDirectoriesAreResults(t *testing.T) {
	results := resultsOf(t, "mkdir .done .snakemake; touch .done/fit")
	assert.FileExists(t, results+"/.done/fit")
	assert.NoDirExists(t, results+"/.snakemake")
}

func TestResultsKeepTheirTimes(t *testing.T) {
	info, err := os.Stat(resultsOf(t, "touch -d @1000000000 fit") + "/fit")
	require.NoError(t, err)
	assert.EqualValues(t, 1000000000, info.ModTime().Unix())
}

func TestAnAbsoluteLinkBetweenResultsStillLeadsToItsFile(t *testing.T) {
	target, err := os.Readlink(resultsOf(t, `mkdir all; touch "a fit"; ln -s "$PWD/a fit" all/latest`) + "/all/latest")
	require.NoError(t, err)
	assert.Equal(t, "../a fit", target)
}

func TestAProtectedDirectoryDoesNotFailItsRun(t *testing.T) {
	assert.FileExists(t, resultsOf(t, "mkdir maps; touch maps/1; chmod -R a-w maps")+"/maps/1")
}
