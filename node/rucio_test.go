package node

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/exchange"
	"starling/api/crate"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/catalogue/ruciotest"
	"starling/node/site"
)

// audiences is an issuer whose tokens are their audience, and can be renewed once each.
type audiences struct {
	mu     sync.Mutex
	made   int
	scopes []string        // that were asked for
	good   map[string]bool // refresh tokens
}

func (a *audiences) Exchange(_ context.Context, _ identity.Secret, w exchange.Want) (exchange.Token, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.made++
	a.scopes = append(a.scopes, w.Scope...)
	refresh := strconv.Itoa(a.made)
	a.good[refresh] = true
	return exchange.Token{Access: identity.NewSecret(w.Audience), Refresh: identity.NewSecret(refresh), Expires: time.Now().Add(time.Hour)}, nil
}

func (a *audiences) Refresh(ctx context.Context, refresh identity.Secret, w exchange.Want) (exchange.Token, error) {
	a.mu.Lock()
	good := a.good[refresh.Reveal()]
	delete(a.good, refresh.Reveal())
	a.mu.Unlock()
	if !good {
		return exchange.Token{}, &exchange.Refusal{Issuer: iamURL, Code: "invalid_grant", Detail: "reused"}
	}
	return a.Exchange(ctx, refresh, w)
}

// rucioSite is a site with a Rucio and a storage element, CAM, that both want tokens.
type rucioSite struct {
	*world
	lake         *ruciotest.Server
	url, storage string
	requests     atomic.Int64 // to Rucio
	uploads      atomic.Int64
	// down is the path of Rucio's that answers 503.
	down atomic.Value
}

func newRucioSite(t *testing.T, edit ...func(*site.Options, *credentials.Options)) *rucioSite {
	w := &rucioSite{lake: ruciotest.New()}
	w.lake.Account = func(token, element string) string {
		if token == "rucio" && element == "" || token == "storage" && element != "" {
			return "alice"
		}
		return ""
	}
	handler := http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == w.down.Load():
			rw.WriteHeader(http.StatusServiceUnavailable)
			return
		case !strings.HasPrefix(r.URL.Path, "/storage/"):
			w.requests.Add(1)
		case r.Method == http.MethodPut:
			w.uploads.Add(1)
		}
		w.lake.ServeHTTP(rw, r)
	})
	server, element := httptest.NewServer(handler), httptest.NewServer(handler)
	t.Cleanup(server.Close)
	t.Cleanup(element.Close)
	storage := ruciotest.URL(element.URL, "CAM")
	w.url, w.storage = server.URL, storage
	w.lake.Add(ruciotest.Element{Name: "CAM", URL: storage}, ruciotest.Element{Name: "TAPE", URL: ruciotest.URL(server.URL, "TAPE"), Tape: true})
	client := rucio.New(rucio.Options{URL: server.URL, HTTP: server.Client(), Now: time.Now, Schemes: []string{"http"}})
	tokens := credentials.Options{
		Dir: consensustest.Dir(t), Issuers: map[string]credentials.Issuer{iamURL: &audiences{good: map[string]bool{}}},
		Sources: []credentials.Source{
			{URL: server.URL, Issuer: iamURL, Audience: "rucio", Scope: "openid profile"},
			{URL: storage, Issuer: iamURL, Audience: "storage", Scope: "storage.read:{path}"},
		},
		Targets: []credentials.Source{
			{URL: server.URL, Issuer: iamURL, Audience: "rucio", Scope: "openid profile", Writes: true},
			{URL: storage, Issuer: iamURL, Audience: "storage", Scope: "storage.modify:{path}", Writes: true},
		},
	}
	finder := catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "ska", Catalogue: client, URL: server.URL, BringTo: "CAM"}}, Patience: time.Minute})
	t.Cleanup(finder.Close)
	w.world = newWorld(t, withResults, func(o *site.Options) {
		o.Catalogues, o.Rucio = finder, []site.RucioTarget{{Client: client, Host: "127.0.0.1", Element: "CAM"}}
		o.StorageElements = []config.StorageElement{{Name: "CAM", Bandwidth: 2e9, URL: storage}}
		for _, edit := range edit {
			edit(o, &tokens)
		}
		var err error
		o.Credentials, err = credentials.Open(tokens)
		require.NoError(t, err)
	})
	w.lendTokens(slices.Concat(testKinds, []string{ivoa.KindTask, despatch.KindTask, despatch.KindDataToken, ivoa.KindRucioData}))
	return w
}

