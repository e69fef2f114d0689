package jobs

import (
	"encoding/json/v2"
	"net/http"
	"strings"
	"testing"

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
	request, err := s.request("nonce", func(area ivoa.Location) (ivoa.Location, error) { return area, nil })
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

func withPyOption(name, value string) string {
	body, _ := json.Marshal(map[string]any{"job_id": "j", "workflow_type": "py", atOptions: map[string]string{"--cmd": "true", name: value}})
	return string(body)
}

func TestMegabytesAreRoundedUpToGiB(t *testing.T) {
	for megabytes, want := range map[string]int64{"512": 1, "1024": 1, "1025": 2, "8192": 8} {
		request, _, err := translate(withPyOption("--memory", megabytes))
		require.NoError(t, err)
		assert.Equal(t, ivoa.Exactly(want), request.Compute.(*ivoa.SimpleComputeResource).Memory, megabytes)
	}
}

func TestTimeoutDiskAndOutputAreTranslated(t *testing.T) {
	for _, c := range [][3]string{
		{"--timeout", "7200", `"duration":"PT2H"`},
		{"--disk", "2.5Gi", `"size":{"min":3,"max":3}`},
		{"--output", "davs://storm.example.org/out", `"location":"https://storm.example.org/out/"`},
	} {
		request, _, err := translate(withPyOption(c[0], c[1]))
		require.NoError(t, err)
		encoded, err := ivoa.Encode(ivoa.JSON, request)
		require.NoError(t, err)
		assert.Contains(t, string(encoded), c[2])
	}
}

func TestDataOfRucioDoNotHideAnInputArea(t *testing.T) {
	request, _, err := translate(`{"workflow_params": {"rucio_dids": ["ska:raw"]}, ` + withPyOption("--input", "starling://a/sa/obs")[1:])
	require.NoError(t, err)
	assert.Equal(t, "/srcnet/rucio", request.Compute.Mounted().Volumes[0].(*ivoa.SimpleVolumeMount).Path)
}

func TestAWrongOptionOfTypePyIsNamed(t *testing.T) {
	for name, value := range map[string]string{
		"--memory": "4G", "--disk": "10", "--gpu": "-1", "--timeout": "1m", "--env": "A=b", "--clean": "never", "--cores": "2",
		"--input": "dav://storm.example.org/in", "--output": "davs://storm.example.org/out?signature=1",
	} {
		_, _, err := translate(withPyOption(name, value))
		assert.ErrorContains(t, err, atOptions+"."+name+": ")
	}
}

// A size that is accepted is at least 1 GiB, and doesn't overflow.
func FuzzSizes(f *testing.F) {
	f.Add("9999999999.5 TiB")
	f.Fuzz(func(t *testing.T, size string) {
		if got, err := wholeGiB(size); err == nil {
			assert.True(t, *got.Min >= 1 && *got.Min < 1<<44, *got.Min)
		}
	})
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

func TestASlashAtTheEndMakesNoOtherWorkArea(t *testing.T) {
	s := submission{Type: typePy, Options: map[string]any{"--cmd": "true", "--input": "/data/obs/", "--output": "/data/obs"}}
	request, err := s.request("", func(area ivoa.Location) (ivoa.Location, error) { return area.Replace("/", "starling://a/"), nil })
	require.NoError(t, err)
	for _, volume := range request.Compute.Mounted().Volumes {
		assert.Equal(t, ivoa.ReadWrite, volume.(*ivoa.SimpleVolumeMount).Mode)
	}
}
