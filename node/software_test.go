package node

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/data/software"
	"starling/node/site"
)

// shelf is a service that knows some programs.
type shelf []wire.Program

func (s shelf) Find(context.Context, string, identity.Secret) ([]wire.Program, bool, error) {
	return s, false, nil
}

func (shelf) Register(context.Context, string, identity.Secret) error {
	return software.ErrNoRegistration
}

var imageDigest = "sha256:" + strings.Repeat("5e", 32)

// withSoftware has a node know wsclean 3.4, which is deprecated, and 3.10, and a finder of sources.
func withSoftware(t *testing.T) func(*site.Options) {
	return func(o *site.Options) {
		o.Software = software.NewFinder(software.Options{Services: []software.Known{{Name: "ska", Service: shelf{
			{Name: "ska:wsclean:image", Version: "3.4", Status: wire.Deprecated, Format: wire.Docker, Location: "example.org/wsclean:3.4", Cores: 2, Memory: 4},
			{Name: "ska:wsclean:image", Version: "3.10", Status: wire.Stable, Format: wire.Docker, Location: "example.org/wsclean:3.10", Digest: imageDigest, Cores: 3, Memory: 5},
			{Name: "ska:finder:arm", Version: "1", Status: wire.Alpha, Format: wire.Docker, Location: "example.org/finder", Architecture: "arm64", GPU: true},
		}}}})
		t.Cleanup(o.Software.Close)
	}
}

func container(location string) *ivoa.DockerContainer {
	d := &ivoa.DockerContainer{Image: &ivoa.DockerImage{Locations: []string{location}}, Command: []string{"true"}}
	d.Kind = ivoa.KindDockerContainer
	return d
}

func run(e ivoa.Executable) *ivoa.ExecutionRequest {
	return request(1, func(r *ivoa.ExecutionRequest) { r.Executable, r.Compute = e, nil })
}

func texts(set *ivoa.OfferSet) (list []string) {
	for _, m := range set.Meta.Messages {
		list = append(list, string(m.Level)+" "+m.Text)
	}
	return list
}

func TestAProgramIsOfferedWithItsImageAndWhatItNeeds(t *testing.T) {
	w := newWorld(t, withSoftware(t))
	set := w.ask(alice, run(container("ska:wsclean")))
	require.Equal(t, ivoa.Yes, set.Result, texts(set))
	assert.Equal(t, []string{"INFO ska:wsclean is ska:wsclean:image@3.10, at example.org/wsclean:3.10; it needs at least cores: 3, memory: 5 GiB"}, texts(set))
	compute := set.Offers[0].Compute.(*ivoa.SimpleComputeResource)
	assert.EqualValues(t, []int64{3, 5}, []int64{*compute.Cores.Min, *compute.Memory.Min})
	assert.Equal(t, &ivoa.DockerImage{Locations: []string{"example.org/wsclean:3.10"}, Digest: imageDigest}, set.Offers[0].Executable.(*ivoa.DockerContainer).Image)

	req := run(container("ska:wsclean@3.4"))
	req.Compute = &ivoa.SimpleComputeResource{Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}, Cores: ivoa.Exactly(1)}
	set = w.ask(alice, req)
	require.Equal(t, ivoa.Yes, set.Result, texts(set))
	assert.Contains(t, texts(set), "WARN ska:wsclean:image@3.4 is deprecated; the newest stable version is ska:wsclean:image@3.10")
	compute = set.Offers[0].Compute.(*ivoa.SimpleComputeResource)
	assert.EqualValues(t, []int64{1, 4}, []int64{*compute.Cores.Min, *compute.Memory.Min}, "the request says how many cores")
}

func TestAProgramThatIsNotThereIsANoWithOneReason(t *testing.T) {
	w := newWorld(t, withSoftware(t))
	set := w.ask(alice, run(container("ska:wsclaen@3.4")))
	assert.Equal(t, ivoa.No, set.Result)
	assert.Equal(t, []string{`ERROR ska knows no software "ska:wsclaen@3.4"; did you mean ska:wsclean?`}, texts(set))
	set = w.ask(alice, run(container("ska:wsclaen")))
	assert.Equal(t, ivoa.Yes, set.Result)
	assert.Equal(t, []string{"WARN ska:wsclaen: there is no such software, so that it is an image; did you mean ska:wsclean?"}, texts(set))
}

func TestEveryImageOfARequestMayBeAProgram(t *testing.T) {
	w := newWorld(t, withSoftware(t))
	find := func(e ivoa.Executable) (*ivoa.ExecutionRequest, []ivoa.Notice) {
		req := run(e)
		return req, w.Offers.Install(t.Context(), alice, req)
	}
	notebook := &ivoa.JupyterNotebook{Image: &ivoa.DockerImage{Locations: []string{"ska:wsclean", "ska:3.4", "debian"}}}
	_, _ = find(notebook)
	assert.Equal(t, &ivoa.DockerImage{Locations: []string{"example.org/wsclean:3.10@" + imageDigest, "ska:3.4", "debian"}}, notebook.Image)
	singularity := &ivoa.SingularityContainer{Location: "ska:wsclean"}
	_, _ = find(singularity)
	assert.Equal(t, "docker://example.org/wsclean:3.10@"+imageDigest, singularity.Location)

	first, second := container("ska:wsclean@3.4"), container("ska:finder@1")
	req, notices := find(&ivoa.Task{Steps: []ivoa.Executable{first, container("debian"), second}})
	assert.Len(t, notices, 4)
	assert.Equal(t, "example.org/wsclean:3.4", first.Image.Locations[0])
	assert.Equal(t, &ivoa.DockerPlatform{Architecture: "arm64"}, second.Image.Platform)
	compute := req.Compute.(*ivoa.SimpleComputeResource)
	assert.EqualValues(t, 2, *compute.Cores.Min)
	require.Len(t, compute.Extras, 1)
	assert.EqualValues(t, 1, *compute.Extras[0].(*ivoa.GPUs).Count.Min)
}

// What runs as an image goes on doing so, and what another node asks for it has looked up itself.
func TestImagesStayAsTheyAre(t *testing.T) {
	w := newWorld(t, withSoftware(t))
	via := alice
	via.Via = []identity.NodeName{"jodrell"}
	for image, caller := range map[string]identity.Caller{"ska:3.4": alice, "ska:mine": alice, "ska/wsclean": alice, "debian": alice, "ska:wsclean": via} {
		req := run(container(image))
		before := ivoa.Clone(req)
		assert.Empty(t, w.Offers.Install(t.Context(), caller, req), image)
		assert.Equal(t, before, req, image)
	}
	many := container("ska:wsclean")
	for n := range 40 {
		many.Image.Locations = append(many.Image.Locations[:min(n, 31)], "ska:x@"+strings.Repeat("1", n+1))
	}
	notices := w.Offers.Install(t.Context(), alice, run(&ivoa.Task{Steps: slices.Repeat([]ivoa.Executable{many}, 10)}))
	assert.LessOrEqual(t, len(notices), 33)
}

func TestAllRunsOfAnArrayHaveTheSameImage(t *testing.T) {
	w := newWorld(t, withSoftware(t))
	req := run(container("ska:wsclean"))
	array("1-3")(req)
	assert.Equal(t, "example.org/wsclean:3.10", w.submitted(alice, req).Executable.(*ivoa.DockerContainer).Image.Locations[0])
}
