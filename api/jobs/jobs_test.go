package jobs

import (
	"net/http"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// The API as a whole is tested with real nodes, by TestSRCNetsJobsAPI in deploy/test/program.

func translate(body string) (*ivoa.ExecutionRequest, []string, error) {
	var s submission
	if err := json.Unmarshal([]byte(body), &s); err != nil {
		return nil, nil, err
	}
	warnings, err := s.check()
	if err != nil {
		return nil, nil, err
	}
	request, err := s.request("nonce")
	return request, warnings, err
}

func withOptions(options string) string {
	return `{"job_id": "j", "workflow_engine_parameters": {` + options + `}}`
}

func withMember(member string) string {
	return `{"job_id": "j", "workflow_engine_parameters": {"--cmd": "true"}, ` + member + `}`
}

func TestWhatCannotBeHonouredIsA400ThatNamesIt(t *testing.T) {
	for body, named := range map[string]string{
		`{}`:                                "job_id",
		`{"job_id": "a/b"}`:                 "job_id",
		`{"job_id": ".."}`:                  "job_id",
		`{"job_id": "a\nb"}`:                "job_id",
		withOptions(``):                     "workflow_engine_parameters.--cmd",
		withOptions(`"--cmd": "--niter 5"`): "workflow_engine_parameters.--cmd",
		withOptions(`"--cmd": "--name $USER", "--image": "i"`):                     "workflow_engine_parameters.--cmd",
		withOptions(`"--cmd": "--a 1; rm x", "--image": "i"`):                      "workflow_engine_parameters.--cmd",
		withOptions(`"--cmd": ["true"]`):                                           "workflow_engine_parameters.--cmd",
		withOptions(`"--cmd": "true", "--cores": "0"`):                             "workflow_engine_parameters.--cores",
		withOptions(`"--cmd": "true", "--for": "5"`):                               "workflow_engine_parameters.--for",
		withOptions(`"--cmd": "true", "--dask": "2"`):                              "workflow_engine_parameters.--dask",
		withMember(`"workflow_url": "Snakefile"`):                                  "workflow_url",
		withMember(`"workflow_type": "cwl"`):                                       "workflow_type",
		withMember(`"data_location_hints": {"rse": "X"}`):                          "data_location_hints.rse",
		withMember(`"workflow_params": {"rucio_dids": ["a:b", "https://h/f"]}`):    "workflow_params.rucio_dids.1",
		withMember(`"workflow_params": {"out_dataset": "run7"}`):                   "workflow_params.out_dataset",
		withMember(`"workflow_params": {"n": "` + strings.Repeat("x", 9e3) + `"}`): "workflow_params",
	} {
		_, _, err := translate(body)
		var fault *web.Fault
		require.ErrorAs(t, err, &fault, body)
		assert.Equal(t, http.StatusBadRequest, fault.Status)
		assert.True(t, strings.HasPrefix(fault.Detail, named+": "), fault.Detail)
	}
}

func TestACommandLineGoesToAShellAndOptionsToTheEntryPoint(t *testing.T) {
	for line, want := range map[string][]string{
		`./analyse.sh /srcnet/input | wc`: {"/bin/sh", "-c", "./analyse.sh /srcnet/input | wc"},
		`--algorithm 'ws clean' *.ms`:     {"", "--algorithm", "ws clean", "*.ms"},
		``:                                {""},
	} {
		request, _, err := translate(withOptions(`"--image": "docker://r/i:1", "--cores": 4, "--memory": "8", "--for": "2h", "--cmd": "` + line + `"`))
		require.NoError(t, err)
		step := request.Executable.(*ivoa.Task).Steps[0].(*ivoa.DockerContainer)
		assert.Equal(t, want, append([]string{step.Entrypoint}, step.Command...))
		assert.Equal(t, []string{"r/i:1"}, step.Image.Locations)
		compute := request.Compute.(*ivoa.SimpleComputeResource)
		assert.Equal(t, []any{ivoa.Exactly(4), ivoa.Exactly(8), "PT2H"}, []any{compute.Cores, compute.Memory, request.Schedule.Requested.Duration})
	}
}

func TestHintsWithoutEffectAreNamed(t *testing.T) {
	_, warnings, err := translate(withMember(`"data_location_hints": {"ip_address": "192.0.2.1", "colocated_services": null}`))
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	assert.Contains(t, warnings[0], "ip_address has no effect")
}

func TestStorageIsNamedOnlyIfItWasAskedFor(t *testing.T) {
	for options, want := range map[string]*ivoa.Range{`"--cmd": "true"`: nil, `"--cmd": "true", "--storage": 2`: ivoa.Exactly(2)} {
		request, _, err := translate(withOptions(options))
		require.NoError(t, err)
		assert.Equal(t, want, request.Storage[0].(*ivoa.SimpleStorageResource).Size, options)
	}
}
