package request

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestAWishBecomesARequest(t *testing.T) {
	built, err := Wish{
		Name: "counts", Command: []string{"wc", "-l", "/input/a.dat"}, Env: []string{"LANG=C"},
		Cores: "2:8", Memory: "4", Storage: "5", For: "10m", Start: "2026-12-01T00:00:00Z/P1D",
		Data:    []string{"http://h/a.dat#sha256=ab:/in", "https://h:80/x/a.dat"},
		Outputs: []string{"/output"}, MaxCost: 2.5,
	}.Build(t.Context())
	require.NoError(t, err)
	assert.Equal(t, ivoa.YAML, built.Media)

	var r ivoa.ExecutionRequest
	notices, err := ivoa.Decode(ivoa.YAML, built.Body, ivoa.Limits{}, &r)
	require.NoError(t, err, string(built.Body))
	assert.Empty(t, notices)

	process := r.Executable.(*ivoa.Process)
	assert.Equal(t, []string{"wc", "-l", "/input/a.dat"}, process.Command)
	assert.Equal(t, map[string]string{"LANG": "C"}, process.Environment)
	assert.Equal(t, "counts", process.Name())

	compute := r.Compute.(*ivoa.SimpleComputeResource)
	assert.Equal(t, [2]int64{2, 8}, [2]int64{*compute.Cores.Min, *compute.Cores.Max})
	assert.Nil(t, compute.Memory.Max)
	assert.Equal(t, "PT10M", r.Schedule.Requested.Duration)
	assert.InDelta(t, 2.5, *r.Costs[0].(*ivoa.FloatCost).Max, 0)

	require.Len(t, r.Data, 2)
	assert.Equal(t, "http://h/a.dat#sha256=ab", r.Data[0].(*ivoa.SimpleDataResource).Location.Unredacted())
	assert.Equal(t, "https://h:80/x/a.dat", r.Data[1].(*ivoa.SimpleDataResource).Location.Unredacted())
	var mounts []string
	for _, v := range compute.Volumes {
		v := v.(*ivoa.SimpleVolumeMount)
		mounts = append(mounts, strings.Join([]string{v.Resource, v.Path, string(v.Mode)}, " "))
	}
	assert.Equal(t, []string{"a.dat /in READONLY", "a.dat-2 /input READONLY", "output /output READWRITE"}, mounts)
}

func TestAWishWithAnImageAsksForAContainer(t *testing.T) {
	built, err := Wish{Image: "ghcr.io/example/counts:1.4", Command: []string{"60"}}.Build(t.Context())
	require.NoError(t, err)
	var r ivoa.ExecutionRequest
	_, err = ivoa.Decode(ivoa.YAML, built.Body, ivoa.Limits{}, &r)
	require.NoError(t, err)
	assert.Equal(t, []string{"60"}, r.Executable.(*ivoa.DockerContainer).Command)
}

func TestAnImageMayBeAFileHereOrAtTheSite(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("my image.sif", []byte("image"), 0o600))
	send := pretendToSend
	for image, want := range map[string][]string{
		"./my image.sif":         {"file:///starling-image/my%20image.sif", "path: /starling-image"},
		"/apps/images/a.sif":     {"file:///apps/images/a.sif"},
		"oras://example.org/a:1": {"oras://example.org/a:1"},
	} {
		built, err := Wish{Image: image, Command: []string{"x"}, Send: send}.Build(t.Context())
		require.NoError(t, err)
		for _, part := range want {
			assert.Contains(t, string(built.Body), part)
		}
	}
	_, err := Wish{Image: "none.sif", Send: send}.Build(t.Context())
	assert.ErrorContains(t, err, "--image: there is no file none.sif here")
}

func TestAWishForGPUsIsReadAsPeopleTypeIt(t *testing.T) {
	gpus := func(least, most int64, model string) ivoa.Extra {
		count := &ivoa.Range{Min: &least}
		if most > 0 {
			count.Max = &most
		}
		if least == 0 {
			count = nil
		}
		return &ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: count, Model: model}
	}
	for _, c := range []struct {
		w    Wish
		want ivoa.Extra
	}{
		{Wish{GPUs: "2"}, gpus(2, 0, "")},
		{Wish{GPUs: "1:4", GPUModel: "A100, H100"}, gpus(1, 4, "A100, H100")},
		{Wish{GPUModel: "A100"}, gpus(0, 0, "A100")},
		{Wish{GPUs: "a100:2"}, gpus(2, 0, "a100")},
		{Wish{GPUs: "0"}, nil},
		{Wish{Attributes: []string{"instrument = IO:O"}}, &ivoa.Attribute{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindAttribute}, Name: "instrument", Value: "IO:O"}},
	} {
		c.w.Command = []string{"true"}
		built, err := c.w.Build(t.Context())
		require.NoError(t, err)
		var r ivoa.ExecutionRequest
		_, err = ivoa.Decode(ivoa.YAML, built.Body, ivoa.Limits{}, &r)
		require.NoError(t, err)
		extras := r.Compute.(*ivoa.SimpleComputeResource).Extras
		if c.want == nil {
			assert.Empty(t, extras)
			continue
		}
		assert.Equal(t, []ivoa.Extra{c.want}, extras, string(built.Body))
	}
}

