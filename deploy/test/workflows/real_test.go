//go:build real

package workflows

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/upstream"
)

// runAll runs tests of Debian's engines on the engines from PyPI: see enginesOf.
func runAll(t *testing.T, tests map[string]func(*testing.T)) {
	for name, test := range tests {
		t.Run(name, test)
	}
}

func TestRealCWLTool(t *testing.T) {
	runAll(t, map[string]func(*testing.T){
		"manual":       TestThePageOnWorkflowsIsTrue,
		"command line": TestTheStandardCommandLineRunsAWorkflowAsItRunsOnALaptop,
		"resume":       TestAFailedRunNamesItsStepAndIsResumed,
		"in place":     TestBothEnginesUpdateDataAtTheSitesAndLeaveTheOriginals,
		"containers":   TestACWLScatterRunsInContainersBesideItsMeasurementSets,
	})
}

func TestRealSnakemake(t *testing.T) {
	runAll(t, map[string]func(*testing.T){
		"parameters":  TestPromise14SnakemakeAndItsStepsReadTheParametersAsWritten,
		"layout":      TestSnakemakesStandardLayoutRunsWithATarget,
		"failure":     TestTheFailureOfASnakefileNamesItsStep,
		"habits":      TestSnakemakesStepsWorkAsOnOneMachine,
		"large files": TestSnakemakesLargeIntermediateFilesStayWhereTheyWereMade,
	})
}

func TestRealToil(t *testing.T) {
	runAll(t, map[string]func(*testing.T){
		"engine":  TestAWorkflowIsRunByTheEngineThatItsUserNames,
		"failure": TestAFailedScatterOfToilNamesItsStep,
		"TES":     TestTheManualsCommandForToil,
		"WES":     TestTheManualsCommandForWES,
	})
}

func TestRealPyTES(t *testing.T) { TestPyTESRunsATaskWithoutAToken(t) }

func TestRealCromwell(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	workflow := `version 1.0
workflow pipeline {
  scatter (name in ["N.G.C.6822", "N.G.C.598"]) { call find { input: table = "` + r.dir + `/hubble1929.csv", name = name } }
  output { Array[String] found = find.found  Array[File] plots = flatten(find.plots) }
}
task find {
  input { File table  String name }
  command { echo ~{name} $(wc -l <~{table}) >found }
  output { String found = read_string("found")  Array[File] plots = glob("plot.png") }
  runtime { docker: "lofar/pipeline" }
}
`
	path := "PATH=" + upstream.Directory(t, "cromwell") + "/bin:/usr/bin:/bin"
	save(t, r.dir, "pipeline.wdl", workflow)
	require.Zero(t, ends(t, r.starts("cromwell", path)), read(t, r.dir, "told"))
	lines := strings.Count(read(t, r.dir, "hubble1929.csv"), "\n")
	assert.Contains(t, read(t, r.dir, "told"), fmt.Sprintf(`"pipeline.found": ["N.G.C.6822 %d", "N.G.C.598 %[1]d"]`, lines))
	assert.Len(t, r.tasks(), 2)

	failing := strings.NewReplacer("echo", "exit 3; echo", `String found = read_string("found")`, `File found = "found"`)
	save(t, r.dir, "pipeline.wdl", failing.Replace(workflow))
	assert.NotZero(t, ends(t, r.starts("cromwell", path)))
	assert.Contains(t, read(t, r.dir, "told"), `/found" was not written`)
	assert.NotContains(t, read(t, r.dir, "told"), "sending results to", "progress is no cause of a failure")
}
