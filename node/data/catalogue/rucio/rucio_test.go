package rucio_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/catalogue/ruciotest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a Rucio with three storage elements, and a client of it.
type world struct {
	*rucio.Client
	server *ruciotest.Server
	url    string
	http   *http.Client
	clock  *clock
	user   string // whose tokens are shown
}

type clock struct {
	sync.Mutex
	now time.Time
}

func (c *clock) Now() time.Time {
	c.Lock()
	defer c.Unlock()
	return c.now
}

func (c *clock) pass(d time.Duration) {
	c.Lock()
	defer c.Unlock()
	c.now = c.now.Add(d)
}

func newWorld(t *testing.T, edit ...func(*rucio.Options)) *world {
	t.Helper()
	w := &world{user: "ada", server: ruciotest.New(), clock: &clock{now: time.Date(2026, 4, 9, 12, 0, 0, 0, time.UTC)}}
	w.server.Now, w.server.Copying = w.clock.Now, time.Minute
	w.server.Account = func(token, element string) string {
		service, user, _ := strings.Cut(token, "/")
		if service != "rucio" && element == "" || service != element && element != "" {
			return ""
		}
		return user
	}
	at := httptest.NewTLSServer(w.server)
	t.Cleanup(at.Close)
	w.url, w.http = at.URL, at.Client()
	w.server.Add(
		ruciotest.Element{Name: "CAM", URL: ruciotest.URL(at.URL, "CAM"), Latitude: 52.2, Longitude: 0.1, Protocols: []string{"root"}},
		ruciotest.Element{Name: "PERTH", URL: ruciotest.URL(at.URL, "PERTH"), Latitude: -32, Longitude: 115.8},
		ruciotest.Element{Name: "TAPE", URL: ruciotest.URL(at.URL, "TAPE"), Latitude: 46.2, Longitude: 6.1, Tape: true},
	)
	o := rucio.Options{URL: at.URL, HTTP: at.Client(), Now: w.clock.Now}
	for _, edit := range edit {
		edit(&o)
	}
	w.Client = rucio.New(o)
	return w
}

// tokens are for the user, and for the service that is asked.
func (w *world) tokens(_ context.Context, service string) (identity.Secret, error) {
	name := "rucio"
	if below, ok := strings.CutPrefix(service, w.url+"/storage/"); ok {
		name, _, _ = strings.Cut(below, "/")
	}
	return identity.NewSecret(name + "/" + w.user), nil
}

func data(name string) *ivoa.RucioDataResource {
	return &ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "testing", Object: name}}
}

func id(name string) ruciotest.ID { return ruciotest.ID{Scope: "testing", Name: name} }

func at(elements ...string) map[string]string {
	copies := map[string]string{}
	for _, e := range elements {
		copies[e] = ""
	}
	return copies
}

// A Finder asks again for a list that breaks off, however that shows.
func TestAListThatBreaksOffIsWorthAnotherTry(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"a", "b", "c"} {
		w.server.Put(ruciotest.File{ID: id(name), Bytes: 1, Copies: at("CAM")})
	}
	w.server.Collect(id("all"), id("a"), id("b"), id("c"))
	for _, quietly := range []bool{false, true} {
		w.server.Set(ruciotest.Traps{BreakOff: 1, Quietly: quietly})
		_, err := w.Find(t.Context(), data("all"), w.tokens)
		assert.ErrorIs(t, err, catalogue.ErrBrokeOff)
	}
}

