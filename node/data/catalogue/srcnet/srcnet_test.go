package srcnet_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/ruciotest"
	"starling/node/data/catalogue/srcnet"
	"starling/node/data/catalogue/srcnettest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is SRCNet with two storage elements, and a client of its data management.
type world struct {
	*srcnet.Client
	server *srcnettest.Server
	url    string
	http   *http.Client
	gone   atomic.Int64 // how much time has passed, in nanoseconds
	user   string       // her token
}

func newWorld(t *testing.T, edit ...func(*srcnet.Options)) *world {
	t.Helper()
	w := &world{}
	rucio := ruciotest.New()
	rucio.Now = func() time.Time { return time.Unix(0, w.gone.Load()) }
	w.server = srcnettest.New(rucio)
	w.server.Staging = 3 * time.Minute
	at := httptest.NewTLSServer(w.server)
	t.Cleanup(at.Close)
	w.url, w.http, w.user = at.URL, at.Client(), w.server.Enter("ada")
	for _, name := range []string{"CAM", "PERTH"} {
		rucio.Add(ruciotest.Element{Name: name, URL: ruciotest.URL(at.URL, name)})
	}
	o := srcnet.Options{URL: at.URL + srcnettest.Data, HTTP: at.Client(), Area: srcnettest.Area("PERTH")}
	for _, edit := range edit {
		edit(&o)
	}
	w.Client = srcnet.New(o)
	return w
}

// tokens exchanges the user's for one that data management takes.
func (w *world) tokens(ctx context.Context, service string) (identity.Secret, error) {
	if service != w.URL {
		return identity.Secret{}, errors.New("there is no such service")
	}
	status, got := w.login(ctx, "/token/exchange/data-management-api?access_token="+w.user)
	if status != http.StatusOK {
		return identity.Secret{}, errors.New("the token can't be exchanged")
	}
	return identity.NewSecret(got["access_token"].(string)), nil
}

// login asks the service of authentication.
func (w *world) login(ctx context.Context, path string) (status int, got map[string]any) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url+srcnettest.Login+path, nil)
	if err != nil {
		return 0, nil
	}
	answer, err := w.http.Do(r)
	if err != nil {
		return 0, nil
	}
	defer answer.Body.Close()
	_ = json.NewDecoder(answer.Body).Decode(&got)
	return answer.StatusCode, got
}

func data(name string) *ivoa.SkaoDataResource {
	return &ivoa.SkaoDataResource{Skao: &ivoa.Skao{Namespace: "testing", ObjectName: name}}
}

func file(name string, at ...string) ruciotest.File {
	f := ruciotest.File{ID: ruciotest.ID{Scope: "testing", Name: name}, Bytes: 4, Adler32: "046701c6", Copies: map[string]string{}, Open: func() io.ReadSeeker { return strings.NewReader("text") }}
	for _, element := range at {
		f.Copies[element] = ""
	}
	return f
}

func TestWhatItKnows(t *testing.T) {
	c := srcnet.New(srcnet.Options{})
	assert.True(t, c.Knows(data("a")))
	assert.True(t, c.Knows(&ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Scope: "s", Object: "o"}}))
	assert.False(t, c.Knows(&ivoa.RucioDataResource{Rucio: &ivoa.Rucio{Endpoint: "https://rucio.example.org", Scope: "s", Object: "o"}}))
	assert.False(t, c.Knows(&ivoa.SkaoDataResource{Skao: &ivoa.Skao{Namespace: "s", ObjectName: "o", Replicas: []ivoa.SkaoReplica{{}}}}))
	assert.False(t, c.Knows(&ivoa.IvoaDataResource{}))
}

func TestAFileIsFound(t *testing.T) {
	w := newWorld(t)
	name := "obs 1/cube é.fits"
	w.server.Rucio.Put(file(name, "CAM", "PERTH"))
	for _, traps := range []srcnettest.Traps{{}, {Nearest: true}, {Unsized: true}} {
		w.server.Set(traps)
		files, err := w.Find(t.Context(), data(name), w.tokens)
		require.NoError(t, err)
		require.Len(t, files, 1)
		f := files[0]
		assert.Empty(t, f.Name)
		if traps.Unsized {
			assert.Zero(t, f.Size, "nobody knows it")
		} else {
			assert.EqualValues(t, 4, f.Size)
			assert.Equal(t, []ivoa.Checksum{{Type: "adler32", Value: "046701c6"}}, f.Checksums)
		}
		require.Len(t, f.Copies, 2)
		assert.Equal(t, "CAM", f.Copies[0].Element)
		assert.Regexp(t, "^https://.*/obs%201/cube%20%C3%A9.fits$", f.Copies[0].Location)
	}
}

