package request

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestWhereDataAreWritten(t *testing.T) {
	simple := func(location string) ivoa.DataResource {
		return &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)}
	}
	rucio := func(r ivoa.Rucio) ivoa.DataResource { return &ivoa.RucioDataResource{Rucio: &r} }
	for _, tt := range []struct {
		data           ivoa.DataResource
		location, name string
		wrong          string
	}{
		{data: simple("https://example.org/a%20b.fits?sig=1#name=c.fits"), location: "https://example.org/a%20b.fits?sig=1", name: "c.fits"},
		{data: simple("starling://jodrell/home/run 7/"), location: "starling://jodrell/home/run 7/"},
		{data: simple("https://example.org"), location: "https://example.org"},
		{data: simple("https://ada:secret@example.org/a"), wrong: "a URL must not contain a user name or password"},
		{data: simple("table.csv"), wrong: "not a URL"},
		{data: &ivoa.S3DataResource{Endpoint: "https://s3.example.org", Bucket: "data", Object: "run 7/é.fits"}, location: "s3+https://s3.example.org/data/run%207/%C3%A9.fits", name: "é.fits"},
		{data: &ivoa.S3DataResource{Endpoint: "https://s3.example.org/", Bucket: "data"}, location: "s3+https://s3.example.org/data/"},
		{data: &ivoa.S3DataResource{Endpoint: "s3.example.org", Bucket: "data"}, wrong: "its endpoint must be the URL"},
		{data: rucio(ivoa.Rucio{Endpoint: "https://rucio.example.org", Scope: "testing", Object: "a/b.fits"}), location: "rucio://rucio.example.org/testing/a/b.fits", name: "b.fits"},
		{data: rucio(ivoa.Rucio{Scope: "testing", Object: "run/7", Type: ivoa.ObjectDataset}), location: "rucio:///testing/run/7/?dataset=run%2F7"},
		{data: rucio(ivoa.Rucio{Scope: "testing", Object: "all", Type: ivoa.ObjectContainer}), wrong: "not to a container"},
		{data: rucio(ivoa.Rucio{Scope: "testing", Object: "../x"}), wrong: "is empty, '.' or '..'"},
		{data: &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "vos://example.org~vospace/home/ada/"}}, location: "vos://example.org~vospace/home/ada/"},
		{data: &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "ivo://example.org/data"}}, wrong: "points into a VOSpace"},
	} {
		location, name, err := TargetURL(tt.data)
		if tt.wrong != "" {
			assert.ErrorContains(t, err, tt.wrong)
			continue
		}
		assert.NoError(t, err)
		assert.Equal(t, tt.location, location.Unredacted())
		assert.Equal(t, tt.name, name)
	}
}

func TestRunsOfAnArrayDontMeet(t *testing.T) {
	request := func(d ivoa.DataResource) *ivoa.ExecutionRequest {
		d.Base().NeedMeta().Name = "out"
		compute := &ivoa.SimpleComputeResource{}
		compute.Volumes = []ivoa.VolumeMount{&ivoa.SimpleVolumeMount{Resource: "out", Path: "/out", Mode: ivoa.WriteOnly}}
		return &ivoa.ExecutionRequest{Components: ivoa.Components{Compute: compute, Data: []ivoa.DataResource{d}}}
	}
	for want, d := range map[string]ivoa.DataResource{
		"https://x/d/7/?sig=1":                    &ivoa.SimpleDataResource{Location: ivoa.ParseLocation("https://x/d/?sig=1")},
		"s3+https://s3.example.org/b/run/7/":      &ivoa.S3DataResource{Endpoint: "https://s3.example.org", Bucket: "b", Object: "run/"},
		"rucio:///testing/run/7/?dataset=run%2F7": &ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "testing", Object: "run", Type: ivoa.ObjectDataset}},
		"rucio:///testing/set/7/?dataset=set%2F7": &ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "testing", Object: "set/"}},
		"rucio:///testing/ska/7/?dataset=ska%2F7": &ivoa.SkaoDataResource{Skao: &ivoa.Skao{Namespace: "testing", ObjectName: "ska/"}},
		"vos://x~v/home/7/":                       &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "vos://x~v/home/"}},
	} {
		r := request(d)
		assert.NoError(t, Apart(r, "7", func(ivoa.DataResource) bool { return false }))
		location, _, err := TargetURL(r.Data[0])
		assert.NoError(t, err)
		assert.Equal(t, want, location.Unredacted())
	}
	assert.ErrorContains(t, Apart(request(&ivoa.SimpleDataResource{Location: ivoa.ParseLocation("https://x/fit.csv")}), "7", func(ivoa.DataResource) bool { return false }), "all runs would send fit.csv to the same place")
}
