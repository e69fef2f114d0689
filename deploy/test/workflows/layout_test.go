package workflows

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The steps run at other sites than the engine, and make what Snakemake makes without Starling.
func TestSnakemakesStandardLayoutRunsWithATarget(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	require.Equal(t, seen, filepath.Dir(modules), "only root can put Python's modules where the engine sees them")
	near := started(t)[0]
	dir := workplace(t, near, "standard")
	const arguments = " results/catalogue.txt --config epoch=J2000"
	well(t, types(t, dir, "starling run -f workflow/Snakefile --download made --"+arguments, "STARLING_NODE="+near.URL))
	well(t, types(t, dir, "snakemake --cores 1"+arguments))
	assert.Equal(t, read(t, dir, "results/catalogue.txt"), read(t, dir, "made/workflow/results/catalogue.txt"))
	assert.Contains(t, read(t, dir, "results/catalogue.txt"), "b.image 7 Jy J2000")
	assert.DirExists(t, filepath.Join(dir, "made/workflow/results/a.image/empty"))
}

func TestTheFailureOfASnakefileNamesItsStep(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	require.Equal(t, seen, filepath.Dir(modules), "only root can put Python's modules where the engine sees them")
	near := started(t)[0]
	run := types(t, workplace(t, near, "standard"), "starling run -f workflow/Snakefile", "STARLING_NODE="+near.URL)
	assert.NotZero(t, ends(t, run))
	assert.Regexp(t, `FAILED.*step snakejob.unwanted.* failed: the beam is missing`, run.Said())
}

// Steps remove their output's directory, write files that they don't declare, read those of
// earlier steps, use pipes, and compute their threads.
func TestSnakemakesStepsWorkAsOnOneMachine(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	require.Equal(t, seen, filepath.Dir(modules), "only root can put Python's modules where the engine sees them")
	near := started(t)[0]
	dir := workplace(t, near, "habits")
	well(t, types(t, dir, "starling run -f Snakefile --download made -- --cores 3", "STARLING_NODE="+near.URL))
	made := filepath.Join(dir, "made/workflow")
	assert.Equal(t, "2 threads\n3\nbeam\nconverged\n", read(t, made, "report.txt"))
	assert.Equal(t, "beam\n", read(t, made, "images/field.psf"))
	assert.FileExists(t, filepath.Join(made, ".imaged"))
	assert.Contains(t, read(t, made, "left-at-sites.json"), `"images/field.dirty"`)
	assert.Equal(t, "reused\n", read(t, made, "scratch"), "a step writes a file that was too large to bring along")

	broken := types(t, dir, "starling run -f Snakefile --download failed -- broken --cores 3", "STARLING_NODE="+near.URL)
	assert.NotZero(t, ends(t, broken))
	assert.Regexp(t, `FAILED.*step snakejob.broken.* failed: ValueError: the beam is too wide`, broken.Said())
	assert.Equal(t, "12 arcsec\n", read(t, dir, "failed/workflow/broken.log"))

	save(t, dir, "Snakefile_typo", "beam = bean\n")
	typo := types(t, dir, "starling run -f Snakefile_typo", "STARLING_NODE="+near.URL)
	assert.NotZero(t, ends(t, typo))
	assert.Regexp(t, `FAILED: NameError in .*Snakefile_typo.*name 'bean' is not defined`, typo.Said())
}
