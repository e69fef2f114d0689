package workflows

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// measured is a directory of a site's store with a workflow of one step, and a table for it.
func measured(t *testing.T, at *launch.Member) (dir string) {
	t.Helper()
	dir = workplace(t, at, "scatter")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nebulae.csv"), []byte(nebulae(t)), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in.yaml"), []byte("table: {class: File, path: nebulae.csv}"), 0o600))
	return dir
}

// A user can have Toil run at the site, too.
func TestAWorkflowIsRunByTheEngineThatItsUserNames(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "toil-cwl-runner", "bwrap")
	if filepath.Dir(modules) != seen {
		t.Skip("only root can put Python's modules where the engine sees them")
	}
	at := started(t)[1]
	dir := measured(t, at)
	run := types(t, dir, "starling run -f tools/fit.cwl --params in.yaml --engine toil-cwl-runner >told", "STARLING_NODE="+at.URL)
	well(t, run)
	assert.Equal(t, wanted(t, dir, "tools/fit.cwl"), sums(t, read(t, dir, "told")))
	assert.Regexp(t, `fit.* at b: COMPLETED`, run.Said())
}

func TestAFailedScatterOfToilNamesItsStep(t *testing.T) {
	t.Parallel()
	installed(t, "toil-cwl-runner", "bwrap")
	dir := t.TempDir()
	save(t, dir, "bands.cwl", `cwlVersion: v1.2
class: Workflow
requirements: {ScatterFeatureRequirement: {}}
inputs: {bands: {type: "int[]", default: [1]}}
outputs: []
steps:
  calibrate:
    scatter: band
    in: {band: bands}
    out: []
    run: {class: CommandLineTool, baseCommand: [sh, -c, "echo no flux >&2; exit 3"], inputs: {band: int}, outputs: []}
`)
	run := types(t, dir, "starling run -f bands.cwl --engine toil-cwl-runner -- --retryCount 0", "STARLING_NODE="+started(t)[1].URL)
	assert.NotZero(t, ends(t, run))
	assert.Regexp(t, `FAILED: step 0 of a scatter \(sh\) failed: exited with status: 3: no flux`, run.Said())
}
