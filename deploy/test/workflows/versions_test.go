package workflows

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/workflow"
)

func TestOnlyVersionsOfSnakemakeThatWorkAreOffered(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python3")
	for version, why := range map[string]string{
		"7.21.0": "",
		"6.15.5": "its snakemake can't be used: it has the version 6.15.5, and Starling runs those from 7.21 to 9",
		"10.0.0": "its snakemake can't be used: it has the version 10.0.0, and Starling runs those from 7.21 to 9",
		"9.1.0":  "its snakemake can't be used: the version 9.1.0 needs snakemake-executor-plugin-tes, which isn't installed",
	} {
		dir := t.TempDir()
		put(t, dir, map[string]string{"snakemake-" + version + ".dist-info/METADATA": "Name: snakemake\nVersion: " + version + "\n"})
		found := workflow.Find(t.Context(), []workflow.Engine{{Name: "snakemake", Environment: map[string]string{"PYTHONPATH": dir + ":" + modules, "PATH": "/usr/bin"}}})[:1]
		assert.Equal(t, why, workflow.Unusable(found, "SMK"), version)
		assert.Equal(t, why == "", len(workflow.Usable(found)) == 1, version)
	}
}
