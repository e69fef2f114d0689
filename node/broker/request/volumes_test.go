package request

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/config"
)

// parseVolumes parses a request with volumes that are written RESOURCE:PATH:MODE. Its data are called as their paths in
// a home, and lie in the storage "disk".
func parseVolumes(t *testing.T, data, volumes string) *Parsed {
	named := func(kind, name string) ivoa.Component {
		return ivoa.Component{Kind: kind, Meta: &ivoa.Metadata{Name: name}}
	}
	compute := &ivoa.SimpleComputeResource{}
	for volume := range strings.FieldsSeq(volumes) {
		f := strings.Split(volume, ":")
		compute.Volumes = append(compute.Volumes, &ivoa.SimpleVolumeMount{Resource: f[0], Path: f[1], Mode: ivoa.VolumeMode(f[2])})
	}
	req := &ivoa.ExecutionRequest{}
	req.Executable, req.Compute = &ivoa.Process{Command: []string{"true"}}, compute
	req.Storage = append(req.Storage, &ivoa.SimpleStorageResource{Component: named(ivoa.KindSimpleStorage, "disk")})
	for name := range strings.FieldsSeq(data) {
		d := &ivoa.SimpleDataResource{Component: named(ivoa.KindSimpleData, name), Location: ivoa.ParseLocation("starling://jodrell/home/" + name)}
		d.Storage = "disk"
		req.Data = append(req.Data, d)
	}
	q, err := Parse(req, nil, time.Now(), config.Offers{DefaultDuration: time.Hour, MaxDuration: time.Hour})
	require.NoError(t, err)
	return q
}

func TestVolumesThatWouldLoseOrHideDataAreRefused(t *testing.T) {
	for _, c := range []struct{ data, volumes, objection string }{
		{"a", "a:/in:READONLY a:/out:WRITE", "both an input and a destination"},
		{"a", "a:/work:WRITE a:/work:READWRITE", "both an input and a destination"},
		{"a", "a:/in:READONLY disk:/out:WRITE", "both an input and a destination"},
		{"a", "disk:/in:READONLY a:/out:WRITE", "both an input and a destination"},
		{"a", "disk:/in:COPY disk:/out:WRITE", "both an input and a destination"},
		{"d/", "d/:/work:READWRITE d/:/out:WRITE", "both an input and a destination"},
		{"a", "a:/one:READONLY a:/two:READONLY", "is mounted at /one and at /two"},
		{"d/", "d/:/one:WRITE d/:/two:WRITE", "is mounted at /one and at /two"},
		{"d/", "d/:/work:READWRITE d/:/copy:COPY", "can't also be a copy"},
		{"d/ a", "d/:/work:READWRITE a:/work:READWRITE", "can't share /work"},
		{"d/ e/", "d/:/work:READWRITE e/:/work:WRITE", "can't share /work"},

		{"a", "disk:/out:READWRITE a:/out:WRITE", ""},
		{"a b", "disk:/in:READONLY b:/out:WRITE", ""},
		{"a", "a:/in:READONLY a:/in/:READONLY", ""},
		{"a", "a:/in:READWRITE disk:/one:READWRITE disk:/two:READWRITE", ""},
		{"d/", "d/:/one:READWRITE d/:/two:READWRITE d/:/three:READONLY", ""},
		{"d/ d/a", "d/:/work:READWRITE d/a:/work:READWRITE", ""},
	} {
		q := parseVolumes(t, c.data, c.volumes)
		if c.objection == "" {
			assert.Empty(t, append(q.Objections, q.Remarks...), c.volumes)
		} else if assert.Len(t, q.Objections, 1, c.volumes) {
			assert.Contains(t, q.Objections[0].Text, c.objection, c.volumes)
		}
	}
}

func TestAWarningSaysWhichVolumeOfAStorageHasItsData(t *testing.T) {
	q := parseVolumes(t, "a b", "disk:/one:READONLY disk:/two:READWRITE")
	assert.Empty(t, q.Objections)
	require.Len(t, q.Remarks, 1)
	assert.Contains(t, q.Remarks[0].Text, "its data are only at /two")
}

func TestInputsOfAStoreDoNotReplaceEachOtherUnawares(t *testing.T) {
	q := parseVolumes(t, "one/x.fits two/x.fits", "disk:/in:READONLY")
	if assert.Len(t, q.Objections, 1) {
		assert.Contains(t, q.Objections[0].Text, "would both be the file /in/x.fits")
	}
	q = parseVolumes(t, "one/a.ms/ two/a.ms/", "disk:/in:READONLY")
	assert.Empty(t, q.Objections, "their files may have different names")
	if assert.Len(t, q.Remarks, 1) {
		assert.Contains(t, q.Remarks[0].Text, "are both the directory /in/a.ms")
	}
	q = parseVolumes(t, "x.fits x.fits#size=1", "disk:/in:READONLY")
	assert.Empty(t, append(q.Objections, q.Remarks...), "one file that is named twice")
}