func TestACopyIsReadWithATokenForItsElement(t *testing.T) {
	w := newWorld(t)
	w.server.Rucio.Put(file("d/a.fits", "CAM"))
	files, err := w.Find(t.Context(), data("d/a.fits"), w.tokens)
	require.NoError(t, err)
	d := data("d/a.fits")
	d.Place().Found = &ivoa.Found{Files: files}
	token, err := w.StorageToken(t.Context(), d, files[0].Copies[0], w.tokens)
	require.NoError(t, err)
	for _, c := range []struct {
		token string
		want  int
	}{{token.Secret.Reveal(), http.StatusOK}, {w.user, http.StatusUnauthorized}} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, files[0].Copies[0].Location, nil)
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+c.token)
		answer, err := w.http.Do(r)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		assert.Equal(t, c.want, answer.StatusCode)
	}
	assert.Empty(t, token.Below, "it doesn't say what else it is good for")
	files[0].Copies[0].Area = srcnettest.Area("PERTH")
	_, err = w.StorageToken(t.Context(), d, files[0].Copies[0], w.tokens)
	require.ErrorContains(t, err, "no such replica")
}

func TestEveryFileOfALargeDatasetHasItsSizeAndChecksum(t *testing.T) {
	w := newWorld(t)
	var ids []ruciotest.ID
	for i := range 200 {
		f := file(fmt.Sprint("f", i), "CAM")
		w.server.Rucio.Put(f)
		ids = append(ids, f.ID)
	}
	w.server.Rucio.Collect(ruciotest.ID{Scope: "testing", Name: "all"}, ids...)
	files, err := w.Find(t.Context(), data("all"), w.tokens)
	require.NoError(t, err)
	require.Len(t, files, 200)
	for _, f := range files {
		assert.EqualValues(t, 4, f.Size, f.Name)
		assert.NotEmpty(t, f.Checksums, f.Name)
	}
	w.server.Set(srcnettest.Traps{Unanswered: "f150"})
	_, err = w.Find(t.Context(), data("all"), w.tokens)
	assert.ErrorContains(t, err, "can't do that now", "no file goes unchecked in silence")
}

func TestADatasetIsItsFiles(t *testing.T) {
	w := newWorld(t)
	other := file("x", "PERTH")
	other.Scope = "user.ada"
	w.server.Rucio.Put(file("a.fits", "CAM", "PERTH"), file("ab/cd/b.fits", "CAM"), other)
	w.server.Rucio.Collect(ruciotest.ID{Scope: "testing", Name: "all"}, file("a.fits").ID, file("ab/cd/b.fits").ID, other.ID)
	files, err := w.Find(t.Context(), data("all"), w.tokens)
	require.NoError(t, err)
	found := map[string]int{}
	for _, f := range files {
		found[f.Name] = len(f.Copies)
	}
	assert.Equal(t, map[string]int{"a.fits": 2, "ab/cd/b.fits": 1, "x": 1}, found)
	assert.EqualValues(t, 4, files[0].Size)
}

func TestWhatCantBeFoundIsSaidInWords(t *testing.T) {
	w := newWorld(t)
	w.server.Rucio.Put(file("nowhere"), file("a", "CAM"))
	for _, c := range []struct {
		name, says string
		as         catalogue.Tokens
		final      bool
	}{
		{"none", "doesn't know testing:none", w.tokens, true},
		{"nowhere", "knows no place that has testing:nowhere", w.tokens, true},
		{"../../x", "can't be data in SRCNet", w.tokens, true},
		{"a", "doesn't let you do that: The token's audience is authn-api", func(context.Context, string) (identity.Secret, error) { return identity.NewSecret(w.user), nil }, false},
		{"a", "doesn't let you do that: Not authenticated", func(context.Context, string) (identity.Secret, error) { return identity.Secret{}, nil }, false},
	} {
		files, err := w.Find(t.Context(), data(c.name), c.as)
		assert.Empty(t, files)
		require.ErrorContains(t, err, c.says)
		assert.Equal(t, c.final, errors.Is(err, catalogue.ErrUnknown), "%v", err)
	}
}

