package crate

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
)

func sample(result string) Lineage {
	request := `{"executable": {"kind": "` + ivoa.KindDockerContainer + `", "image": {"locations": ["ghcr.io/heron/tools:1"]}}}`
	return Lineage{Gaps: []string{"job c: gone"}, Jobs: []*Job{{
		ID: "a", Ended: time.UnixMilli(1800), Request: []byte(request), Results: []File{{Name: result, SHA256: "11"}},
		Programs: []Program{{Command: []string{"sh", "-c", "echo 'a b'"}, Image: "ghcr.io/heron/tools:1", Registry: "ghcr.io", Repository: "heron/tools", Tag: "1", Digest: "sha256:22"}},
		Attempts: []Attempt{{Site: "uksrc", KWh: 0.5}, {Site: "spsrc", KWh: 1}},
		Inputs: []Input{
			{Job: "b", Path: "maps", Directory: true},
			{File: File{Name: "raw", SHA256: "33"}},
			{File: File{Name: "in place"}},
		},
	}, {
		ID: "b", Results: []File{{Name: "work/maps/1.fits"}, {Name: "work/maps2"}},
	}}}
}

func graphOf(t testing.TB, metadata []byte) map[string]entity {
	var document struct {
		Graph []entity `json:"@graph"`
	}
	require.NoError(t, json.Unmarshal(metadata, &document))
	graph := map[string]entity{}
	for _, e := range document.Graph {
		require.NotContains(t, graph, e.ID)
		graph[e.ID] = e
	}
	return graph
}

func TestAnActionLinksItsImageEnergyAndTheResultsThatItRead(t *testing.T) {
	metadata, err := sample("out").Encode(Downloaded)
	require.NoError(t, err)
	graph := graphOf(t, metadata)
	action := graph["urn:uuid:a"]
	assert.Equal(t, `sh -c 'echo '\''a b'\'''`, action.Description)
	assert.Equal(t, "1970-01-01T00:00:01.800+00:00", action.EndTime)
	image := graph[action.ContainerImage[0].ID]
	assert.Equal(t, []string{"ghcr.io", "heron/tools", "1", "22"}, []string{image.Registry, image.Name, image.Tag, image.SHA256})
	assert.Equal(t, 1.5, graph[action.ResourceUsage[0].ID].Value)
	assert.Equal(t, graph["urn:uuid:b"].Result[:1], graph[action.Object[0].ID].HasPart)
	assert.Equal(t, refs{{"out"}}, graph[rootID].HasPart, "earlier results aren't in the directory")
}

func TestTheRequestIsPinnedAndTheRestIsNamed(t *testing.T) {
	metadata, err := sample("out").Encode(Downloaded)
	require.NoError(t, err)
	s, err := Decode(metadata)
	require.NoError(t, err)
	request, err := DecodeRequest(s.Request)
	require.NoError(t, err)
	assert.Equal(t, "sha256:22", request.Executable.(*ivoa.DockerContainer).Image.Digest)
	assert.Equal(t, []ivoa.Pin{{Input: 2, Name: "raw", SHA256: "33"}}, request.Pins)
	assert.Equal(t, []string{"the content of input in place, which has no checksum"}, s.Unpinned)
	assert.Equal(t, []string{"job c: gone"}, s.Gaps)
}

func TestTheIDOfAResultIsItsPathAsAURI(t *testing.T) {
	for _, name := range []string{"a b/c+d.fits", "12:30.ms/x", "#request", "@type", "50%?", "é\n"} {
		metadata, err := sample(name).Encode(Downloaded)
		require.NoError(t, err)
		id, err := url.Parse(graphOf(t, metadata)[rootID].HasPart[0].ID)
		require.NoError(t, err)
		assert.Equal(t, name, id.Path)
		s, err := Decode(metadata)
		require.NoError(t, err)
		assert.Equal(t, map[string]string{name: "11"}, s.Results)
	}
}

