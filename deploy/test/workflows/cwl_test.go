package workflows

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tables writes so many tables into a directory, and the parameters that name them.
func tables(t *testing.T, dir string, count int) {
	t.Helper()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "tables"), 0o755))
	parts := make([]string, count)
	row := 0
	for text := range strings.Lines(nebulae(t)) {
		parts[row%count] += text
		row++
	}
	parameters := "tables:\n"
	for i, part := range parts {
		name := fmt.Sprintf("tables/%02d.csv", i)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(part), 0o600))
		parameters += "  - {class: File, path: " + name + "}\n"
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in.yaml"), []byte(parameters), 0o600))
}

// sums are the checksums of the files that a CWL engine has told of, by their names.
func sums(t *testing.T, told string) map[string]string {
	t.Helper()
	var outputs map[string]any
	require.NoError(t, json.Unmarshal([]byte(told), &outputs), told)
	found := map[string]string{}
	var look func(any)
	look = func(value any) {
		switch v := value.(type) {
		case []any:
			for _, inner := range v {
				look(inner)
			}
		case map[string]any:
			if v["class"] == "File" {
				found[fmt.Sprint(v["basename"])] = fmt.Sprint(v["checksum"])
				return
			}
			for _, inner := range v {
				look(inner)
			}
		}
	}
	look(outputs)
	return found
}

// wanted is what cwltool makes of a workflow without Starling.
func wanted(t *testing.T, dir, workflow string) map[string]string {
	t.Helper()
	out := t.TempDir()
	well(t, types(t, dir, "cwltool --no-container --outdir "+out+" "+workflow+" in.yaml >"+out+"/told"))
	return sums(t, read(t, out, "told"))
}

// A client of the standard sends a workflow with its tables, and gets what it makes of them.
func TestACWLScatterOverTenFilesThroughWES(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "toil-wes-cwl-runner")
	at := started(t)[1]
	dir := workplace(t, at, "scatter")
	tables(t, dir, 10)
	well(t, types(t, dir, "toil-wes-cwl-runner --wes_endpoint "+at.URL+" slopes.cwl in.yaml >told"))
	made := sums(t, read(t, dir, "told"))
	assert.Len(t, made, 11)
	assert.Equal(t, wanted(t, dir, "slopes.cwl"), made)
}

func TestPromise14ADirectoryAmongAWorkflowsInputsArrivesWhole(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool")
	const tool = `cwlVersion: v1.2
class: CommandLineTool
inputs: {table: {type: Directory, inputBinding: {position: 1}}}
baseCommand: [sh, -c, 'cd "$0" && find . -mindepth 1 -printf "%p %y %l\n" | sort']
stdout: found
outputs: {found: stdout}
`
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "list.cwl"), []byte(tool), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in.yaml"), []byte("table: {class: Directory, path: obs.ms}"), 0o600))
	well(t, types(t, dir, `sh -c 'mkdir -p obs.ms/POINTING && touch obs.ms/table.dat && ln -s table.dat obs.ms/latest'`))
	well(t, types(t, dir, "starling run -f list.cwl --params in.yaml --download got", "STARLING_NODE="+started(t)[0].URL))
	assert.Equal(t, "./POINTING d \n./latest l table.dat\n./table.dat f \n", read(t, dir, "got/workflow/outputs/found"))
}
