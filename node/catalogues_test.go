package node

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/broker/offers"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/datalink"
	"starling/node/data/catalogue/linktest"
	"starling/node/site"
)

// table is a catalogue that knows what stands in it, by object.
type table map[string][]ivoa.FoundFile

func (table) Knows(d ivoa.DataResource) bool { return d.Base().Kind == ivoa.KindRucioData }

func (t table) Find(_ context.Context, d ivoa.DataResource, _ catalogue.Tokens) ([]ivoa.FoundFile, error) {
	object := d.(*ivoa.RucioDataResource).Rucio.Object
	if object == "away" {
		return nil, errors.New("it is being repaired")
	}
	files, known := t[object]
	if !known {
		return nil, fmt.Errorf("%s: %w", object, catalogue.ErrUnknown)
	}
	return files, nil
}

func withCatalogue(t *testing.T, known table) func(*site.Options) {
	return func(o *site.Options) {
		o.Catalogues = catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "ska", Catalogue: known}}, Patience: 5 * time.Second})
		t.Cleanup(o.Catalogues.Close)
	}
}

func inRucio(object string) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		d := &ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "testing", Object: object}}
		d.Kind = ivoa.KindRucioData
		r.Data = append(r.Data, d)
	}
}

func copyAt(element, location string) ivoa.FoundCopy {
	return ivoa.FoundCopy{Element: element, Location: location}
}

// A dataset that a catalogue knows is fetched file by file, each from its best copy, into the
// directories that it has.
func TestADatasetComesAsItsFiles(t *testing.T) {
	known := table{"obs1": {
		{Name: "a/cube.fits", Size: 10e9, Checksums: []ivoa.Checksum{{Type: "adler32", Value: "5f3a1c20"}}, Copies: []ivoa.FoundCopy{copyAt("SPSRC_STORM", "https://storm.sp.example/1"), copyAt("JPSRC_STORM", "https://storm.jp.example/1")}},
		{Name: "table.csv", Size: 5e9, Copies: []ivoa.FoundCopy{copyAt("SPSRC_STORM", "https://storm.sp.example/2")}},
	}}
	w := newWorld(t, withSite(japan), withCatalogue(t, known))
	_, _, err := w.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
		Name: "process", Kinds: append(slices.Clone(testKinds), despatch.KindTask, despatch.KindChecksums, despatch.KindChecksums+"#"+ivoa.KindRucioData),
		Schemes: []string{"https"}, Capacity: despatch.Capacity{Cores: 4, Memory: 8, Storage: 100}, Protocol: despatch.Protocol,
	})
	require.NoError(t, err)

	req := request(1, inRucio("obs1"), func(r *ivoa.ExecutionRequest) {
		r.Data[0].Base().NeedMeta().Name = "observation"
		v := &ivoa.SimpleVolumeMount{Resource: "observation", Path: "/input", Mode: ivoa.ReadOnly}
		v.Kind = ivoa.KindSimpleVolume
		r.Compute.Mounted().Volumes = append(r.Compute.Mounted().Volumes, v)
	})
	offer := w.offer(alice, req)
	m := messageOf(t, offer, offers.MessageTransfer)
	assert.Equal(t, "15000000000", m.Values["bytes"])
	assert.Equal(t, "5000000000", m.Values["moved"], "the cube is here")
	s, err := w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)

	d := w.takeWork()
	require.Greater(t, len(d.Sequence), 3)
	cube, list := d.Sequence[0].Stage, d.Sequence[1].Stage
	assert.Equal(t, "https://storm.jp.example/1", cube.Location)
	assert.Equal(t, map[string]string{"adler32": "5f3a1c20"}, cube.Checksums)
	assert.Equal(t, "/input/a/cube.fits", cube.Path+"/"+cube.File)
	assert.Equal(t, "/input/table.csv", list.Path+"/"+list.File)
	assert.Equal(t, "https://storm.sp.example/2", list.Location)
	assert.EqualValues(t, 5e9, list.Bytes)

	for _, action := range d.Sequence[:2] {
		for _, kind := range []string{despatch.ActionStarted, despatch.ActionCompleted} {
			assert.NotEqual(t, ivoa.SessionAvailable, w.session(s).Phase)
			_, err := w.report(d, kind, action.ID)
			require.NoError(t, err)
		}
	}
	assert.Equal(t, ivoa.SessionAvailable, w.session(s).Phase, "all files are here")
}