func TestDataAreStagedToWhereTheSiteReadsThem(t *testing.T) {
	w := newWorld(t, func(o *srcnet.Options) {
		o.Staged, o.Approach = "https://cavern.example.org/staged/{session}/{namespace}/{name}", "symlink"
	})
	w.server.Rucio.Put(file("d/a b.fits", "CAM"))
	session := identity.UUID{1}
	job, err := w.Bring(t.Context(), data("d/a b.fits"), catalogue.Destination{Element: "PERTH", Session: session, Seconds: 60}, w.tokens)
	require.NoError(t, err)
	look := func() catalogue.Progress {
		p, err := w.Look(t.Context(), job, w.tokens)
		require.NoError(t, err)
		return p
	}
	assert.Equal(t, catalogue.Progress{}, look())
	w.gone.Add(int64(time.Minute))
	assert.Equal(t, catalogue.Progress{Part: 0.5, Message: "1/2"}, look())
	w.gone.Add(int64(time.Minute))
	assert.Equal(t, catalogue.Progress{}, look(), "what isn't for people isn't shown")
	w.gone.Add(int64(time.Minute))
	p := look()
	require.True(t, p.Done)
	require.Len(t, p.Files, 1)
	assert.Equal(t, ivoa.FoundFile{Size: 4, Checksums: []ivoa.Checksum{{Type: "adler32", Value: "046701c6"}}, Copies: []ivoa.FoundCopy{
		{Element: "PERTH", Location: "https://cavern.example.org/staged/" + session.String() + "/testing/d/a%20b.fits"},
	}}, p.Files[0])
	files, err := w.Find(t.Context(), data("d/a b.fits"), w.tokens)
	require.NoError(t, err)
	assert.Len(t, files[0].Copies, 2)
	require.NoError(t, w.Release(t.Context(), job, w.tokens))
}

func TestStagingFailsInTheServicesWords(t *testing.T) {
	w := newWorld(t)
	w.server.Rucio.Put(file("a", "CAM"))
	job, err := w.Bring(t.Context(), data("a"), catalogue.Destination{Seconds: 60}, w.tokens)
	require.NoError(t, err)
	w.gone.Add(int64(time.Hour))
	for _, worded := range []bool{false, true} {
		w.server.Set(srcnettest.Traps{Failing: true, Worded: worded})
		p, err := w.Look(t.Context(), job, w.tokens)
		require.NoError(t, err)
		assert.Equal(t, catalogue.Progress{Failed: true, Message: "no space left on device"}, p)
	}
	p, err := w.Look(t.Context(), "job=99&scope=s&name=n", w.tokens)
	require.NoError(t, err)
	assert.True(t, p.Failed, "nobody knows that job")
	for _, bad := range []string{"", "job=1", "job=1&scope=a&name=../b", "scope=s&name=n", "%"} {
		_, err := w.Look(t.Context(), bad, w.tokens)
		require.ErrorContains(t, err, "is no job")
	}
	_, err = w.Bring(t.Context(), data("none"), catalogue.Destination{}, w.tokens)
	require.ErrorIs(t, err, catalogue.ErrUnknown)
	_, err = newWorld(t, func(o *srcnet.Options) { o.Area = "" }).Bring(t.Context(), data("a"), catalogue.Destination{Element: "PERTH"}, w.tokens)
	require.ErrorContains(t, err, "needs the UUID of the site's storage area")
}

// The stand-in treats tokens as the real service does.
func TestALoginAndItsTokens(t *testing.T) {
	w := newWorld(t)
	_, login := w.login(t.Context(), "/login/device")
	ask := "/token?device_code=" + url.QueryEscape(login["device_code"].(string))
	for range 2 {
		status, waiting := w.login(t.Context(), ask)
		assert.Equal(t, http.StatusBadRequest, status)
		assert.Contains(t, waiting["detail"], `"error":"authorization_pending"`)
	}
	_, got := w.login(t.Context(), ask)
	first := got["token"].(map[string]any)
	refresh := "/refresh?refresh_token=" + first["refresh_token"].(string)
	status, second := w.login(t.Context(), refresh)
	require.Equal(t, http.StatusOK, status)
	status, _ = w.login(t.Context(), refresh)
	assert.Equal(t, http.StatusUnauthorized, status, "the old pair is void")
	w.user = first["access_token"].(string)
	_, err := w.tokens(t.Context(), w.URL)
	require.Error(t, err, "all of it")
	w.user = second["access_token"].(string)
	_, err = w.tokens(t.Context(), w.URL)
	require.NoError(t, err)
}
