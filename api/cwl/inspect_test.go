package cwl

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"starling/api/ivoa"
)

// inspect reads a workflow in YAML, in which every reference leads to other, with parameters in JSON.
func inspect(main, other, parameters string) (w ivoa.Workflow, ignored []string, err error) {
	var first, second, values any
	_, _ = yaml.Unmarshal([]byte(main), &first), yaml.Unmarshal([]byte(other), &second)
	decoder := json.NewDecoder(strings.NewReader(parameters))
	decoder.UseNumber()
	_ = decoder.Decode(&values)
	ignored, err = Inspect(&w, Part{first, "main"}, Part{Value: values}, func(string, string) Part { return Part{second, "other"} })
	return w, ignored, err
}

const inputs = `inputs:
  msin: Directory[]
  numbands: {type: int, default: 10}
  gain: ["null", float]
  file2: File?
  model: {type: {type: enum, symbols: [spinifex, RMextract]}, default: spinifex}
  beam: ["null", {type: record, fields: [{name: width, type: float}]}]
`

func TestPromise11ParametersThatDoNotFitAreRefused(t *testing.T) {
	for parameters, why := range map[string]string{
		`{"msin": [{"class": "Directory"}], "gain": 1, "numbands": "0123", "beam": {"width": 1.5}, "model": "RMextract"}`: "",
		`{"msin": {"$import": "sets.yaml"}, "numbands": null, "file1": 1}`:                                                "",
		`{}`:                             "msin is missing (Directory[])",
		`{"msin": ["a.ms"]}`:             `msin must be Directory[], and is ["a.ms"] (a Directory is written`,
		`{"msin": [{"class": "File"}]}`:  "msin must be",
		`{"msin": [], "numbands": "12"}`: `numbands must be int, and is "12"`,
		`{"msin": [], "numbands": 1.5}`:  "numbands must be int",
		`{"msin": [], "model": "other"}`: "model must be spinifex or RMextract",
		`{"msin": [], "beam": {}}`:       "beam must be",
		`{"msin": [], "num_band": 2}`:    "num_band is no input: did you mean numbands?",
	} {
		if _, _, err := inspect(inputs, "", parameters); why == "" {
			assert.NoError(t, err, parameters)
		} else {
			assert.ErrorContains(t, err, why)
		}
	}
	_, ignored, err := inspect(`$graph: [{id: "#tool", inputs: {y: int}}, {id: "#main", inputs: [{id: "#main/x", type: int}]}]`, "", `{"x": 1, "note": 2, "$namespaces": {}}`)
	require.NoError(t, err)
	assert.Equal(t, []string{"note"}, ignored)
}

func TestTheNeedsOfStepsAndParametersAreNoted(t *testing.T) {
	w, _, err := inspect("{cwlVersion: v1.2, steps: [{run: clip.cwl}]}",
		"{hints: [{class: DockerRequirement, dockerPull: dp3}], requirements: {InplaceUpdateRequirement: {inplaceUpdate: true}, ShellCommandRequirement: {}}}",
		`{"msin": [{"class": "Directory", "path": "starling://a/s/1.ms"}], "text": "starling://a/s/x"}`)
	require.NoError(t, err)
	assert.Equal(t, ivoa.Workflow{TypeVersion: "v1.2", Containers: ivoa.ContainersHinted, Needs: ivoa.WorkflowNeeds{
		Features: []string{InplaceUpdate}, HintedImages: []string{"dp3"}, Data: []ivoa.Location{ivoa.ParseLocation("starling://a/s/1.ms/")},
	}}, w)
}

// Any documents are read to an end, and containers are required exactly if there are images.
func FuzzInspect(f *testing.F) {
	f.Add(inputs, "", `{"msin": [1]}`)
	f.Add("$import: x", "steps: [{run: {$import: x}}, {$import: x}]", "")
	f.Add("inputs: {a: {type: {$import: x}}}", "[{type: array, items: {$import: x}}, {$import: x}]", `{"a": [[[1]]]}`)
	f.Fuzz(func(t *testing.T, main, other, parameters string) {
		w, _, _ := inspect(main, other, parameters)
		assert.Equal(t, len(w.Images) > 0, w.Containers == ivoa.ContainersRequired)
	})
}