func did(name string) ruciotest.ID { return ruciotest.ID{Scope: "testing", Name: name} }

func toRucio(name string) func(*ivoa.ExecutionRequest) {
	return writing(ivoa.WriteOnly, target("rucio://127.0.0.1/testing/"+name))
}

// run accepts a request as `starling run` does, and has its program write files.
func (w *rucioSite) run(name string, files ...string) *ivoa.Session {
	w.t.Helper()
	s := w.submitted(withToken(alice), request(1, toRucio(name)))
	w.writes(w.takeWork(), files...)
	return s
}

// ends waits for a phase, for as long as a busy machine may need.
func (w *rucioSite) ends(s *ivoa.Session, phase ivoa.SessionPhase) {
	w.t.Helper()
	ended := func() bool {
		return slices.Contains([]ivoa.SessionPhase{ivoa.SessionCompleted, ivoa.SessionFailed}, w.session(s).Phase)
	}
	require.Eventually(w.t, ended, 3*time.Minute, 10*time.Millisecond)
	require.Equal(w.t, phase, w.session(s).Phase, "%q", allSaid(w.session(s)))
}

func TestResultsBecomeADatasetThatARuleKeeps(t *testing.T) {
	for _, traps := range []ruciotest.Traps{{Directories: true}, {Redirect: true}} {
		w := newRucioSite(t)
		w.lake.Set(traps)
		s := w.accepted(withToken(alice), request(1, writing(ivoa.WriteOnly,
			&ivoa.RucioDataResource{Component: ivoa.Component{Kind: ivoa.KindRucioData}, Rucio: &ivoa.Rucio{Scope: "testing", Object: "run7", Type: ivoa.ObjectDataset}},
			&ivoa.RucioDataResource{Component: ivoa.Component{Kind: ivoa.KindRucioData}, Rucio: &ivoa.Rucio{Scope: "testing", Object: "fits/a.csv"}})))
		w.writes(w.takeWork(), "out/a.csv", "out/deep/b.csv")
		w.ends(s, ivoa.SessionCompleted)
		assert.Equal(t, []ruciotest.ID{did("run7/a.csv"), did("run7/deep/b.csv")}, w.lake.Members(did("run7")))
		assert.Equal(t, []string{"CAM for ever"}, w.lake.Rules(did("run7")))
		assert.Equal(t, []string{"CAM for ever"}, w.lake.Rules(did("fits/a.csv")))
		file, _ := w.lake.File(did("fits/a.csv"))
		assert.Equal(t, []any{int64(9), "11000363", "5dd6950252721abf9f427cbd9d9fac8b"}, []any{file.Bytes, file.Adler32, file.MD5})
	}
}

func TestADatasetTakesItsCrateAlongAndIsPinnedInTheNext(t *testing.T) {
	w := newRucioSite(t)
	made := w.submittedWith(withToken(alice), request(1, toRucio("run7/")), offers.Asking{Options: submit.Options{Crate: true}})
	w.writes(w.takeWork(), "out/a.csv")
	w.ends(made, ivoa.SessionCompleted)
	assert.Equal(t, []ruciotest.ID{did("run7/a.csv"), did("run7/" + crate.FileName)}, w.lake.Members(did("run7")))

	read := w.submitted(withToken(alice), request(1, writing(ivoa.ReadOnly,
		&ivoa.RucioDataResource{Component: ivoa.Component{Kind: ivoa.KindRucioData}, Rucio: &ivoa.Rucio{Scope: "testing", Object: "run7"}})))
	w.writes(w.takeWork())
	w.ends(read, ivoa.SessionCompleted)
	crateOf := func(s *ivoa.Session) (string, *ivoa.ExecutionRequest) {
		id, _ := identity.ParseUUID(s.UUID())
		lineage, err := w.Provenance.Provenance(t.Context(), alice, id)
		require.NoError(t, err)
		metadata, err := lineage.Encode(crate.Downloaded)
		require.NoError(t, err)
		summary, err := crate.Decode(metadata)
		require.NoError(t, err)
		again, err := crate.DecodeRequest(summary.Request)
		require.NoError(t, err)
		return string(metadata), again
	}
	metadata, again := crateOf(made)
	assert.Contains(t, metadata, `"identifier": "rucio://127.0.0.1/testing/run7/a.csv"`)
	assert.Empty(t, w.submitted(alice, again).Data, "a rerun sends nothing")
	metadata, again = crateOf(read)
	assert.Contains(t, metadata, `"identifier": "testing:run7"`)
	assert.Contains(t, metadata, `"value": "11000363"`)
	w.submitted(withToken(alice), ivoa.Clone(again))

	again.Data[0].(*ivoa.RucioDataResource).Rucio.Object = "run7/a.csv"
	set, err := w.Ask(t.Context(), withToken(alice), again, nil, offers.Asking{})
	require.NoError(t, err)
	assert.Empty(t, set.Offers)
	assert.Contains(t, fmt.Sprint(set.Meta.Messages), "its catalogue now lists different files")
}