func TestWhatItKnows(t *testing.T) {
	c := rucio.New(rucio.Options{URL: "https://rucio.example.org/"})
	for want, resources := range map[bool][]ivoa.DataResource{
		true: {
			data("a/b.fits"),
			&ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Endpoint: "https://RUCIO.example.org:443", Scope: "s", Object: "o", Type: ivoa.ObjectDataset}},
			&ivoa.SkaoDataResource{Skao: &ivoa.Skao{Namespace: "testing", ObjectName: "a"}},
		},
		false: {
			&ivoa.RucioDataResource{},
			&ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "s"}},
			&ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Endpoint: "https://other.example.org", Scope: "s", Object: "o"}},
			&ivoa.SkaoDataResource{Skao: &ivoa.Skao{Namespace: "testing", ObjectName: "a", Replicas: []ivoa.SkaoReplica{{RSEName: "CAM"}}}},
			&ivoa.SkaoDataResource{},
			&ivoa.SimpleDataResource{Location: ivoa.ParseLocation("https://rucio.example.org/x")},
			nil,
		},
	} {
		for _, d := range resources {
			assert.Equal(t, want, c.Knows(d), "%+v", d)
		}
	}
}

func TestAFileIsFoundWithItsCopiesTheNearestFirst(t *testing.T) {
	w := newWorld(t, func(o *rucio.Options) { o.Near = &rucio.Place{Latitude: -31, Longitude: 116} })
	w.server.Put(ruciotest.File{ID: id("obs1/cube 1é.fits"), Bytes: 7 << 30, Adler32: "1c20", MD5: strings.Repeat("0", 32), Copies: at("CAM", "PERTH", "TAPE")})
	files, err := w.Find(t.Context(), data("obs1/cube 1é.fits"), w.tokens)
	require.NoError(t, err)
	require.Len(t, files, 1)
	f := files[0]
	assert.Empty(t, f.Name, "its location ends as it is called")
	assert.EqualValues(t, 7<<30, f.Size)
	assert.Equal(t, []ivoa.Checksum{{Type: "adler32", Value: "00001c20"}}, f.Checksums, "nothing has an MD5 of zeroes")
	var elements []string
	for _, c := range f.Copies {
		elements = append(elements, c.Element)
		assert.Equal(t, c.Element == "TAPE", c.Tape)
		assert.Truef(t, strings.HasPrefix(c.Location, w.url+"/storage/"+c.Element+"/testing/"), "%s", c.Location)
		assert.True(t, strings.HasSuffix(c.Location, "/obs1/cube%201%C3%A9.fits"), c.Location)
	}
	assert.Equal(t, []string{"PERTH", "CAM", "TAPE"}, elements, "tape is the last, however near")

	got, err := w.http.Do(must(t, w, f.Copies[0].Location))
	require.NoError(t, err)
	defer got.Body.Close()
	assert.Equal(t, http.StatusOK, got.StatusCode, "it can be read there")
	assert.EqualValues(t, 7<<30, got.ContentLength)
}

func must(t *testing.T, w *world, url string) *http.Request {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodHead, url, nil)
	require.NoError(t, err)
	token, err := w.tokens(t.Context(), url)
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+token.Reveal())
	return r
}

// A site may have a service that brings what its executors can't fetch.
func TestCopiesThatNobodyCanFetchAreToldWithoutALocation(t *testing.T) {
	w := newWorld(t)
	w.server.Add(ruciotest.Element{Name: "XROOT", URL: "root://x.example.org/d"})
	w.server.Put(ruciotest.File{ID: id("a"), Copies: at("XROOT")})
	files, err := w.Find(t.Context(), data("a"), w.tokens)
	require.NoError(t, err)
	assert.Equal(t, []ivoa.FoundFile{{Copies: []ivoa.FoundCopy{{Element: "XROOT"}}}}, files)
}