func TestWhatNoCatalogueKnowsIsANo(t *testing.T) {
	w := newWorld(t, withCatalogue(t, table{}))
	set := w.ask(alice, request(1, inRucio("obs2")))
	assert.Equal(t, ivoa.No, set.Result)
	assert.Equal(t, "data 1: obs2: there are no such data, according to the catalogue ska", set.Meta.Messages[len(set.Meta.Messages)-1].Text)
}

func TestACatalogueThatIsAwayIsNamed(t *testing.T) {
	w := newWorld(t, withCatalogue(t, table{}))
	set := w.ask(alice, request(1, inRucio("away")))
	require.NotEmpty(t, set.Meta.Messages)
	assert.True(t, slices.ContainsFunc(set.Meta.Messages, func(m ivoa.Message) bool {
		return m.Kind == offers.MessageCatalogue && m.Text == "data 1: the catalogue ska can't locate the data: it is being repaired"
	}), "%v", set.Meta.Messages)
}

// Nobody but a node says what catalogues have found.
func TestPromise8WhatAUserSaysOfCatalogueIsDropped(t *testing.T) {
	w := newWorld(t, withCatalogue(t, table{"obs1": {{Size: 5, Copies: []ivoa.FoundCopy{copyAt("", "https://storm.sp.example/2")}}}}))
	req := request(1, inRucio("obs1"), func(r *ivoa.ExecutionRequest) {
		r.Data[0].Place().Found = &ivoa.Found{Files: []ivoa.FoundFile{{Size: 7, Copies: []ivoa.FoundCopy{copyAt("", "https://other.example/2")}}}}
	})
	offer := w.offer(alice, req)
	assert.EqualValues(t, 5, offer.Data[0].Place().Found.Bytes())
}

// What a catalogue says becomes the names of files.
func TestPromise8NoFileOfADatasetLeavesItsDirectory(t *testing.T) {
	for _, name := range []string{"../up", "/etc/passwd", "a/../../b", "a/", "a\nb", strings.Repeat("a", 2000)} {
		w := newWorld(t, withCatalogue(t, table{"obs1": {{Name: name, Size: 5, Copies: []ivoa.FoundCopy{copyAt("", "https://storm.sp.example/2")}}}}))
		set := w.ask(alice, request(1, inRucio("obs1")))
		assert.Equal(t, ivoa.No, set.Result, name)
		assert.Contains(t, set.Meta.Messages[0].Text, "which is not a valid path", name)
	}
}

func TestADatasetOfManyFilesIsNotRepeatedInEveryOffer(t *testing.T) {
	var files []ivoa.FoundFile
	for i := range catalogue.MaxInline {
		files = append(files, ivoa.FoundFile{Name: fmt.Sprintf("obs/%d.fits", i), Size: 5, Copies: []ivoa.FoundCopy{copyAt("SPSRC_STORM", fmt.Sprintf("https://storm.sp.example/%d", i))}})
	}
	w := newWorld(t, withCatalogue(t, table{"obs1": files}))
	testKinds := append(slices.Clone(testKinds), despatch.KindTask)
	_, _, err := w.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
		Name: "process", Kinds: testKinds, Schemes: []string{"https"}, Capacity: despatch.Capacity{Cores: 4, Memory: 8, Storage: 100}, Protocol: despatch.Protocol,
	})
	require.NoError(t, err)
	s := w.accepted(alice, request(1, inRucio("obs1")))
	assert.Equal(t, "ska", s.Data[0].Place().Found.Catalogue)
	assert.Empty(t, s.Data[0].Place().Found.Files)
	d := w.takeWork()
	assert.Equal(t, "https://storm.sp.example/999", d.Sequence[999].Stage.Location)
}