// withUpload has one archive under two names.
func withUpload() Lineage {
	l, sum, at := sample("out"), strings.Repeat("a", 64), FileTime{time.Unix(1800, 123456789).UTC()}
	for _, name := range []string{"", "again/"} {
		l.Jobs[0].Inputs = append(l.Jobs[0].Inputs, Input{File: File{Identifier: ivoa.ParseLocation("starling://a/uploads/" + sum + "/" + name)}, Directory: true})
	}
	l.Archives = map[string]*Archive{sum: {Members: []Member{
		{Path: "a b", Mode: 0o750, Modified: at},
		{Path: "a b/50%+\xe9", Mode: 0o600, Modified: at, Bytes: 3, SHA256: "44"},
		{Path: "link", Mode: 0o777, Modified: at, Target: "../\xe9"},
	}}}
	return l
}

func TestTheFilesOfAnUploadSurviveTheWayThroughPeersAndACrate(t *testing.T) {
	var received Lineage
	sent, err := json.Marshal(withUpload())
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(sent, &received))
	metadata, err := received.Encode(Downloaded)
	require.NoError(t, err)
	metadata, err = Include(metadata, []File{{Name: "uploads/a b"}})
	require.NoError(t, err)
	assert.Equal(t, refs{{"out"}, {"uploads/a%20b"}}, graphOf(t, metadata)[rootID].HasPart)
	s, err := Decode(metadata)
	require.NoError(t, err)
	assert.Equal(t, withUpload().Archives, s.Archives)
}

func TestACrateThatListsOnlyPartOfAnUploadIsRefused(t *testing.T) {
	metadata, err := withUpload().Encode(Downloaded)
	require.NoError(t, err)
	_, err = Decode([]byte(strings.Replace(string(metadata), `"collectionSize": 3`, `"collectionSize": 4`, 1)))
	assert.ErrorContains(t, err, "3 of the 4 files")
}

func TestACrateGivesOnlyTheOptionsThatSayHowAJobRuns(t *testing.T) {
	l := sample("out")
	l.Jobs[0].Options = submit.Options{Requeue: true, RetryWithMore: 2, Shared: true, Crate: true, Priority: "urgent", Sites: []identity.NodeName{"a"}}
	metadata, err := l.Encode(Downloaded)
	require.NoError(t, err)
	s, err := Decode(metadata)
	require.NoError(t, err)
	assert.Equal(t, submit.Options{Requeue: true, RetryWithMore: 2}, s.Options)
	assert.Equal(t, submit.Options{Priority: "low"}, AllowedOptions(submit.Options{Priority: "low"}), "it displaces nobody")
}

func TestACrateNotifiesNobodyAndJoinsNoOtherJob(t *testing.T) {
	r := &ivoa.ExecutionRequest{Notify: make([]ivoa.NotifyTarget, 1), RerunOf: "a", Membership: ivoa.Membership{PartOf: "b"}}
	assert.Equal(t, new(ivoa.ExecutionRequest), AllowedRequest(r))

	r.Schedule = &ivoa.RequestSchedule{Timing: &ivoa.ArrayTiming{Indices: "1-3", After: []string{"c"}, AfterAny: []string{"d"}, Retries: "e"}}
	assert.Equal(t, &ivoa.ArrayTiming{Indices: "1-3"}, AllowedRequest(r).Schedule.Timing)
}

