package workflows

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// The values are those that YAML readers disagree on. An engine is to make the same of them with
// and without Starling.
const awkward = "field: 0123\r\nnight: 2024-03-01\r\ngain: 1.0\r\nsource: 4295806720123456789\r\n"

func TestPromise14SnakemakeAndItsStepsReadTheParametersAsWritten(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	require.Equal(t, seen, filepath.Dir(modules), "only root can put Python's modules where the engine sees them")
	near, dir := started(t)[0], t.TempDir()
	for name, content := range map[string]string{
		"in.yaml":   awkward + "bands: {0: low, 1: [2.50, no, '{x}']}\r\n",
		"Snakefile": "rule show:\n  output: 'config.txt'\n  run: open(output[0], 'w').write(repr(config))\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	well(t, types(t, dir, "starling run -f Snakefile --params in.yaml --download made", "STARLING_NODE="+near.URL))
	well(t, types(t, dir, "snakemake --jobs 1 --configfile in.yaml"))
	assert.Equal(t, read(t, dir, "config.txt"), read(t, dir, "made/workflow/config.txt"))
}

func TestPromise14NumbersPassThroughACWLRunWithAllTheirDigits(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	near, dir := started(t)[0], t.TempDir()
	for name, content := range map[string]string{"in.yaml": awkward, "show.cwl": `
cwlVersion: v1.2
class: CommandLineTool
inputs: {field: int, night: string, gain: float, source: long}
baseCommand: echo
arguments: ['{"field": $(inputs.field), "night": "$(inputs.night)", "gain": $(inputs.gain), "source": $(inputs.source)}']
stdout: cwl.output.json
outputs: {field: int, night: string, gain: float, source: long}
`} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	for _, run := range []*launch.Process{
		types(t, dir, "cwltool show.cwl in.yaml"),
		types(t, dir, "starling run -f show.cwl --params in.yaml", "STARLING_NODE="+near.URL),
	} {
		well(t, run)
		for _, value := range []string{`"field": 123`, `"night": "2024-03-01"`, `"gain": 1.0`, `"source": 4295806720123456789`} {
			assert.Contains(t, run.Said(), value)
		}
	}
}

// A Snakefile is run from the command line, each of its steps as a session at another site than
// its engine. What it makes is downloaded.
func TestASnakefileIsRunFromTheCommandLine(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	if filepath.Dir(modules) != seen {
		t.Skip("only root can put Python's modules where the engine sees them")
	}
	near := started(t)[0]
	dir := workplace(t, near, "halves")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "table.csv"), []byte(nebulae(t)), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in.yaml"), []byte("digits: 3\n"), 0o600))

	run := types(t, dir, "starling run -f Snakefile --params in.yaml --download made", "STARLING_NODE="+near.URL)
	well(t, run)
	well(t, types(t, dir, "snakemake --jobs 2 --configfile in.yaml"))
	assert.Equal(t, read(t, dir, "K.txt"), read(t, dir, "made/workflow/K.txt"))
	assert.NoFileExists(t, filepath.Join(dir, "made/workflow/table.csv"))
	assert.NotContains(t, run.Said(), `"location"`)
	assert.Regexp(t, `starts now at a`, run.Said())
	assert.Regexp(t, `fit\.\d+\.sh at [bc]: COMPLETED`, run.Said())
	assert.NotRegexp(t, `\.sh at a`, run.Said())
}
