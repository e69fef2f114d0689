package node

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/data/cache"
	fetching "starling/node/data/transfer"
	"starling/node/site"
	"starling/scheduling/bandwidth"
)

func withCache(t *testing.T, dir string) func(*site.Options) {
	return func(o *site.Options) {
		stager := fetching.New(fetching.Options{AllowPrivate: true, MinBackoff: time.Millisecond})
		t.Cleanup(stager.Close)
		kept, err := cache.Open(cache.Options{Dir: dir, Space: 1 << 30, Largest: 1 << 30, Stager: stager})
		require.NoError(t, err)
		t.Cleanup(kept.Close)
		o.Cache = kept
		o.Transfers.Elements = append(o.Transfers.Elements, bandwidth.Element{Name: bandwidth.Cache, Rate: 1e9})
	}
}

// sends registers an executor that reads from its node.
func (w *world) sends(kinds ...string) {
	_, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
		Name: "process", Kinds: append(slices.Clone(testKinds), kinds...), Schemes: []string{"http", "https", despatch.SchemeSent},
		Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100}, Protocol: despatch.Protocol,
	})
	require.NoError(w.t, err)
}

// fetches reads what an action fetches from its node.
func (w *world) fetches(d *despatch.Despatch, action string) (string, error) {
	file, err := w.Staging.Staged(w.t.Context(), builtIn, ref(w.t, d), action)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(file)
	return string(text), err
}

func TestDataThatWereReadHereAreHere(t *testing.T) {
	content, fetched := strings.Repeat("x", 1<<20), atomic.Int32{}
	far := httptest.NewServer(http.HandlerFunc(func(r http.ResponseWriter, q *http.Request) {
		if q.Header.Get("Range") == "" {
			fetched.Add(1)
		}
		http.ServeContent(r, q, "", time.Unix(1, 0), strings.NewReader(content))
	}))
	defer far.Close()
	location := far.URL + "/obs%201/k%C3%BChl.fits"
	known := table{"obs1": {
		{Name: "obs 1/kühl.fits", Size: 1 << 20, Checksums: []ivoa.Checksum{{Type: "adler32", Value: "00000000"}}, Copies: []ivoa.FoundCopy{copyAt("SPSRC_STORM", location)}},
		{Name: "here.fits", Size: 5, Copies: []ivoa.FoundCopy{copyAt("JPSRC_STORM", "https://storm.jp.example/1")}},
	}}
	w := newWorld(t, withSite(japan), withCatalogue(t, known), withCache(t, consensustest.Dir(t)))
	w.sends(despatch.KindTask, despatch.KindChecksums)
	for i, who := range []identity.Caller{alice, bob} {
		offer := w.offer(who, request(1, inRucio("obs1")))
		m := messageOf(t, offer, offers.MessageTransfer)
		assert.Equal(t, []string{"1048576", "0"}[i], m.Values["moved"])
		_, err := w.update(who, offer, ivoa.SessionAccepted)
		require.NoError(t, err)
		d := w.takeWork()
		far, near := d.Sequence[0].Stage, d.Sequence[1].Stage
		assert.True(t, far.Here)
		assert.Equal(t, "/history/"+d.HistoryRef+"/data/stage-1-1/k%C3%BChl.fits", far.Location)
		assert.Equal(t, "kühl.fits", far.File)
		assert.Equal(t, "https://storm.jp.example/1", near.Location, "what lies at the site is read there")
		text, err := w.fetches(d, "stage-1-1")
		require.NoError(t, err)
		assert.Equal(t, content, text)
		_, err = w.fetches(d, "stage-1-3")
		require.ErrorContains(t, err, "no action")
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
	}
	assert.EqualValues(t, 1, fetched.Load())
}

// An executor that doesn't know files of its node's fetches data by itself.
func TestAnExecutorOfTheFirstReleaseFetchesByItself(t *testing.T) {
	w := newWorld(t, withCache(t, consensustest.Dir(t)))
	w.accepted(alice, reading("https://example.org/a.fits#size=10"))
	assert.Equal(t, "https://example.org/a.fits", w.takeWork().Sequence[0].Stage.Location)
}
