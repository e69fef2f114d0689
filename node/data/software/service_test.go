package software_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/data/software"
	"starling/node/data/software/softwaretest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serve starts a stand-in, and returns both services of it.
func serve(t *testing.T, s http.Handler) (*software.TAP, *software.ImageDiscovery) {
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	return &software.TAP{Name: "ska", URL: server.URL + "/tap/", HTTP: server.Client()}, &software.ImageDiscovery{Name: "old", URL: server.URL + "/api/v1", HTTP: server.Client()}
}

func find(t *testing.T, s software.Service, text string) (references []string) {
	t.Helper()
	found, more, err := s.Find(t.Context(), text, identity.Secret{})
	require.NoError(t, err)
	assert.False(t, more)
	for _, p := range found {
		references = append(references, p.Reference())
	}
	return references
}

func TestBothServicesSayTheSameOfAProgram(t *testing.T) {
	stand := softwaretest.New()
	tap, discovery := serve(t, stand)
	for _, redirects := range []bool{false, true} {
		stand.Set(func(s *softwaretest.Service) { s.Redirects = redirects })
		found, _, err := tap.Find(t.Context(), "3.10", identity.Secret{})
		require.NoError(t, err)
		require.Len(t, found, 3)
		assert.Equal(t, wire.Program{
			Name: "ska:wsclean:docker-wsclean", Version: "3.10", Description: "Fast imager for wide fields", Status: wire.Stable, Format: wire.Docker,
			Location: "images.example.org/ska/wsclean:3.10@" + softwaretest.Digest, Digest: softwaretest.Digest, Architecture: "amd64", Cores: 4, Memory: 16,
		}, found[0])
		assert.Equal(t, "arm64", found[1].Architecture)
		assert.Equal(t, wire.Singularity, found[2].Format)
	}
	found, _, err := discovery.Find(t.Context(), "CUBES", identity.Secret{})
	require.NoError(t, err)
	assert.Equal(t, []wire.Program{{
		Name: "old:carta", Version: "5.0", Description: "Shows images and cubes", Format: wire.Docker,
		Location: "images.example.org/skaha/carta:5.0", Digest: softwaretest.Digest, Cores: 2, Memory: 3,
	}}, found)
	assert.Empty(t, find(t, discovery, "wsclean"))
}

func TestQuotesAndWildcardsAreTextInQueries(t *testing.T) {
	stand := softwaretest.New()
	stand.Rows = append(stand.Rows, softwaretest.Row{URI: "ska:o'brien_1:x@1", Description: "100% ' OR 1=1 --", Kind: "DOCKER", Location: "a/b"})
	tap, _ := serve(t, stand)
	for _, text := range []string{"o'brien", "O'Brien_1", "100%", "' or 1=1 --", "% '", "'"} {
		assert.Equal(t, []string{"ska:o'brien_1:x@1"}, find(t, tap, text), text)
	}
	for _, text := range []string{"''", "o_brien", "w%n", `\'`, "') OR (LOWER(s.uri) LIKE '%"} {
		assert.Empty(t, find(t, tap, text), text)
	}
	assert.Len(t, find(t, tap, ""), 8, "without what isn't an image")
}

func TestAnAnswerWithTooManyRowsIsCut(t *testing.T) {
	tap, _ := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { // which heeds no bounds
		fmt.Fprintln(w, "uri,description,status,kind,location,cpu_architecture,min_cpu_cores,min_memory,requires_gpu")
		for i := range 100_000 {
			if _, err := fmt.Fprintf(w, "ska:p%d:x@1,,STABLE,DOCKER,a/b,,,,\n", i); err != nil {
				return
			}
		}
	}))
	found, more, err := tap.Find(t.Context(), "", identity.Secret{})
	require.NoError(t, err)
	assert.True(t, more)
	assert.Len(t, found, software.MostPrograms)
}

func TestAmountsThatMakeNoSenseAreNone(t *testing.T) {
	stand := &softwaretest.Service{}
	for i, amount := range []string{"", "-1", "NaN", "Inf", "1e30", "many", "0.2"} {
		stand.Rows = append(stand.Rows, softwaretest.Row{URI: fmt.Sprintf("ska:a:b@%d", i), Kind: "DOCKER", Location: "a/b", Cores: amount, Memory: amount, GPU: amount})
	}
	tap, _ := serve(t, stand)
	found, _, err := tap.Find(t.Context(), "", identity.Secret{})
	require.NoError(t, err)
	for _, p := range found[:6] {
		assert.Zero(t, p.Cores+p.Memory, p.Reference())
	}
	assert.EqualValues(t, 1, found[6].Cores)
}

func TestWhatServicesAnswerInstead(t *testing.T) {
	for body, want := range map[string]string{
		`{"detail": "no\u001b[2J such\ntable"}`: "no[2J such table",
		`<VOTABLE><RESOURCE><INFO name="QUERY_STATUS" value="ERROR"> no such table </INFO></RESOURCE></VOTABLE>`: "no such table",
		"<html>": "",
	} {
		for _, status := range []int{http.StatusOK, http.StatusBadRequest} {
			if status == http.StatusOK && body[0] == '{' {
				continue
			}
			tap, _ := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				fmt.Fprint(w, body)
			}))
			_, _, err := tap.Find(t.Context(), "", identity.Secret{})
			assert.Equal(t, &software.Refused{Status: status, Detail: want}, err, body)
		}
	}
	for _, body := range []string{"", "a,b\n1,2\n", strings.Repeat("x", 1000), "uri\n\"", `[{"executable": 7}]`, "null]"} {
		tap, discovery := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }))
		for _, s := range []software.Service{tap, discovery} {
			_, _, err := s.Find(t.Context(), "", identity.Secret{})
			assert.ErrorContains(t, err, "can't be read", body)
		}
	}
}

