package rucio_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/catalogue/ruciotest"
)

func (w *world) writer(element, dataset string) rucio.Writer {
	return rucio.Writer{Client: w.Client, Tokens: w.tokens, Element: element, Scope: "testing", Dataset: dataset}
}

func result(name string) rucio.File { return rucio.File{Name: name, Bytes: 4, Adler32: "046701c6"} }

func TestEveryStepOfStoringCanBeRepeated(t *testing.T) {
	w := newWorld(t)
	set, single := w.writer("CAM", "out"), w.writer("CAM", "")
	for range 2 {
		require.NoError(t, set.MakeDataset(t.Context()))
		taken, err := set.Register(t.Context(), []rucio.File{result("out/a"), result("out/b"), result("c")})
		require.NoError(t, err)
		assert.Empty(t, taken)
		require.NoError(t, set.Keep(t.Context(), []string{"out/a", "out/b"}))
		require.NoError(t, single.Keep(t.Context(), []string{"c"}))
	}
	assert.Equal(t, []ruciotest.ID{id("out/a"), id("out/b")}, w.server.Members(id("out")))
	assert.Equal(t, []string{"CAM for ever"}, w.server.Rules(id("out")))
	assert.Equal(t, []string{"CAM for ever"}, w.server.Rules(id("c")))

	entries, err := set.Lookup(t.Context(), []string{"c", "out", "free"})
	require.NoError(t, err)
	assert.Len(t, entries, 2)
	assert.True(t, entries["c"].Stored && entries["c"].Is(result("c")))
	assert.False(t, entries["out"].Is(result("out")))
	entries, err = w.writer("PERTH", "").Lookup(t.Context(), []string{"c"})
	require.NoError(t, err)
	assert.False(t, entries["c"].Stored)
}

// Rucio answers 201, and keeps the first.
func TestANameThatAnotherWasFasterToRegisterIsReported(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a"), Bytes: 4, Adler32: "00000002", Copies: at("CAM")})
	taken, err := w.writer("CAM", "").Register(t.Context(), []rucio.File{result("a"), result("b")})
	require.NoError(t, err)
	assert.Equal(t, []string{"a"}, taken)
}

func TestResultsOutliveTheRuleOfASessionThatReadsTheirDataset(t *testing.T) {
	for _, user := range []string{"ada", "root"} {
		w := newWorld(t)
		w.user = user
		w.server.Collect(id("out"))
		pin, err := w.Bring(t.Context(), data("out"), catalogue.Destination{Element: "CAM", Seconds: 60}, w.tokens)
		require.NoError(t, err)
		require.NoError(t, w.writer("CAM", "out").MakeDataset(t.Context()))
		require.NoError(t, w.Release(t.Context(), pin, w.tokens))
		w.clock.pass(time.Hour)
		later, err := w.Bring(t.Context(), data("out"), catalogue.Destination{Element: "CAM", Seconds: 60}, w.tokens)
		require.NoError(t, err)
		require.NoError(t, w.Release(t.Context(), later, w.tokens))
		assert.Contains(t, w.server.Rules(id("out")), "(CAM) for ever", user)
	}
}

func TestTheLocationsOfAFullBatchComeInOrder(t *testing.T) {
	w := newWorld(t)
	names := make([]string, rucio.MaxBatch)
	for i := range names {
		names[i] = strings.Repeat("deep/", 40) + strconv.Itoa(i)
	}
	locations, err := w.writer("CAM", "").Locations(t.Context(), names)
	require.NoError(t, err)
	for i, name := range names {
		assert.True(t, strings.HasPrefix(locations[i], w.url+"/storage/CAM/testing/") && strings.HasSuffix(locations[i], "/"+name), locations[i])
	}
}

func TestAWritePriorityOfZeroWorksInOldAndNewRucio(t *testing.T) {
	for name, c := range map[string]struct {
		https, davs *int // only davs works
		writable    bool
	}{
		"0 is a priority": {nil, new(0), true},
		"0 means none":    {new(0), new(2), true},
		"null means none": {nil, nil, false},
	} {
		w := newWorld(t)
		w.server.Add(ruciotest.Element{
			Name: "NEW", URL: ruciotest.URL(w.url, "NEW"), Protocols: []string{"https"},
			WritePriorities: map[string]*int{"https": c.https, "davs": c.davs},
		})
		_, err := w.writer("NEW", "").Locations(t.Context(), []string{"a"})
		assert.Equal(t, c.writable, err == nil, "%s: %v", name, err)
	}
}

func TestCheckFindsWhatRucioWouldRefuse(t *testing.T) {
	w := newWorld(t)
	w.server.Add(
		ruciotest.Element{Name: "CLOSED", URL: ruciotest.URL(w.url, "CLOSED"), Closed: true},
		ruciotest.Element{Name: "FULL", URL: ruciotest.URL(w.url, "FULL"), NoQuota: true},
		ruciotest.Element{Name: "XROOT", URL: "root://x.example.org/d"},
	)
	w.server.Put(ruciotest.File{ID: id("file")})
	w.server.Collect(id("open"))
	w.server.Collect(id("closed"))
	w.server.CloseDataset(id("closed"))
	w.server.Own("testing", "ada")
	for _, c := range []struct {
		user, element, dataset string
		says                   string
		passing                bool
	}{
		{user: "ada", element: "CAM", dataset: "new"},
		{user: "ada", element: "CAM", dataset: "open"},
		{user: "root", element: "FULL", dataset: "new"},
		{user: "ada", element: "CAM", dataset: "a+b", says: "forbids the name: 'a+b' does not match"},
		{user: "ada", element: "CAM", dataset: "a/../b", says: "can't be a name in Rucio"},
		{user: "ada", element: "CAM", dataset: "file", says: "testing:file is a file in Rucio, not a dataset"},
		{user: "ada", element: "CAM", dataset: "closed", says: "the dataset testing:closed is closed"},
		{user: "bob", element: "CAM", dataset: "new", says: "Account bob can not add data identifier to scope testing"},
		{user: "ada", element: "FULL", dataset: "new", says: "the account ada has too little quota at FULL"},
		{user: "ada", element: "XROOT", dataset: "new", says: "takes no files by https"},
		{user: "ada", element: "NOWHERE", dataset: "new", says: "RSE 'NOWHERE' cannot be found"},
		{user: "ada", element: "CLOSED", dataset: "new", says: "takes no files now", passing: true},
	} {
		w.user = c.user
		_, err := w.writer(c.element, c.dataset).Check(t.Context(), c.dataset)
		if c.says == "" {
			require.NoError(t, err, "%+v", c)
			continue
		}
		require.ErrorContains(t, err, c.says)
		assert.Equal(t, !c.passing, errors.Is(err, rucio.ErrRefused), "%v", err)
	}
	_, err := w.Find(t.Context(), data("new"), w.tokens)
	require.ErrorContains(t, err, "doesn't know testing:new", "a check makes nothing")
}

// Rucio answers this one with a 500.
func TestADatasetWithoutQuotaIsRefusedForGood(t *testing.T) {
	w := newWorld(t)
	w.server.Add(ruciotest.Element{Name: "FULL", NoQuota: true})
	require.ErrorIs(t, w.writer("FULL", "out").MakeDataset(t.Context()), rucio.ErrRefused)
	w.server.Set(ruciotest.Traps{Overloaded: true})
	err := w.writer("CAM", "out").MakeDataset(t.Context())
	require.ErrorContains(t, err, "too many requests")
	assert.NotErrorIs(t, err, rucio.ErrRefused)
}