func TestABadWishNamesItsFlag(t *testing.T) {
	run := []string{"true"}
	for want, w := range map[string]Wish{
		"nothing to run: give a command after --, or a request with -f FILE":                               {},
		`--cores: "two" is not an amount; write it as 4 or 2:8`:                                            {Command: run, Cores: "two"},
		`--memory: ":" is not an amount; write it as 4, 4GB, 512M or 2:8`:                                  {Command: run, Memory: ":"},
		`--storage: "-1" is not an amount; write it as 4, 4GB, 512M or 2:8`:                                {Command: run, Storage: "-1", Outputs: []string{"/o"}},
		`--for: "soon" is not a duration; write it as 10m, 1h30m, 2d or 1:30:00`:                           {Command: run, For: "soon"},
		`--for: "0s" must be more than 0`:                                                                  {Command: run, For: "0s"},
		`--gpus: "-1" is not an amount; write it as 1, 1:4 or a100:1`:                                      {Command: run, GPUs: "-1"},
		`--gpus: a GPU model can't be requested with 0 GPUs`:                                               {Command: run, GPUs: "0", GPUModel: "A100"},
		`--attribute: "instrument" is not NAME=VALUE, as in instrument=IO:O`:                               {Command: run, Attributes: []string{"instrument"}},
		`--env: "A" is not NAME=VALUE`:                                                                     {Command: run, Env: []string{"A"}},
		`--output: "../out" is outside the working directory; name a directory such as results or /output`: {Command: run, Outputs: []string{"../out"}},
		`--data: ":/in" is not URL[#sha256=…][:/path]`:                                                     {Command: run, Data: []string{":/in"}},
	} {
		_, err := w.Build(t.Context())
		require.EqualError(t, err, want)
	}
	_, err := Wish{Command: run, Start: "soon"}.Build(t.Context())
	require.ErrorContains(t, err, "--start: ")
}

func TestAmountsMayHaveUnits(t *testing.T) {
	for text, want := range map[string]int64{"4": 4, "4GB": 4, "4G": 4, "4 GiB": 4, "0.5": 1, "512M": 1, "1.5T": 1536, "4096MiB": 4, " 2 gb ": 2} {
		r, err := gibibytes.readRange(text, nil)
		require.NoError(t, err, text)
		assert.Equal(t, want, *r.Min, text)
		assert.Nil(t, r.Max)
	}
	var told []string
	r, err := gibibytes.readRange("500M:8GB", func(what string) { told = append(told, what) })
	require.NoError(t, err)
	assert.Equal(t, [2]int64{1, 8}, [2]int64{*r.Min, *r.Max})
	assert.Equal(t, []string{"500M is rounded up to 1 GiB"}, told, "8GB is 8 as it was typed")
	_, err = gibibytes.readRange("4 apples", nil)
	require.EqualError(t, err, `"4 apples" is not an amount; write it as 4, 4GB, 512M or 2:8`)
}

func TestAFileIsSentAsItStands(t *testing.T) {
	dir := t.TempDir()
	for name, tt := range map[string]struct {
		text string
		want ivoa.Media
	}{
		"a.yaml": {"{}", ivoa.YAML}, "a.yml": {"Data: b", ivoa.YAML}, "a.JSON": {" {}", ivoa.JSON}, "a.xml": {"<r/>", ivoa.XML},
		"json": {"\n {}", ivoa.JSON}, "xml": {"<r/>", ivoa.XML}, "yaml": {"# hello\ncompute: {}\n", ivoa.YAML},
	} {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(tt.text), 0o600))
		got, err := Read(path, nil)
		require.NoError(t, err)
		assert.Equal(t, tt.want, got.Media, name)
		assert.Equal(t, tt.text, string(got.Body))
	}
	got, err := Read("-", strings.NewReader("{}"))
	require.NoError(t, err)
	assert.Equal(t, ivoa.JSON, got.Media)

	_, err = Read("-", strings.NewReader("file: {class: File}"))
	require.ErrorContains(t, err, "- is neither a request nor a workflow. A request must have")
	_, err = Read("-", strings.NewReader(" \n"))
	require.EqualError(t, err, "- is empty")
	_, err = Read(filepath.Join(dir, "none"), nil)
	require.ErrorContains(t, err, "read the request: ")
}

