package tes

import (
	"encoding/json/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/labstack/echo/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// parse reads a task as the service does.
func parse(text string) (t Task, err error) {
	v := &web.Context{Context: echo.New().NewContext(httptest.NewRequest(http.MethodPost, "/tasks", nil), httptest.NewRecorder()), Service: &web.Service{Bodies: ivoa.DefaultLimits()}}
	if err = v.ReadJSON([]byte(text), &t, json.MatchCaseInsensitiveNames(true)); err == nil {
		err = t.check()
	}
	return t, err
}

func parsed(t *testing.T, text string) Task {
	t.Helper()
	task, err := parse(text)
	require.NoError(t, err)
	return task
}

const echoTask = `"executors": [{"image": "debian", "command": ["echo", "hi"]}]`

func TestTasksAreTakenAsClientsWriteThem(t *testing.T) {
	want := parsed(t, `{"name": "n", "resources": {"cpu_cores": 2, "ram_gb": 1.5, "disk_gb": 3}, "tags": {"run": "7"}, `+echoTask+`}`)
	for _, text := range []string{
		`{"name": "n", "resources": {"cpuCores": "2", "ramGb": "1.5", "diskGb": 3.0}, "tags": {"run": 7}, ` + echoTask + `}`,
		`{"name": "n", "id": null, "logs": null, "inputs": null, "volumes": null, "project": "x", "resources": {"cpu_cores": 2, "ram_gb": 1.5, "disk_gb": 3, "size_gb": 1, "zones": null}, "tags": {"run": "7"}, ` + echoTask + `}`,
	} {
		assert.Equal(t, want, parsed(t, text), text)
	}
}

func TestEachWrongMemberIsNamed(t *testing.T) {
	for text, field := range map[string]string{
		`{}`:                               "/executors",
		`{"executors": []}`:                "/executors",
		`{"executors": {}}`:                "/executors",
		`{"executors": [{"command": []}]}`: "/executors/0/image",
		`{"executors": [{"image": "a"}]}`:  "/executors/0/command",
		`{"executors": [{"image": "a", "command": "echo hi"}]}`:                                        "/executors/0/command",
		`{"executors": [{"image": "a", "command": ["b"], "workdir": "x"}]}`:                            "/executors/0/workdir",
		`{"executors": [{"image": "a", "command": ["b"], "stdin": "x"}]}`:                              "/executors/0/stdin",
		`{"executors": [{"image": "a", "command": ["b"], "stdout": "/etc/x"}]}`:                        "/executors/0/stdout",
		`{"executors": [{"image": "a", "command": ["b"], "stderr": "/x"}]}`:                            "/executors/0/stderr",
		`{"executors": [{"image": "a", "command": ["b"], "env": {"A": {}}}]}`:                          "/executors/0/env/A",
		`{"inputs": [{"url": "s3://a/b"}], ` + echoTask + `}`:                                          "/inputs/0/path",
		`{"inputs": [{"path": "/data/a"}], ` + echoTask + `}`:                                          "/inputs/0/url",
		`{"inputs": [{"path": "/data/../a", "content": ""}], ` + echoTask + `}`:                        "/inputs/0/path",
		`{"inputs": [{"path": "/data/", "content": ""}], ` + echoTask + `}`:                            "/inputs/0/path",
		`{"inputs": [{"path": "/d/a", "content": "", "type": "LINK"}], ` + echoTask + `}`:              "/inputs/0/type",
		`{"outputs": [{"path": "/data/a"}], ` + echoTask + `}`:                                         "/outputs/0/url",
		`{"outputs": [{"path": "/usr/a", "url": "s3://a/b"}], ` + echoTask + `}`:                       "/outputs/0/path",
		`{"outputs": [{"path": "/data/*", "url": "s3://a/b"}], ` + echoTask + `}`:                      "/outputs/0/path_prefix",
		`{"outputs": [{"path": "/data/*", "url": "s3://a/b", "path_prefix": "/x"}], ` + echoTask + `}`: "/outputs/0/path_prefix",
		`{"volumes": ["/data", "tmp"], ` + echoTask + `}`:                                              "/volumes/1",
		`{"resources": {"cpu_cores": -1}, ` + echoTask + `}`:                                           "/resources/cpu_cores",
		`{"resources": {"cpu_cores": 1.5}, ` + echoTask + `}`:                                          "/resources/cpu_cores",
		`{"resources": {"ram_gb": "much"}, ` + echoTask + `}`:                                          "/resources/ram_gb",
		`{"resources": {"disk_gb": 1e300}, ` + echoTask + `}`:                                          "/resources/disk_gb",
		`{"resources": {"preemptible": "no"}, ` + echoTask + `}`:                                       "/resources/preemptible",
		`{"tags": ["a"], ` + echoTask + `}`:                                                            "/tags",
	} {
		_, err := parse(text)
		var fault *web.Fault
		if assert.ErrorAs(t, err, &fault, text) {
			assert.Equal(t, field, fault.Field, "%s: %s", text, fault.Detail)
			assert.Equal(t, http.StatusBadRequest, fault.Status)
		}
	}
}

// Inputs and outputs of one directory lie in one volume, and every other directory that a task
// names is one as well.
func TestEveryDirectoryIsAVolume(t *testing.T) {
	task := parsed(t, `{
		"inputs": [
			{"path": "/tmp/Snakefile", "content": "rule a:"},
			{"path": "/tmp/data/a.csv", "url": "https://h/a"},
			{"path": "/store", "url": "file:///home/w/store", "type": "DIRECTORY"}],
		"outputs": [{"path": "/tmp/out.csv", "url": "https://h/o"}, {"path": "/out/x/*.fits", "path_prefix": "/out/x", "url": "https://h/fits"}],
		"volumes": ["/vol/a/"], "resources": {"disk_gb": 2.1, "ram_gb": 3, "cpu_cores": 2},
		"executors": [{"image": "a", "command": ["b", "c"], "stdout": "/logs/out", "workdir": "/app"}]}`)
	request, err := task.request(places{inputs: locations("starling://n/uploads/1/Snakefile", "https://h/a", "starling://n/shared/store/"), outputs: locations("https://h/o", "https://h/fits"), live: []*shared{nil, nil, {ivoa.Stored{Node: "n", Store: "shared", Path: "store/"}, "/store"}}})
	require.NoError(t, err)
	volumes := map[string]string{}
	for _, v := range request.Compute.Mounted().Volumes {
		v := v.(*ivoa.SimpleVolumeMount)
		assert.Equal(t, ivoa.ReadWrite, v.Mode)
		volumes[v.Path] += v.Resource + " "
	}
	assert.Equal(t, map[string]string{
		"/tmp": "inputs/0 ", "/tmp/data": "inputs/1 ", "/store": "inputs/2 ", "/out/x": "resources/disk ", "/vol/a": "resources/disk ", "/logs": "resources/disk ",
	}, volumes)
	assert.Equal(t, ivoa.Exactly(3), request.Storage[0].(*ivoa.SimpleStorageResource).Size)
	program := request.Executable.(*ivoa.Task)
	assert.Equal(t, "b", program.Steps[0].(*ivoa.DockerContainer).Entrypoint)
	assert.Equal(t, []string{"c"}, program.Steps[0].(*ivoa.DockerContainer).Command)
	assert.Equal(t, []ivoa.TaskResult{{Path: "/tmp/out.csv", Location: ivoa.ParseLocation("https://h/o")}, {Path: "/out/x/*.fits", Prefix: "/out/x", Location: ivoa.ParseLocation("https://h/fits/")}}, program.Results)
}

// What a client has sent is what it reads, but for the content of inputs, which is kept once.
func TestATaskIsKeptAsItWasSent(t *testing.T) {
	task := parsed(t, `{"name": "n", "description": "d", "tags": {"a": "b"}, "volumes": ["/v"], "inputs": [{"name": "i", "path": "/d/x", "content": "text"}, {"path": "/d/y", "url": "file:///y"}], `+echoTask+`}`)
	kept, err := task.keep(locations("starling://n/uploads/1/x", "starling://n/home/y"))
	require.NoError(t, err)
	again, err := documentOf(&ivoa.Task{Origin: kept})
	require.NoError(t, err)
	task.Inputs[0].Content, task.Inputs[0].URL = nil, ivoa.ParseLocation("starling://n/uploads/1/x")
	assert.Equal(t, task, again)
}

func TestBackendParametersAreWishes(t *testing.T) {
	task := parsed(t, `{"resources": {"zones": ["uksrc"], "backend_parameters": {"Latest_Start": "2h", "policy": "cheapest", "duration": "PT1H30M", "VmSize": "big"}}, `+echoTask+`}`)
	w, err := task.wishes(noon)
	require.NoError(t, err)
	assert.Equal(t, "cheapest", w.options.Placement)
	assert.EqualValues(t, "uksrc", w.options.Sites[0])
	assert.Equal(t, &ivoa.RequestSchedule{Requested: &ivoa.RequestedSchedule{Duration: "PT1H30M", Start: "2026-12-01T12:00:00.000Z/2026-12-01T14:00:00.000Z"}}, w.schedule(noon))
	assert.Equal(t, []string{"VmSize"}, w.unknown)
	assert.NotContains(t, task.Resources.BackendParameters, "VmSize", "what isn't known is not shown either")

	for parameters, field := range map[string]string{
		`{"VmSize": "big"}`:                        "/resources/backend_parameters/VmSize",
		`{"duration": "long"}`:                     "/resources/backend_parameters/duration",
		`{"duration": "-1h"}`:                      "/resources/backend_parameters/duration",
		`{"latest_start": "soon"}`:                 "/resources/backend_parameters/latest_start",
		`{"latest_start": "2026-11-01T00:00:00Z"}`: "/resources/backend_parameters/latest_start",
	} {
		task := parsed(t, `{"resources": {"backend_parameters_strict": true, "backend_parameters": `+parameters+`}, `+echoTask+`}`)
		_, err := task.wishes(noon)
		var fault *web.Fault
		if assert.ErrorAs(t, err, &fault, parameters) {
			assert.Equal(t, field, fault.Field)
		}
	}
}

// Nothing that is sent stops the reader, and a task that it takes makes a request.
func FuzzTask(f *testing.F) {
	for _, seed := range []string{
		`{` + echoTask + `}`,
		`{"inputs": [{"path": "/tmp/a", "content": ""}], "outputs": [{"path": "/[/*", "path_prefix": "/", "url": "s3://b/"}], "executors": [{"image": "a", "command": [""]}]}`,
		`{"resources": {"cpuCores": "1e3", "backend_parameters": {"duration": "PT1H", "x": null}}, "tags": {"a": true}, ` + echoTask + `}`,
		`{"executors": [null], "inputs": [null]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		task, err := parse(text)
		if err != nil {
			return
		}
		if _, err := task.wishes(noon); err != nil {
			return
		}
		found := places{inputs: make([]ivoa.Location, len(task.Inputs)), outputs: make([]ivoa.Location, len(task.Outputs)), live: make([]*shared, len(task.Inputs))}
		for i := range found.live {
			found.live[i] = &shared{path: task.Inputs[i].directory()}
		}
		request, err := task.request(found)
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range request.Compute.Mounted().Volumes {
			if path := v.(*ivoa.SimpleVolumeMount).Path; !strings.HasPrefix(path, "/") || hides(path) {
				t.Fatalf("a volume at %q", path)
			}
		}
	})
}

// A task makes the directory that it declares, where a volume above it hides nothing.
func TestADeclaredDirectoryIsNotMadeBeforehand(t *testing.T) {
	for dir, want := range map[string]string{"/data/out": "/data", "/out": "/out", "/opt/app/out": "/opt/app/out", "/work/here": "/work/here"} {
		task := parsed(t, `{"outputs": [{"path": "`+dir+`", "url": "https://h/o", "type": "DIRECTORY"}],
			"executors": [{"image": "a", "command": ["b"], "workdir": "/work/here"}]}`)
		assert.Equal(t, []string{want}, task.directories(), dir)
	}
}

func TestInputsAtTheSitesAreReadOnlyWhereATaskWritesNothing(t *testing.T) {
	task := parsed(t, `{"inputs": [
		{"path": "/in/a/reads.bam", "url": "starling://n/home/reads.bam"}, {"path": "/in/a/reads.bai", "url": "https://h/reads.bai"},
		{"path": "/in/b/obs.ms", "url": "starling://n/home/obs.ms/", "type": "DIRECTORY"},
		{"path": "/in/c/table", "url": "https://h/table"}, {"path": "/out/model", "url": "starling://n/home/model"}],
		"outputs": [{"path": "/out/image", "url": "https://h/image"}], "executors": [{"image": "x", "command": ["x"]}]}`)
	found := places{outputs: locations("https://h/image"), live: make([]*shared, len(task.Inputs))}
	for _, in := range task.Inputs {
		found.inputs = append(found.inputs, in.URL)
	}
	found.readOnly = task.readOnlyDirectories(found)
	request, err := task.request(found)
	require.NoError(t, err)
	var volumes []string
	for _, v := range request.Compute.Mounted().Volumes {
		volumes = append(volumes, v.(*ivoa.SimpleVolumeMount).Path+" "+string(v.(*ivoa.SimpleVolumeMount).Mode))
	}
	assert.Equal(t, []string{"/in/a READONLY", "/in/a READONLY", "/in/b READONLY", "/in/c READWRITE", "/out READWRITE"}, volumes)
}

func TestTheLogNamesAnOutputsFileAsTheNextTaskCanReadIt(t *testing.T) {
	const home = "starling://n/home/out/"
	for _, c := range []struct{ output, above, location, want string }{
		{"/home/ada/out#1", home, home + "a%20b", "/home/ada/out#1/a b"},
		{"file:///home/ada/out/", home, home + "a%20b", "file:///home/ada/out/a%20b"},
		{"https://h/d?sig=S", "https://h/d/?sig=S", "https://h/d/e/a%20b?sig=S", "https://h/d/e/a%20b?sig=S"},
		{"https://h/f?sig=S", "https://h/f?sig=S", "https://h/f?sig=S", "https://h/f?sig=S"},
	} {
		assert.Equal(t, c.want, urlOf(c.output, ivoa.ParseLocation(c.above), ivoa.ParseLocation(c.location)))
	}
}

func TestStorageIsNamedOnlyIfItWasAskedFor(t *testing.T) {
	for resources, want := range map[string]*ivoa.Range{`{}`: nil, `{"disk_gb": 1}`: ivoa.Exactly(1)} {
		task := parsed(t, `{"resources": `+resources+`, `+echoTask+`}`)
		request, err := task.request(places{})
		require.NoError(t, err)
		assert.Equal(t, want, request.Storage[0].(*ivoa.SimpleStorageResource).Size, resources)
	}
}

func locations(texts ...string) []ivoa.Location { return ivoa.ItemLocations(strings.Join(texts, " ")) }