func TestATokenIsForItsServiceOnly(t *testing.T) {
	stand := softwaretest.New()
	stand.Token = "hers"
	tap, discovery := serve(t, stand)
	for _, s := range []software.Service{tap, discovery} {
		_, _, err := s.Find(t.Context(), "", identity.Secret{})
		assert.EqualError(t, err, "it doesn't let you in: no valid token")
		_, _, err = s.Find(t.Context(), "", identity.NewSecret("hers"))
		assert.NoError(t, err)
	}
	seen := make(chan string, 1)
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { seen <- r.Header.Get("Authorization") }))
	defer other.Close()
	tap, _ = serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, other.URL, http.StatusSeeOther) }))
	_, _, _ = tap.Find(t.Context(), "", identity.NewSecret("hers"))
	assert.Empty(t, <-seen)
}

// world is a finder with both services, and a clock that a test sets.
type world struct {
	*software.Finder
	*softwaretest.Service
	now time.Time
}

func newWorld(t *testing.T, change ...func(*software.Options)) *world {
	w := &world{Service: softwaretest.New(), now: time.Date(2026, 12, 21, 22, 0, 0, 0, time.UTC)}
	tap, discovery := serve(t, w.Service)
	o := software.Options{Services: []software.Known{{Name: "ska", Service: tap}, {Name: "old", Service: discovery}}, Now: func() time.Time { return w.now }, Patience: time.Minute}
	for _, c := range change {
		c(&o)
	}
	w.Finder = software.NewFinder(o)
	t.Cleanup(w.Finder.Close)
	return w
}

var alice = identity.Caller{User: "alice"}

func (w *world) search(t *testing.T, text string) (references []string, notes string) {
	found, errs := w.Search(t.Context(), alice, text)
	for _, p := range found {
		references = append(references, p.Reference())
	}
	return references, strings.TrimSuffix(fmt.Sprintln(errs), "\n")
}

func TestSearchFindsInBothAndRemembers(t *testing.T) {
	w := newWorld(t)
	found, notes := w.search(t, "IMAGE")
	assert.Equal(t, []string{"old:carta@5.0", "ska:wsclean:docker-wsclean@4.0-alpha"}, found[:2])
	assert.Equal(t, "[]", notes)
	asked := w.Asked()
	_, _ = w.search(t, "wsclean")
	assert.Equal(t, asked, w.Asked(), "all is known by then")

	w.now = w.now.Add(11 * time.Minute)
	w.Set(func(s *softwaretest.Service) { s.Down = http.StatusBadGateway })
	found, notes = w.search(t, "finder")
	assert.Equal(t, []string{"ska:finder:docker-finder@1.2"}, found)
	assert.Contains(t, notes, "ska: it answers Bad Gateway: out of order; this is what it said at 2026-12-21 22:00 UTC")

	w.Set(func(s *softwaretest.Service) { s.Down, s.Rows = 0, nil })
	found, _ = w.search(t, "finder")
	assert.NotEmpty(t, found, "it is left alone for a while")
	w.now = w.now.Add(time.Minute)
	found, notes = w.search(t, "finder")
	assert.Empty(t, found)
	assert.Equal(t, "[]", notes)
}

func TestASlowServiceHoldsNobodyUp(t *testing.T) {
	w := newWorld(t, func(o *software.Options) { o.Patience = time.Millisecond })
	hold := make(chan struct{})
	w.Set(func(s *softwaretest.Service) { s.Hold = hold })
	found, notes := w.search(t, "")
	assert.Empty(t, found)
	assert.Contains(t, notes, "ska: it hasn't answered yet; ask again in a moment")
	close(hold)
	require.Eventually(t, func() bool {
		found, notes = w.search(t, "")
		return notes == "[]"
	}, time.Minute, time.Millisecond, "the answer came for the next who ask")
	assert.NotEmpty(t, found)
}

func TestWhatAServiceSaysToAUserIsHers(t *testing.T) {
	w := newWorld(t, func(o *software.Options) {
		o.Services[0].Token = func(_ context.Context, c identity.Caller) (identity.Secret, error) {
			return identity.NewSecret("of-" + c.User), nil
		}
		o.Services = o.Services[:1]
	})
	w.Set(func(s *softwaretest.Service) { s.Token = "of-alice" })
	found, _ := w.search(t, "")
	assert.NotEmpty(t, found)
	others, notes := w.Search(t.Context(), identity.Caller{User: "mallory"}, "")
	assert.Empty(t, others)
	assert.ErrorContains(t, notes[0], "ska: it doesn't let you in")
}

func TestRegisteringIsForServicesThatTakeIt(t *testing.T) {
	w := newWorld(t)
	_, _ = w.search(t, "")
	asked := len(w.Asked())
	service, err := w.Register(t.Context(), alice, "", "images.example.org/a:1")
	require.NoError(t, err)
	assert.Equal(t, "old", service)
	assert.Equal(t, []string{"images.example.org/a:1"}, w.Registered())
	_, _ = w.search(t, "")
	assert.Greater(t, len(w.Asked()), asked+1, "it may be listed now")

	_, err = w.Register(t.Context(), alice, "ska", "a")
	assert.ErrorIs(t, err, software.ErrNoRegistration)
	_, err = w.Register(t.Context(), alice, "", "a")
	assert.EqualError(t, err, "old: it answers Not Found: Image with id a not found")
	_, err = w.Register(t.Context(), alice, "new", "a")
	assert.ErrorIs(t, err, software.ErrNoService)
	_, err = (*software.Finder)(nil).Register(t.Context(), alice, "", "a")
	assert.ErrorIs(t, err, software.ErrNoService)
}
