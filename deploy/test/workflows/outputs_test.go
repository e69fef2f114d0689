package workflows

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/tes"
)

// put writes files below a directory.
func put(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
}

// Nextflow and Cromwell name plain paths and link their inputs, and Snakemake calls everything a file.
func TestATaskIsTakenAsEnginesWriteIt(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	at := started(t)[0]
	alice, dir := as(t, "alice", at), workplace(t, at, "scatter")
	put(t, dir, map[string]string{"50%20#1.txt": "Vega\n", "a.ms/table": "Deneb\n"})
	const script = "cd /data && mkdir declared called && cp stars called/ && ln -s /data/stars link && " +
		"ln -s ../stars declared/file && ln -s /data/a.ms declared/ms && ln -s . declared/loop"
	id := alice.send(fmt.Sprintf(`{"resources": {"zones": ["b"]},
		"inputs": [{"url": "%[1]s/a.ms", "path": "/data/a.ms"}, {"url": "%[1]s/50%%20#1.txt", "path": "/data/stars"}],
		"outputs": [{"url": "%[1]s/declared", "path": "/data/declared", "type": "DIRECTORY"}, {"url": "%[1]s/called", "path": "/data/called", "type": "FILE"},
			{"url": "%[1]s/link", "path": "/data/link"}, {"url": "%[1]s/none", "path": "/data/*.fits", "path_prefix": "/data"}],
		"executors": [{"image": "snakemake/snakemake", "command": ["sh", "-c", %[2]q]}]}`, dir, script))
	done := alice.await(id, tes.Complete)
	for name, want := range map[string]string{"called/stars": "Vega\n", "link": "Vega\n", "declared/file": "Vega\n", "declared/ms/table": "Deneb\n"} {
		assert.Equal(t, want, read(t, dir, name), name)
	}
	for _, name := range []string{"link", "declared/file", "declared/ms"} {
		_, err := os.Readlink(filepath.Join(dir, name))
		assert.Error(t, err, "%s is no link", name)
	}
	assert.Contains(t, done.Logs[0].Outputs, tes.OutputFileLog{URL: dir + "/link", Path: "/data/link", Size: 5})
	eventually(t, "the cost", func() bool { return alice.get(id).Logs[0].Metadata["cost"] != "" })
}

// Engines read the log and the exit code of a failed task from its outputs, as soon as it has ended.
func TestATaskThatFailsDeliversWhatItWrote(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	at := started(t)[0]
	alice, dir := as(t, "alice", at), workplace(t, at, "scatter")
	id := alice.send(fmt.Sprintf(`{"resources": {"zones": ["b"]},
		"outputs": [{"url": "%[1]s/image", "path": "/out/image"}, {"url": "%[1]s/rc", "path": "/out/rc"}, {"url": "%[1]s/log", "path": "/out/log"}],
		"executors": [{"image": "snakemake/snakemake", "stderr": "/out/log", "command": ["sh", "-c", "echo no beam >&2; echo 3 >/out/rc; exit 3"]}]}`, dir))
	done := alice.await(id, tes.ExecutorError)
	assert.Equal(t, "3\n", read(t, dir, "rc"))
	assert.Equal(t, "no beam\n", read(t, dir, "log"))
	assert.Len(t, done.Logs[0].Outputs, 2)
	assert.Equal(t, 3, done.Logs[0].Logs[0].ExitCode)
}

func TestOutputsMatchAsInNextflowAndAMissingOneHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	installed(t, "bwrap")
	at := started(t)[0]
	alice, dir := as(t, "alice", at), workplace(t, at, "scatter")
	id := alice.send(fmt.Sprintf(`{"resources": {"zones": ["b"]}, "outputs": [{"url": "%[1]s/absent", "path": "/out/absent"},
			{"url": "%[1]s", "path": "/out/**.fits", "path_prefix": "/out"}, {"url": "%[1]s", "path": "/out/**/*.{csv,reg}", "path_prefix": "/out"},
			{"url": "%[1]s/{x,y}.log", "path": "/out/{x,y}.log"}],
		"executors": [{"image": "snakemake/snakemake", "command": ["sh", "-c", "cd /out; mkdir -p a/b; touch 1.fits a/b/2.fits a/b/3.csv 4.reg a/5.txt x.log z.log"]}]}`, dir))
	log := alice.await(id, tes.SystemError).Logs[0]
	var delivered []string
	for _, out := range log.Outputs {
		assert.FileExists(t, out.URL)
		delivered = append(delivered, out.URL[len(dir):])
	}
	assert.ElementsMatch(t, []string{"/1.fits", "/a/b/2.fits", "/a/b/3.csv", "/4.reg", "/x.log"}, delivered)
	require.Len(t, log.SystemLogs, 1, "Cromwell shows each line as a cause of the failure")
	assert.Contains(t, log.SystemLogs[0], `"/out/absent" was not written`)
}