func TestManyResultsAreRegisteredInBatches(t *testing.T) {
	w := newRucioSite(t)
	names := make([]string, rucio.MaxBatch+1)
	for i := range names {
		names[i] = "out/" + strconv.Itoa(i)
	}
	w.ends(w.run("many/", names...), ivoa.SessionCompleted)
	assert.Len(t, w.lake.Members(did("many")), len(names))
	assert.Less(t, w.requests.Load(), int64(30))
}

func TestAForbiddenOrTakenNameIsNeverUploaded(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Put(ruciotest.File{ID: did("run/taken"), Bytes: 9, Adler32: "00000002", Copies: map[string]string{"CAM": ""}})
	w.lake.Collect(did("run/dataset"))
	s := w.run("run/", "out/a+b", "out/dataset", "out/good", "out/taken")
	w.ends(s, ivoa.SessionFailed)
	assert.Contains(t, w.lastMessage(s), "3 of 4 files were not sent: /out/a+b: Rucio at "+strings.TrimPrefix(w.url, "http://")+" forbids the name")
	assert.Equal(t, []ruciotest.ID{did("run/good")}, w.lake.Members(did("run")))
	assert.EqualValues(t, 1, w.uploads.Load())

	w.ends(w.run("run/", "out/good"), ivoa.SessionCompleted)
	assert.EqualValues(t, 1, w.uploads.Load(), "the same file again is no mistake")
}

func TestAFileThatRucioRefusesIsRemovedFromTheStorage(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Set(ruciotest.Traps{Redirect: true})
	w.lake.Add(ruciotest.Element{Name: "CAM", URL: w.storage, Restricted: true})
	s := w.run("run/", "out/a", "out/b")
	w.ends(s, ivoa.SessionFailed)
	assert.Contains(t, w.lastMessage(s), "Account alice can not add file replicas on CAM")
	assert.Positive(t, w.uploads.Load())
	assert.Empty(t, w.lake.Written())
}

func TestAFileThatArrivesDamagedIsRemovedAndSentAgain(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Set(ruciotest.Traps{Lossy: 1, Once: true})
	w.ends(w.run("run/", "out/a"), ivoa.SessionCompleted)
	assert.EqualValues(t, 2, w.uploads.Load())
}

// The storage has the file, and Rucio has never heard of it.
func TestAnUploadThatWasNotRegisteredIsFinishedWhereNothingIsOverwritten(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Set(ruciotest.Traps{Once: true})
	w.down.Store("/replicas")
	s := w.run("run/", "out/a")
	require.Eventually(t, func() bool { return w.uploads.Load() > 1 }, 3*time.Minute, 10*time.Millisecond)
	w.down.Store("")
	w.ends(s, ivoa.SessionCompleted)
	assert.Len(t, w.lake.Members(did("run")), 1)
}

func TestTheAskFindsWhyResultsCouldNotBeSentToRucio(t *testing.T) {
	for says, edit := range map[string]func(*site.Options, *credentials.Options){
		"configure a token scope that allows writing to": func(_ *site.Options, c *credentials.Options) { c.Targets = c.Targets[1:] },
		"add the storage of CAM to dataTokens":           func(_ *site.Options, c *credentials.Options) { c.Targets = c.Targets[:1] },
		"(storageElements[].url)":                        func(o *site.Options, _ *credentials.Options) { o.StorageElements[0].URL = "" },
		"to its prefix in Rucio":                         func(o *site.Options, _ *credentials.Options) { o.StorageElements[0].URL += "/other" },
	} {
		w := newRucioSite(t, edit)
		assert.Contains(t, w.refusal("run/"), says)
	}
	w := newRucioSite(t)
	assert.Contains(t, w.refusal("a+b/"), "forbids the name")

	w.down.Store("/dids/bulkmeta")
	offer := w.ask(withToken(alice), request(1, toRucio("run/")))
	assert.Equal(t, ivoa.Yes, offer.Result, "it may be back when the program has ended")
}

