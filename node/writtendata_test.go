package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/catalogue/vospace/vospacetest"
	"starling/node/site"
)

// writing asks to send what a program writes to /out to where data are.
func writing(mode ivoa.VolumeMode, data ...ivoa.DataResource) func(*ivoa.ExecutionRequest) {
	return func(req *ivoa.ExecutionRequest) {
		compute := req.Compute.(*ivoa.SimpleComputeResource)
		for i, d := range data {
			if simple, is := d.(*ivoa.SimpleDataResource); is {
				simple.Kind = ivoa.KindSimpleData
			}
			d.Base().NeedMeta().Name = "written-" + string(rune('a'+i))
			volume := &ivoa.SimpleVolumeMount{Resource: d.Base().Name(), Path: "/out", Mode: mode}
			volume.Kind = ivoa.KindSimpleVolume
			req.Data, compute.Volumes = append(req.Data, d), append(compute.Volumes, volume)
		}
	}
}

func target(location string) ivoa.DataResource {
	return &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)}
}

func TestDataThatASessionWritesAreSent(t *testing.T) {
	there := newReceiver(t, nil)
	space := vospacetest.New(t)
	w := newSender(t, func(o *site.Options) {
		o.Results.VOSpaces = map[string]string{space.Authority: space.URL + "/vospace"}
	})
	s := w.accepted(alice, request(1, writing(ivoa.WriteOnly, target("starling://test/home/run%207/"), target(there.URL+"/up%20here/a.csv"),
		target("vos://example.org~vospace/home/ada/run/"), target(there.URL+"/b?signature=x#name=d%C3%A9j%C3%A0%20vu"))))
	d := w.takeWork()
	for _, action := range d.Sequence {
		assert.Nil(t, action.Stage, "nothing is staged")
		if action.Run != nil {
			assert.Equal(t, []despatch.Volume{{Path: "/out", Mode: despatch.ReadWrite}}, action.Run.Volumes)
		}
	}
	w.writes(d, "out/a.csv", "out/déjà vu", "out/deep/c")
	w.until(s, ivoa.SessionCompleted)
	for _, name := range []string{"a.csv", "déjà vu", "deep/c"} {
		assert.Equal(t, "out/"+name, w.inHome("run 7/"+name))
		assert.Equal(t, "out/"+name, space.Files()["home/ada/run/"+name])
	}
	assert.Equal(t, "out/a.csv", there.arrived["/up here/a.csv"][0])
	assert.Equal(t, []string{"out/déjà vu"}, there.arrived["/b"])
}

// Data that are mounted READWRITE are a copy: what it was made of stays as it is.
func TestChangedDataStayWhereTheyAre(t *testing.T) {
	there := newReceiver(t, nil)
	w := newSender(t)
	s := w.accepted(alice, request(1, writing(ivoa.ReadWrite, target(there.URL+"/a"))))
	d := w.takeWork()
	require.NotNil(t, d.Sequence[0].Stage)
	w.writes(d, "out/a")
	w.until(s, ivoa.SessionCompleted)
	assert.Empty(t, there.arrived)
}

func TestAPlaceThatTakesNoDataIsRefusedAtTheAsk(t *testing.T) {
	w := newSender(t)
	for want, d := range map[string]ivoa.DataResource{
		"doesn't know the VOSpace example.org~vospace": target("vos://example.org~vospace/home/ada/"),
		"isn't set up to send results to Rucio":        &ivoa.RucioDataResource{Component: ivoa.Component{Kind: ivoa.KindRucioData}, Rucio: &ivoa.Rucio{Scope: "testing", Object: "a"}},
		"test has no store in this bucket":             target("s3://bucket/a"),
		"only to http, https":                          target("ftp://example.org/a"),
	} {
		set := w.ask(alice, request(1, writing(ivoa.WriteOnly, d)))
		require.Equal(t, ivoa.No, set.Result, want)
		said := ""
		for _, m := range set.Meta.Messages {
			said += m.Text + "\n"
		}
		assert.Contains(t, said, want)
	}
}
