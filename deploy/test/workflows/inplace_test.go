package workflows

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/cost"
	"starling/api/wes"
	"starling/deploy/test/launch"
)

// LOFAR's pipelines have their containers among the hints, and update Measurement Sets in place.
func TestBothEnginesUpdateDataAtTheSitesAndLeaveTheOriginals(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "bwrap")
	at := started(t)[1]
	dir, node := workplace(t, at, "inplace"), "STARLING_NODE="+at.URL
	put(t, dir, map[string]string{"L1.ms/table": "raw\n", "sky+model": "Cas A\n", "in.yaml": fmt.Sprintf(
		"set: {class: Directory, location: '%[1]s/L1.ms'}\nmodel: {class: File, location: '%[1]s/sky%%2Bmodel'}", "starling://b/shared/"+filepath.Base(dir))})
	const line = "starling run -f pipeline.cwl --params in.yaml "
	for flags, stepsAreJobs := range map[string]bool{"": true, "--engine cwltool": false} {
		got := t.TempDir()
		run := types(t, dir, line+flags+" --download "+got, node)
		well(t, run)
		assert.Equal(t, stepsAreJobs, strings.Contains(run.Said(), "with 3 steps"), run.Said())
		assert.Equal(t, "raw\nclipped\nclipped\n", read(t, got, "workflow/outputs/L1.ms/table"))
		assert.Equal(t, "raw\nclipped\nCas A\n", read(t, got, "workflow/outputs/seen"))
		assert.Equal(t, "raw\n", read(t, dir, "L1.ms/table"))
		downloaded, err := os.ReadDir(filepath.Join(got, "workflow"))
		require.NoError(t, err)
		assert.Len(t, downloaded, 1, "no upload comes back")
		checkTotalCost(t, at, acceptedID(t, run.Said()))
	}
}

// checkTotalCost compares two sums of a run and its steps: the node's and the command line's.
func checkTotalCost(t *testing.T, at *launch.Member, id string) {
	t.Helper()
	var run struct {
		Cost cost.Cost `json:"total_cost"`
	}
	eventually(t, "all charges", func() bool {
		require.NoError(t, at.Get(t.Context(), wes.Base+"/runs/"+id, &run))
		return run.Cost.Final
	})
	require.Len(t, run.Cost.Charged, 1)
	shown := types(t, t.TempDir(), "starling jobs "+id, "STARLING_NODE="+at.URL)
	well(t, shown)
	var exact, rounded float64
	_, charged, _ := strings.Cut(shown.Said(), "  charged ")
	_, err := fmt.Sscan(run.Cost.Charged[0].Amount+" "+charged, &exact, &rounded)
	require.NoError(t, err, shown.Said())
	assert.InEpsilon(t, exact, rounded, 0.01, shown.Said()) // people are shown three digits
}