// Of a large cube comes the part that a session needs, made by its archive when it is fetched.
func TestAPartOfACubeComesInsteadOfAll(t *testing.T) {
	archive := httptest.NewServer(linktest.New())
	t.Cleanup(archive.Close)
	client := outbound.New(outbound.Options{AllowPrivate: true})
	t.Cleanup(client.CloseIdleConnections)
	found := datalink.New(datalink.Options{HTTP: client, Links: archive.URL + "/links"})
	w := newWorld(t, func(o *site.Options) {
		o.Catalogues = catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "archive", Catalogue: found}}, Patience: time.Minute})
		t.Cleanup(o.Catalogues.Close)
	})
	_, _, err := w.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
		Name: "process", Kinds: append(slices.Clone(testKinds), despatch.KindTask), Schemes: []string{"http"}, Capacity: despatch.Capacity{Cores: 4, Memory: 8, Storage: 100}, Protocol: despatch.Protocol,
	})
	require.NoError(t, err)
	part := func(c ivoa.Cutout) func(*ivoa.ExecutionRequest) {
		return func(r *ivoa.ExecutionRequest) {
			size := int32(2_000_000_000)
			d := &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: linktest.Identifier, DataLink: &ivoa.DataLink{ContentLength: &size}}, Cutout: &c}
			d.Kind = ivoa.KindIvoaData
			r.Data = append(r.Data, d)
		}
	}
	offer := w.offer(alice, request(1, part(ivoa.Cutout{Pos: "CIRCLE 180 0 0.1"})))
	expected, known := offer.Data[0].Place().Found.Files[0].Bytes()
	assert.True(t, known)
	assert.Less(t, expected, int64(50_000))
	_, err = w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)
	stage := w.takeWork().Sequence[0].Stage
	assert.Contains(t, stage.Location, archive.URL+"/sync?ID=")
	assert.Contains(t, stage.Location, "&POS=CIRCLE%20180%200%200.1")
	assert.Zero(t, stage.Bytes, "nobody holds it to an estimate")
	assert.Equal(t, "21 cm.fits", stage.File)

	for says, c := range map[string]ivoa.Cutout{`cutout of data 1: pos is in degrees, without a unit: write 0.1 instead of "6arcmin"`: {Pos: "CIRCLE 180 0 6arcmin"}, "cuts these data by other parameters than time": {Time: "1 2"}} {
		set := w.ask(alice, request(1, part(c)))
		assert.Equal(t, ivoa.No, set.Result)
		assert.True(t, slices.ContainsFunc(set.Meta.Messages, func(m ivoa.Message) bool { return strings.Contains(m.Text, says) }), "%s: %v", says, set.Meta.Messages)
	}
	set := newWorld(t).ask(alice, request(1, part(ivoa.Cutout{Pol: "I"})))
	assert.Equal(t, ivoa.No, set.Result, "without a catalogue nobody reads all of it instead")
}

// Promise 11: an executor that can't compare the checksums of a dataset doesn't get it.
func TestPromise11ADatasetsChecksumsAreCompared(t *testing.T) {
	w := newWorld(t, withCatalogue(t, table{"obs1": {
		{Name: "a.fits", Size: 5, Checksums: []ivoa.Checksum{{Type: "adler32", Value: "5f3a1c20"}}, Copies: []ivoa.FoundCopy{copyAt("", "https://storm.sp.example/1")}},
		{Name: "b.fits", Size: 5, Copies: []ivoa.FoundCopy{copyAt("", "https://storm.sp.example/2")}},
	}}))
	register := func(kinds ...string) {
		_, _, err := w.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
			Name: "process", Kinds: append(slices.Clone(testKinds), kinds...), Schemes: []string{"https"},
			Capacity: despatch.Capacity{Cores: 4, Memory: 8, Storage: 100}, Protocol: despatch.Protocol,
		})
		require.NoError(t, err)
	}
	register(despatch.KindTask)
	set := w.ask(alice, request(1, inRucio("obs1")))
	assert.Equal(t, ivoa.No, set.Result)
	assert.Contains(t, set.Meta.Messages[0].Text, "verifies checksums")
	register(despatch.KindTask, despatch.KindChecksums)
	w.offer(alice, request(1, inRucio("obs1")))
}