func TestADatasetIsItsFiles(t *testing.T) {
	w := newWorld(t)
	other := ruciotest.ID{Scope: "daac", Name: "a.fits"}
	w.server.Put(
		ruciotest.File{ID: id("a.fits"), Bytes: 1, Copies: at("CAM")},
		ruciotest.File{ID: id("deep/b.fits"), Bytes: 2, Copies: map[string]string{"CAM": "COPYING", "PERTH": "AVAILABLE"}},
		ruciotest.File{ID: other, Adler32: "00000001", Copies: at("CAM")},
	)
	w.server.Collect(id("one"), id("a.fits"), id("deep/b.fits"))
	w.server.Collect(id("both"), id("one"), id("a.fits"), other)
	files, err := w.Find(t.Context(), data("both"), w.tokens)
	require.NoError(t, err)
	require.Len(t, files, 3, "a file of two datasets is one")
	assert.Equal(t, "a.fits", files[0].Name)
	assert.Equal(t, "deep/b.fits", files[1].Name)
	require.Len(t, files[1].Copies, 1, "what is being copied isn't there")
	assert.Equal(t, "PERTH", files[1].Copies[0].Element)
	assert.Equal(t, "daac/a.fits", files[2].Name, "no two files have one path")
	_, known := files[2].Bytes()
	assert.True(t, known, "it is empty, and not of unknown size")
}

// Rucio's list of replicas leaves such files out, without a word.
func TestPromise14ADatasetWithAFileThatHasNoReplicaIsRefused(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("whole"), Copies: at("CAM")}, ruciotest.File{ID: id("lost")},
		ruciotest.File{ID: id("bad"), Copies: map[string]string{"CAM": "BAD", "PERTH": "COPYING"}})
	w.server.Collect(id("holes"), id("whole"), id("lost"), id("bad"))
	for i := range 8 {
		gone := id("gone" + strconv.Itoa(i))
		w.server.Put(ruciotest.File{ID: gone})
		w.server.Collect(id("nothing"), gone)
	}
	for name, want := range map[string]string{
		"holes":   `testing:holes has no available replica of 2 of its 3 files ("testing:bad", "testing:lost")`,
		"nothing": `"testing:gone4" and 3 more)`,
		"lost":    "testing:lost has no available replica;",
	} {
		files, err := w.Find(t.Context(), data(name), w.tokens)
		assert.Empty(t, files)
		require.ErrorIs(t, err, catalogue.ErrIncomplete)
		require.ErrorContains(t, err, want)
	}
}

func TestATokenThatIsRefusedOnceIsShownAgain(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a"), Copies: at("CAM")})
	w.server.Set(ruciotest.Traps{Unauthorized: 1})
	_, err := w.Find(t.Context(), data("a"), w.tokens)
	require.NoError(t, err)
}

func TestWhatCantBeFoundIsSaidInWords(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a.fits"), Bytes: 1, Copies: at("CAM")}, ruciotest.File{ID: id("../../etc/passwd"), Copies: at("CAM")})
	w.server.Collect(id("empty"))
	w.server.Collect(id("bad"), id("../../etc/passwd"))
	w.server.Collect(id("full"), id("a.fits"), id("a.fits"))
	nobody := func(context.Context, string) (identity.Secret, error) { return identity.Secret{}, nil }
	stranger := func(context.Context, string) (identity.Secret, error) { return identity.NewSecret("other/ada"), nil }
	none := func(context.Context, string) (identity.Secret, error) {
		return identity.Secret{}, errors.New("the issuer is down")
	}
	for _, c := range []struct {
		name  string
		as    catalogue.Tokens
		traps ruciotest.Traps
		kind  error
		says  string
	}{
		{name: "none.fits", kind: catalogue.ErrUnknown, says: "doesn't know testing:none.fits"},
		{name: "empty", kind: catalogue.ErrUnknown, says: "testing:empty has no files"},
		{name: "../../etc/passwd", kind: catalogue.ErrUnknown, says: "can't be data in Rucio"},
		{name: "bad", says: "is not a valid path"},
		{name: "a.fits", as: nobody, says: "Token must be set"},
		{name: "a.fits", as: stranger, says: "doesn't let you do that: Cannot authenticate"},
		{name: "a.fits", as: none, says: "the issuer is down"},
		{name: "a.fits", traps: ruciotest.Traps{Overloaded: true}, says: "can't do that now: Currently there are too many requests"},
		{name: "full", traps: ruciotest.Traps{BreakOff: 1}, says: "broke off"},
		{name: "full", traps: ruciotest.Traps{BreakOff: 1, Quietly: true}, says: "broke off"},
		{name: "a.fits", traps: ruciotest.Traps{Endless: true}, says: "the same files again and again"},
	} {
		w.server.Set(c.traps)
		if c.as == nil {
			c.as = w.tokens
		}
		files, err := w.Find(t.Context(), data(c.name), c.as)
		assert.Empty(t, files)
		require.ErrorContains(t, err, c.says, c.name)
		assert.Equal(t, c.kind != nil, errors.Is(err, catalogue.ErrUnknown), "%v", err)
		assert.NotContains(t, err.Error(), "/ada")
	}
}