func TestEveryWayOutOfAJobIsFound(t *testing.T) {
	for mount, want := range map[string][]string{
		"home READONLY": nil, "home COPY": nil, "scratch READWRITE": nil,
		"home READWRITE": {"/out"}, "#3 READWRITE": {"/out"}, "home WRITE": {"/out"}, "scratch WRITE": {"/out"},
	} {
		resource, mode, _ := strings.Cut(mount, " ")
		r := new(ivoa.ExecutionRequest)
		r.Data = []ivoa.DataResource{&ivoa.SimpleDataResource{Component: ivoa.Component{Meta: &ivoa.Metadata{Name: "home"}}, Location: ivoa.ParseLocation("starling://a/home/")}}
		r.Compute = new(ivoa.SimpleComputeResource)
		r.Compute.Mounted().Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Path: "/out", Resource: resource, Mode: ivoa.VolumeMode(mode)}}
		assert.Equal(t, want, Exported(r), mount)
		r.Executable = &ivoa.Task{Results: []ivoa.TaskResult{{Path: "/sent"}}}
		assert.Contains(t, Exported(r), "/sent")
	}
}

func TestWritableDataOfAnArrayAreAWayOutSinceEachRunMayGetAStore(t *testing.T) {
	r := new(ivoa.ExecutionRequest)
	r.Data = []ivoa.DataResource{&ivoa.SimpleDataResource{Component: ivoa.Component{Meta: &ivoa.Metadata{Name: "set"}}, Location: ivoa.ParseLocation("https://example.org/set")}}
	r.Compute = new(ivoa.SimpleComputeResource)
	r.Compute.Mounted().Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Path: "/set", Resource: "set", Mode: ivoa.ReadWrite}}
	assert.Empty(t, Exported(r))
	r.Schedule = &ivoa.RequestSchedule{Timing: new(ivoa.ArrayTiming)}
	assert.Equal(t, []string{"/set"}, Exported(r))
}

func FuzzDecode(f *testing.F) {
	metadata, err := withUpload().Encode(Downloaded)
	require.NoError(f, err)
	f.Add(string(metadata))
	f.Add(strings.ReplaceAll(string(metadata), "alternateName", "other"))
	f.Add(`{"@graph": [null, 1, {"@id": "./", "about": []}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := Decode([]byte(text)); err == nil {
			assert.NotContains(t, s.Results, "")
		}
	})
}

func TestAnImageIsOneThoughEnginesReportDifferentDigests(t *testing.T) {
	const index, amd64, arm64 = "sha256:33", "sha256:22", "sha256:11"
	docker, podman := Program{Digest: index}, Program{Digest: amd64, RepoDigests: []string{amd64, index}}
	for name, test := range map[string]struct {
		runs   []Program
		pinned string
		images int
	}{
		"Podman and Docker": {[]Program{podman, podman, docker}, index, 1},
		"two architectures": {[]Program{podman, {Digest: arm64, RepoDigests: []string{arm64, index}}}, index, 1},
		"Podman alone":      {[]Program{podman}, amd64, 1},
		"two images":        {[]Program{podman, {Digest: "sha256:44"}}, "", 2},
	} {
		array := &Job{ID: "array", Array: true, Request: sample("out").Jobs[0].Request}
		l := Lineage{Jobs: []*Job{array}}
		for i, p := range test.runs {
			p.Image = "ghcr.io/heron/tools:1"
			run := &Job{ID: fmt.Sprint("run", i), Programs: []Program{p}}
			array.Parts, l.Jobs = append(array.Parts, run.ID), append(l.Jobs, run)
		}
		metadata, err := l.Encode(Downloaded)
		require.NoError(t, err)
		assert.Equal(t, test.images, bytes.Count(metadata, []byte(`"ContainerImage"`)), name)
		s, err := Decode(metadata)
		require.NoError(t, err)
		request, err := DecodeRequest(s.Request)
		require.NoError(t, err)
		assert.Equal(t, test.pinned, request.Executable.(*ivoa.DockerContainer).Image.Digest, name)
	}
}

func TestIncludingUploadsLeavesOtherEntitiesAsTheyAre(t *testing.T) {
	const metadata = `{"@context": [], "@graph": [{"@id": "./", "@type": "Dataset"}, {"@id": "a", "@type": "File", "keywords": "HI"}]}`
	extended, err := Include([]byte(metadata), nil)
	require.NoError(t, err)
	assert.JSONEq(t, metadata, string(extended))
}
