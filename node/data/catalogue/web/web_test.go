package web

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/catalogue"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func nobody(context.Context, string) (identity.Secret, error) { return identity.Secret{}, nil }

// look asks for a location of a server; an empty one is that of the server itself.
func look(t *testing.T, o outbound.Options, handler http.HandlerFunc, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	o.Redirects = 3
	client := outbound.New(o)
	t.Cleanup(client.CloseIdleConnections)
	return New(Options{HTTP: client}).Find(t.Context(), &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(server.URL + "/dir/na%C3%AFve%20file.fits?signature=s3cr3t#name=x")}, as)
}

var open = outbound.Options{AllowPrivate: true}

func TestSizesAndChecksumsComeFromTheHeaders(t *testing.T) {
	hello := "hello\n"
	files, err := look(t, open, func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, http.MethodHead, r.Method)
		assert.Equal(t, "/dir/naïve file.fits", r.URL.Path)
		assert.Equal(t, "Bearer token", r.Header.Get("Authorization"))
		w.Header().Set("Repr-Digest", "sha-256=:WJG1tSLV3whtD/CxEPvZ0hu0/HFjrzTQgoai6Eb2vgM=:, md5=:sZRqySSS0jR8YjW00mERhA==:")
		w.Header().Set("Digest", "adler32=084b021f,unixsum=30637")
		w.Header().Set("ETag", `"d41d8cd98f00b204e9800998ecf8427e"`)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(hello))
	}, func(_ context.Context, service string) (identity.Secret, error) {
		assert.Contains(t, service, "http://127.0.0.1:")
		return identity.NewSecret("token"), nil
	})
	require.NoError(t, err)
	require.Len(t, files, 1)
	assert.EqualValues(t, 6, files[0].Size)
	assert.Equal(t, []ivoa.Checksum{
		{Type: "sha256", Value: "5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03"}, {Type: "md5", Value: "b1946ac92492d2347c6235b4d2611184"},
		{Type: "adler32", Value: "084b021f"},
	}, files[0].Checksums)
	require.Len(t, files[0].Copies, 1)
	assert.True(t, strings.HasSuffix(files[0].Copies[0].Location, "/dir/na%C3%AFve%20file.fits?signature=s3cr3t"))
}

// A server may know no HEAD, or take a signature for GET only.
func TestOneByteIsAskedForWhereHeadersAreNot(t *testing.T) {
	for name, body := range map[string]string{"a file": "0123456789", "an empty one": ""} {
		files, err := look(t, open, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodHead {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			assert.Equal(t, "bytes=0-0", r.Header.Get("Range"))
			w.Header().Set("Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg==") // of what is sent
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(body))
		}, nobody)
		require.NoError(t, err, name)
		bytes, known := files[0].Bytes()
		assert.EqualValues(t, len(body), bytes, name)
		assert.True(t, known, name)
		assert.Len(t, files[0].Checksums, map[bool]int{true: 1}[body == ""], name)
	}
}

func TestAServerThatSaysNoSizeHasTheFileAllTheSame(t *testing.T) {
	files, err := look(t, open, func(w http.ResponseWriter, r *http.Request) { w.(http.Flusher).Flush() }, nobody)
	require.NoError(t, err)
	assert.Zero(t, files[0].Size)
	assert.Empty(t, files[0].Checksums)
	files, err = look(t, open, func(w http.ResponseWriter, r *http.Request) { w.Header().Set("Content-Length", "9223372036854775807") }, nobody)
	require.NoError(t, err)
	assert.Zero(t, files[0].Size, "nobody has as much")
}

func TestWhatAServerRefusesIsSaidWithoutTheURL(t *testing.T) {
	for status, want := range map[int]struct {
		says  string
		final bool
	}{404: {"has no such file", true}, 410: {"has no such file", true}, 403: {"doesn't let this site read it", false}, 500: {"answers 500", false}} {
		_, err := look(t, open, func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(status) }, nobody)
		require.ErrorContains(t, err, want.says)
		assert.NotContains(t, err.Error(), "s3cr3t")
		assert.Equal(t, want.final, errors.Is(err, catalogue.ErrUnknown), status)
	}
	_, err := look(t, outbound.Options{}, func(http.ResponseWriter, *http.Request) { t.Error("it was asked") }, nobody)
	require.ErrorAs(t, err, new(*outbound.Refusal))
	assert.NotContains(t, err.Error(), "s3cr3t")
}

func TestARedirectIsFollowedWithoutTheToken(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Empty(t, r.Header.Get("Authorization"))
		w.Header().Set("Content-Length", "7")
	}))
	defer other.Close()
	files, err := look(t, open, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, other.URL, http.StatusFound) },
		func(context.Context, string) (identity.Secret, error) { return identity.NewSecret("token"), nil })
	require.NoError(t, err)
	assert.EqualValues(t, 7, files[0].Size)
}

func TestNobodyIsAskedForWhatARequestSays(t *testing.T) {
	c := New(Options{})
	for location, want := range map[string]bool{
		"https://a.example/x": true, "HTTP://a.example/x#md5=77346c7abc48d9ec9dc6f7afa6414219": true, "https://a.example/x#about=5": true,
		"https://a.example/x#size=5": false, "https://a.example/x#size=0": false, "starling://a/home/x": false, "s3://a/x": false, "file:///x": false, "": false,
	} {
		assert.Equal(t, want, c.Knows(&ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)}), location)
	}
	assert.False(t, c.Knows(&ivoa.S3DataResource{}))
}

func FuzzChecksums(f *testing.F) {
	f.Add("sha-256=:WJG2tSLV32JQzRyXyjX7+YvsP6YUNaZXhVaWm3V2Tfk=:;x, md5=::", "adler32=1,SHA=x", "x")
	f.Fuzz(func(t *testing.T, repr, digest, md5 string) {
		h := http.Header{"Repr-Digest": {repr}, "Digest": {digest}, "Content-Md5": {md5}}
		for _, sum := range checksumsOf(&http.Response{StatusCode: 200, Header: h}) {
			if again, err := ivoa.NewChecksum(sum.Type, sum.Value); err != nil || again != sum {
				t.Fatal(sum, err)
			}
		}
	})
}

func TestAWebPageDoesNotVouchForItself(t *testing.T) {
	resp := &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Md5": {"1B2M2Y8AsgTpgAmY7PhCfg=="}}}
	require.Len(t, checksumsOf(resp), 1)
	resp.Header.Set("Content-Type", "text/html; charset=utf-8")
	assert.Empty(t, checksumsOf(resp))
}