func TestTheLargestDatasetIsListedAndALargerOneRefused(t *testing.T) {
	w := newWorld(t)
	all, copies := make([]ruciotest.ID, catalogue.MostFiles+1), at("CAM")
	for i := range all {
		all[i] = id("f" + strconv.Itoa(i))
		w.server.Put(ruciotest.File{ID: all[i], Bytes: 1, Copies: copies})
	}
	w.server.Collect(id("larger"), all...)
	w.server.Collect(id("largest"), all[1:]...)
	// A look-up, since the timeout of other requests is too short for a busy machine.
	finder := catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "ska", Catalogue: w.Client}}, Patience: time.Hour})
	defer finder.Close()
	require.ErrorIs(t, finder.Find(t.Context(), "ada", data("larger"), w.tokens).Err, catalogue.ErrTooMany)
	largest := finder.Find(t.Context(), "ada", data("largest"), w.tokens)
	require.NoError(t, largest.Err)
	assert.Equal(t, catalogue.MostFiles, len(largest.Found.Files))
}

func TestDataAreBroughtByARuleAndReleased(t *testing.T) {
	for _, encoded := range []bool{false, true} {
		w := newWorld(t)
		w.user = "root" // who may change and delete rules
		w.server.Set(ruciotest.Traps{Encoded: encoded})
		w.server.Put(ruciotest.File{ID: id("d/a"), Bytes: 1, Copies: at("CAM")}, ruciotest.File{ID: id("d/b"), Bytes: 1, Copies: at("CAM", "PERTH")}, ruciotest.File{ID: id("d/c"), Bytes: 1, Copies: at("CAM")})
		w.server.Collect(id("d/all"), id("d/a"), id("d/b"), id("d/c"))
		look := func(job string) catalogue.Progress {
			p, err := w.Look(t.Context(), job, w.tokens)
			require.NoError(t, err)
			return p
		}
		job, err := w.Bring(t.Context(), data("d/all"), catalogue.Destination{Element: "PERTH", Seconds: 3600}, w.tokens)
		require.NoError(t, err)
		assert.InDelta(t, 1.0/3, look(job).Part, 0.001, "one is there")
		w.clock.pass(time.Minute)
		assert.InDelta(t, 2.0/3, look(job).Part, 0.001)
		assert.False(t, look(job).Done)

		again, err := w.Bring(t.Context(), data("d/all"), catalogue.Destination{Element: "PERTH", Seconds: 7200}, w.tokens)
		require.NoError(t, err)
		assert.Equal(t, job, again, "twice the same is one")
		w.clock.pass(time.Hour + time.Minute)
		assert.Equal(t, catalogue.Progress{Done: true, Part: 1}, look(job), "it is there for as long as the longer wants it")
		f, _ := w.server.File(id("d/a"))
		assert.Contains(t, f.Copies, "PERTH")

		require.NoError(t, w.Release(t.Context(), job, w.tokens))
		f, _ = w.server.File(id("d/a"))
		assert.NotContains(t, f.Copies, "PERTH")
		require.NoError(t, w.Release(t.Context(), job, w.tokens), "twice is no mistake")
		assert.True(t, look(job).Failed, "whoever waits for it now waits in vain")
	}
}

