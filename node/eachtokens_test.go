package node

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/admission"
	"starling/node/credentials"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/ruciotest"
	"starling/node/data/catalogue/vospace"
	"starling/node/data/catalogue/vospace/vospacetest"
	"starling/node/site"
)

// completes has so many runs of an array complete, and returns the locations that they have read.
func (w *rucioSite) completes(s *ivoa.Session, runs int) (read []string) {
	w.t.Helper()
	for range runs {
		var d *despatch.Despatch
		for began := time.Now(); d == nil && time.Since(began) < 3*time.Minute; {
			var err error
			d, _, err = w.Dispatch.Despatch(w.t.Context(), builtIn, w.executor, time.Second)
			require.NoError(w.t, err)
			require.NotContains(w.t, strings.Join(allSaid(w.session(s)), "\n"), "no run can start")
		}
		require.NotNil(w.t, d, "%q", allSaid(w.session(s)))
		if stage := d.Sequence[0].Stage; stage != nil {
			read = append(read, stage.Location)
		}
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(w.t, err)
	}
	return read
}

// collects adds files at the site's storage to the dataset obs.
func (w *rucioSite) collects(names ...string) {
	for _, name := range names {
		w.lake.Put(ruciotest.File{ID: did(name), Bytes: 1, Copies: map[string]string{"CAM": ""}})
		w.lake.Collect(did("obs"), did(name))
	}
}

// readsInRucio is reads for data of Rucio.
func readsInRucio(object string) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		reads("", ivoa.ReadOnly)(r)
		r.Data = nil
		inRucio(object)(r)
		r.Data[0].Base().NeedMeta().Name = "it"
	}
}

func TestTheTokensOfAnArrayCoverTheFilesOfAllRuns(t *testing.T) {
	t.Run("of a dataset and no others, also in a rerun", func(t *testing.T) {
		issuer := &audiences{good: map[string]bool{}}
		w := newRucioSite(t, func(_ *site.Options, c *credentials.Options) { c.Issuers[iamURL] = issuer })
		w.collects("a.fits", "b.fits", "notes.txt")
		s := w.submitted(withToken(alice), request(1, readsInRucio("obs"), eachOf("*.fits")))
		w.completes(s, 2)
		w.ends(s, ivoa.SessionCompleted)
		sub, err := w.Submission(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		again, err := w.Rerun(t.Context(), withToken(alice), id(t, s), sub, admission.Again{}, "")
		require.NoError(t, err)
		w.completes(again, 2)
		issuer.mu.Lock()
		defer issuer.mu.Unlock()
		assert.NotContains(t, strings.Join(issuer.scopes, " "), "notes.txt")
	})
	t.Run("numbered in Rucio", func(t *testing.T) {
		w := newRucioSite(t, func(o *site.Options, _ *credentials.Options) { o.StorageElements = nil })
		w.collects("f1", "f2")
		w.completes(w.submitted(withToken(alice), request(1, readsInRucio("f{index}"), array("1-2"))), 2)
	})
	t.Run("of a dataset that is yet to be made", func(t *testing.T) {
		w := newRucioSite(t)
		s := w.submitted(withToken(alice), request(1, readsInRucio("obs"), eachOf("", w.submitted(alice, request(1)))))
		w.collects("a.fits", "b.fits")
		assert.Len(t, w.completes(s, 3), 2)
	})
	t.Run("of a VOSpace that is listed later", func(t *testing.T) {
		space := vospacetest.New(t)
		space.Token = "vospace"
		space.Put("home/ada/obs/a.fits", "a")
		w := newRucioSite(t, func(o *site.Options, c *credentials.Options) {
			o.Results.VOSpaces = map[string]string{space.Authority: space.URL + "/vospace"}
			named := catalogue.Named{Name: "VOSpace", Catalogue: vospace.New(vospace.Options{HTTP: space.Client(), Service: o.Results.VOSpace})}
			o.Catalogues = catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{named}, Patience: time.Minute})
			t.Cleanup(o.Catalogues.Close)
			c.Sources = append(c.Sources, credentials.Source{URL: space.URL + "/vospace", Issuer: iamURL, Audience: space.Token, Scope: "openid"})
		})
		w.lendTokens(slices.Concat(testKinds, []string{despatch.KindTask, despatch.KindDataToken, despatch.KindChecksums}))
		before := w.submitted(alice, request(1))
		s := w.submitted(withToken(alice), request(1, reads("vos://example.org~vospace/home/ada/obs/", ivoa.ReadOnly), eachOf("", before)))
		assert.Len(t, w.completes(s, 2), 1)
	})
}

func TestARunThatCanHaveNoTokenFailsAndTheOthersGoOn(t *testing.T) {
	w := newRucioSite(t)
	s := w.submitted(withToken(alice), request(1, reads(w.storage+"/d/a", ivoa.ReadOnly), eachOf(""), func(r *ivoa.ExecutionRequest) {
		admission.Wanted(r).Each.Items = []string{w.storage + "/d/a", w.storage + "/d/50%25", w.storage + "/d/c"}
	}))
	assert.ElementsMatch(t, []string{w.storage + "/d/a", w.storage + "/d/c"}, w.completes(s, 2))
	w.ends(s, ivoa.SessionFailed)
	assert.Contains(t, strings.Join(allSaid(w.session(s)), "\n"), "run 2 (50%) can't start")

	_, err := w.direct(withToken(alice), request(1, reads(w.storage+"/f{index}", ivoa.ReadOnly), array("1-1000")), "")
	assert.ErrorContains(t, err, "no token has room")
}