// What worked before files were sent along works the second time, too, when its results are here.
func TestResultsOfTheLastTimeAreNotSentAlong(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"sorted.txt", "fit.py"} {
		require.NoError(t, os.WriteFile(name, []byte("x"), 0o600))
	}
	for name, c := range map[string]struct {
		command []string
		says    string
	}{
		"written":                  {[]string{"sort", "-o", "sorted.txt", "/input/a.dat"}, ""},
		"beside a volume":          {[]string{"cp", "input/a.dat", "sorted.txt"}, "sorted.txt isn't uploaded, since the command names a volume by a relative path; name the volume by its absolute path, such as /input"},
		"in a volume for results":  {[]string{"sort", "-o", "output/sorted.txt", "input/a.dat"}, ""},
		"beside a volume, to read": {[]string{"python3", "fit.py", "output/fit.json"}, "fit.py isn't uploaded, since the command names a volume by a relative path; name the volume by its absolute path, such as /input"},
	} {
		t.Run(name, func(t *testing.T) {
			said := ""
			_, err := Wish{Command: c.command, Data: []string{"http://h/a.dat"}, Outputs: []string{"/output"}, Tell: func(text string) { said += text }}.Build(t.Context())
			require.NoError(t, err, "nothing is to be sent")
			assert.Equal(t, c.says, said)
		})
	}
	_, err := Wish{Command: []string{"python3", "fit.py", "results/fit.json"}, Outputs: []string{"results"}}.Build(t.Context())
	assert.ErrorContains(t, err, "fit.py can't be sent from here", "what is beside it starts beside it")
}

func TestDataOfCataloguesAreNamedAsThere(t *testing.T) {
	w := Wish{Command: []string{"true"}, Data: []string{"testing:obs1/cube.fits", "ivo://ska.example/obs#pos=CIRCLE 180 -30 0.1&pol=I:/other", "testing:obs2:/in"}}
	built, err := w.Build(t.Context())
	require.NoError(t, err)
	var r ivoa.ExecutionRequest
	_, err = ivoa.Decode(built.Media, built.Body, ivoa.DefaultLimits(), &r)
	require.NoError(t, err)
	require.Len(t, r.Data, 3)
	assert.Equal(t, &ivoa.Rucio{Scope: "testing", Object: "obs1/cube.fits"}, r.Data[0].(*ivoa.RucioDataResource).Rucio)
	assert.Equal(t, "ivo://ska.example/obs", r.Data[1].(*ivoa.IvoaDataResource).Ivoa.Ivoid)
	assert.Equal(t, &ivoa.Cutout{Pos: "CIRCLE 180 -30 0.1", Pol: "I"}, r.Data[1].(*ivoa.IvoaDataResource).Cutout)
	assert.Equal(t, "obs", r.Data[1].Base().Name())
	assert.Equal(t, "obs2", r.Data[2].(*ivoa.RucioDataResource).Rucio.Object)
	volumes := r.Compute.Mounted().Volumes
	assert.Equal(t, "/input", volumes[0].(*ivoa.SimpleVolumeMount).Path)
	assert.Equal(t, "/other", volumes[1].(*ivoa.SimpleVolumeMount).Path)
	assert.Equal(t, "/in", volumes[2].(*ivoa.SimpleVolumeMount).Path)
}

func TestSeveralDataOfCataloguesLieInOneStorage(t *testing.T) {
	built, err := Wish{Command: []string{"true"}, Data: []string{"testing:a", "testing:b"}}.Build(t.Context())
	require.NoError(t, err)
	var r ivoa.ExecutionRequest
	_, err = ivoa.Decode(built.Media, built.Body, ivoa.DefaultLimits(), &r)
	require.NoError(t, err)
	require.Len(t, r.Compute.Mounted().Volumes, 1)
	for _, d := range r.Data {
		assert.Equal(t, r.Storage[0].Base().Name(), d.Place().Storage)
	}
}