// refusal is what the answer NO says of results for Rucio.
func (w *rucioSite) refusal(name string) (said string) {
	w.t.Helper()
	set := w.ask(withToken(alice), request(1, toRucio(name)))
	require.Equal(w.t, ivoa.No, set.Result)
	for _, m := range set.Meta.Messages {
		said += m.Text + "\n"
	}
	return said
}

func TestDirectGetsATokenForTheServiceThatRecallsData(t *testing.T) {
	w := newRucioSite(t, func(o *site.Options, _ *credentials.Options) { o.StorageElements[0].URL = "" }) // so that the data need none
	w.lake.Put(ruciotest.File{ID: did("cold"), Bytes: 1, Copies: map[string]string{"TAPE": ""}})
	w.submitted(withToken(alice), request(1, inRucio("cold")))
	require.Eventually(t, func() bool { return len(w.lake.Rules(did("cold"))) == 1 }, 3*time.Minute, 10*time.Millisecond)
}

func TestTheRunsOfAnArrayShareItsTokens(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Put(ruciotest.File{ID: did("sky"), Bytes: 1, Copies: map[string]string{"CAM": ""}})
	s := w.submitted(withToken(alice), request(1, array("1-3"), inRucio("sky"), toRucio("run/")))
	for range 3 {
		var d *despatch.Despatch
		for began := time.Now(); d == nil && time.Since(began) < 3*time.Minute; {
			var err error
			d, _, err = w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
			require.NoError(t, err)
		}
		require.NotNil(t, d, "%q", allSaid(w.session(s)))
		assert.Equal(t, "storage", d.Sequence[0].Stage.Authorization.Token.Reveal())
		w.writes(d, "out/a")
	}
	w.ends(s, ivoa.SessionCompleted)
	for _, run := range []string{"run/1", "run/2", "run/3"} {
		assert.Equal(t, []ruciotest.ID{did(run + "/a")}, w.lake.Members(did(run)))
	}
	assert.Empty(t, w.sealed(s), "they end with the array")
}

// The node may find another replica faster once it has measured the first.
func TestTheTokensOfAnArrayCoverAllReplicas(t *testing.T) {
	issuer := &audiences{good: map[string]bool{}}
	w := newRucioSite(t, func(_ *site.Options, c *credentials.Options) {
		c.Issuers[iamURL] = issuer
		c.Sources = append(c.Sources, credentials.Source{URL: "http://far.example.org", Issuer: iamURL, Audience: "far", Scope: "far.read"})
	})
	w.lake.Add(ruciotest.Element{Name: "FAR", URL: "dav://far.example.org/ska"})
	w.lake.Put(ruciotest.File{ID: did("sky"), Bytes: 1, Copies: map[string]string{"CAM": "", "FAR": ""}})
	w.submitted(withToken(alice), request(1, array("1-2"), inRucio("sky")))
	issuer.mu.Lock()
	defer issuer.mu.Unlock()
	assert.Contains(t, issuer.scopes, "far.read")
}

func TestAnArrayRecallsDataWithItsTokens(t *testing.T) {
	w := newRucioSite(t)
	w.lake.Put(ruciotest.File{ID: did("cold"), Bytes: 1, Copies: map[string]string{"TAPE": ""}})
	w.submitted(withToken(alice), request(1, array("1-2"), inRucio("cold")))
	require.Eventually(t, func() bool { return len(w.lake.Rules(did("cold"))) > 0 }, 3*time.Minute, 10*time.Millisecond)
}

func TestTokensThatCannotBeRenewedAreJudgedAtTheAcceptance(t *testing.T) {
	w := newRucioSite(t, func(o *site.Options, c *credentials.Options) {
		c.Issuers[iamURL], o.StorageElements[0].URL = &iam{lasting: time.Second}, ""
		c.Sources, c.Targets = c.Sources[:1], append(c.Targets, credentials.Source{URL: stormURL, Issuer: iamURL, Scope: "storage.modify:{path}", Writes: true})
	})
	w.lake.Account = nil
	w.lake.Put(ruciotest.File{ID: did("cold"), Bytes: 1, Copies: map[string]string{"TAPE": ""}})
	_, err := w.direct(withToken(alice), request(1, inRucio("cold")), "")
	require.ErrorContains(t, err, "staging the data needs a token until about")

	s := w.submitted(withToken(alice), request(1, writing(ivoa.WriteOnly, target(fitsURL))))
	assert.Contains(t, strings.Join(allSaid(s), "\n"), "the results stay at the site until you run `starling send "+s.UUID())
}