// The default policy lets nobody change or delete her own rules.
func TestTheRuleOfAnOrdinaryAccountIsRenewedByAnotherAndExpires(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a"), Bytes: 1, Copies: at("TAPE")})
	bring := func(lifetime time.Duration) string {
		job, err := w.Bring(t.Context(), data("a"), catalogue.Destination{Element: "CAM", Seconds: int64(lifetime.Seconds())}, w.tokens)
		require.NoError(t, err)
		return job
	}
	first := bring(time.Hour)
	assert.Equal(t, first, bring(time.Minute), "it lasts long enough")
	second := bring(2 * time.Hour)
	assert.Equal(t, []string{"CAM", "(CAM)"}, w.server.Rules(id("a")))
	w.clock.pass(90 * time.Minute)
	p, err := w.Look(t.Context(), second, w.tokens)
	require.NoError(t, err)
	assert.True(t, p.Done)

	require.NoError(t, w.Release(t.Context(), second, w.tokens))
	w.clock.pass(time.Hour)
	assert.Empty(t, w.server.Rules(id("a")))
}

func TestARuleThatIsStuckHasNotEnded(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a"), Bytes: 1, Copies: at("CAM")})
	w.server.Set(ruciotest.Traps{Stuck: true})
	job, err := w.Bring(t.Context(), data("a"), catalogue.Destination{Element: "PERTH", Seconds: 3600}, w.tokens)
	require.NoError(t, err)
	p, err := w.Look(t.Context(), job, w.tokens)
	require.NoError(t, err)
	assert.Equal(t, catalogue.Progress{Message: "[TRANSFER FAILED] no route to host"}, p)
	w.server.Set(ruciotest.Traps{Suspended: true})
	p, err = w.Look(t.Context(), job, w.tokens)
	require.NoError(t, err)
	assert.True(t, p.Failed, "nobody tries that again")
	w.server.Set(ruciotest.Traps{})
	w.clock.pass(time.Minute)
	p, err = w.Look(t.Context(), job, w.tokens)
	require.NoError(t, err)
	assert.True(t, p.Done)
}

func TestWhatCantBeBrought(t *testing.T) {
	w := newWorld(t)
	w.server.Put(ruciotest.File{ID: id("a"), Bytes: 1, Copies: at("CAM")})
	_, err := w.Bring(t.Context(), data("none"), catalogue.Destination{Element: "PERTH", Seconds: 1}, w.tokens)
	require.ErrorIs(t, err, catalogue.ErrUnknown)
	_, err = w.Bring(t.Context(), data("a"), catalogue.Destination{Element: "NOWHERE", Seconds: 1}, w.tokens)
	require.ErrorContains(t, err, "RSE Expression resulted in an empty set")
	_, err = w.Bring(t.Context(), data("a/../b"), catalogue.Destination{Element: "PERTH"}, w.tokens)
	require.ErrorIs(t, err, catalogue.ErrUnknown)
	mine := newWorld(t, func(o *rucio.Options) { o.Account = "starling" })
	mine.server.Put(ruciotest.File{ID: id("a"), Bytes: 1, Copies: at("CAM")})
	_, err = mine.Bring(t.Context(), data("a"), catalogue.Destination{Element: "PERTH", Seconds: 1}, mine.tokens)
	require.ErrorContains(t, err, "Account ada can not add replication rule")
	w.server.Add(ruciotest.Element{Name: "FULL", NoQuota: true})
	_, err = w.Bring(t.Context(), data("a"), catalogue.Destination{Element: "FULL", Seconds: 1}, w.tokens)
	require.ErrorIs(t, err, catalogue.ErrUnknown, "no job waits for that")
	require.ErrorContains(t, err, "the account ada has too little quota at FULL")
}
