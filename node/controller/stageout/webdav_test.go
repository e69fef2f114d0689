package stageout

import (
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	"starling/federation/peer"
	"starling/node/data/tree"
)

// strictServer takes a file only into a directory that exists, and answers missing otherwise.
type strictServer struct {
	missing int
	mu      sync.Mutex
	has     map[string]string // directories have "/"
}

func (s *strictServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := path.Clean(r.URL.Path)
	switch {
	case r.URL.RawQuery != "authz=x":
		w.WriteHeader(http.StatusUnauthorized)
	case strings.HasPrefix(name, "/front/"):
		http.Redirect(w, r, strings.TrimPrefix(r.RequestURI, "/front"), http.StatusTemporaryRedirect)
	case r.Method == "PROPFIND" && s.has[name] == "/":
		w.WriteHeader(http.StatusMultiStatus)
	case r.Method == "PROPFIND":
		w.WriteHeader(http.StatusNotFound)
	case r.Method == "MKCOL" && s.has[name] != "":
		w.WriteHeader(http.StatusMethodNotAllowed)
	case r.Method == "MKCOL" && s.has[path.Dir(name)] != "/":
		w.WriteHeader(http.StatusConflict)
	case r.Method == "MKCOL":
		s.has[name] = "/"
	case s.has[path.Dir(name)] != "/":
		w.WriteHeader(s.missing)
	default:
		content, _ := io.ReadAll(r.Body)
		s.has[name] = string(content)
	}
}

func webFor(t *testing.T, server *httptest.Server) *web {
	w := &web{client: client(open)}
	t.Cleanup(server.Close)
	t.Cleanup(w.client.CloseIdleConnections)
	return w
}

func TestMissingDirectoriesAreMade(t *testing.T) {
	for _, missing := range []int{409, 404, 403, 500} {
		for _, door := range []string{"", "/front"} {
			strict := &strictServer{missing: missing, has: map[string]string{"/": "/"}}
			server := httptest.NewServer(strict)
			err := webFor(t, server).put(t.Context(), server.URL+door+"/run%201/50%25/a?authz=x", sourceOf("one", "one"), identity.Secret{})
			require.NoError(t, err, missing)
			assert.Equal(t, map[string]string{"/": "/", "/run 1": "/", "/run 1/50%": "/", "/run 1/50%/a": "one"}, strict.has)
		}
	}
}

func TestAFileKeepsItsLengthAfterARedirect(t *testing.T) {
	for _, text := range []string{"", "one"} {
		arrived, err := puts(t, open, sourceOf(text, text), func(w http.ResponseWriter, r *http.Request) {
			assert.EqualValues(t, len(text), r.ContentLength)
			if r.URL.Path != "/there" {
				http.Redirect(w, r, "/there", http.StatusTemporaryRedirect)
			}
		})
		require.NoError(t, err)
		assert.Contains(t, arrived, "/there "+text)
	}
}

func TestARefusedFileIsNotRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "100-continue", r.Header.Get("Expect"))
		if r.URL.Path != "/there" {
			http.Redirect(w, r, "/there", http.StatusTemporaryRedirect)
			return
		}
		w.WriteHeader(http.StatusUnauthorized)
	}))
	content := strings.NewReader("one")
	f := sourceOf("one", "one")
	f.open = func(tree.Entry) (io.ReadSeekCloser, error) { return readSeekCloser{content}, nil }
	require.ErrorContains(t, webFor(t, server).put(t.Context(), server.URL+"/a", f, identity.Secret{}), "401")
	assert.Equal(t, 3, content.Len())
}

// XRootD's redirector says that it keeps the connection, and hangs up: a body that is sent there breaks the upload.
func TestARedirectorThatSaysKeepAliveGetsNoBody(t *testing.T) {
	received := make(chan int64, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/there" || r.Method != http.MethodPut {
			_, _ = io.Copy(io.Discard, r.Body)
			return
		}
		conn, rest, err := http.NewResponseController(w).Hijack()
		if !assert.NoError(t, err) {
			return
		}
		defer conn.Close()
		_, _ = io.WriteString(conn, "HTTP/1.1 307 Temporary Redirect\r\nConnection: Keep-Alive\r\nContent-Length: 0\r\nLocation: /there\r\n\r\n")
		n, _ := io.CopyN(io.Discard, rest, 1)
		received <- n
	}))
	w := webFor(t, server)
	w.client = &http.Client{Transport: &http.Transport{ExpectContinueTimeout: time.Minute}, CheckRedirect: w.client.CheckRedirect} // a busy machine answers late
	t.Cleanup(w.client.CloseIdleConnections)
	for range 2 {
		sent, err := w.store(t.Context(), server.URL+"/a", sourceOf("one", "one"), identity.Secret{})
		require.NoError(t, err)
		assert.Zero(t, <-received)
		assert.Equal(t, "02910143", sent["adler32"])
	}
}

func TestAServerThatRefusesToExpectGetsTheFileAtOnce(t *testing.T) {
	arrived, err := puts(t, open, sourceOf("one", "one"), func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Expect") != "" {
			w.WriteHeader(http.StatusExpectationFailed)
		}
	})
	require.NoError(t, err)
	assert.Contains(t, arrived, "/table.csv one")
}

func TestAnErrorThatCannotPassIsFinal(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", map[string]string{"/loop": "/loop", "/ftp": "ftp://127.0.0.1/a", "/nowhere": "http://%zz"}[r.URL.Path])
		w.WriteHeader(http.StatusTemporaryRedirect)
	}))
	untrusted := httptest.NewUnstartedServer(http.NotFoundHandler())
	untrusted.Config.ErrorLog = log.New(io.Discard, "", 0)
	untrusted.StartTLS()
	defer untrusted.Close()
	w := webFor(t, server)
	for location, want := range map[string]string{
		server.URL + "/loop":                             "redirects more than 5 times",
		server.URL + "/ftp":                              `"ftp"`,
		server.URL + "/nowhere":                          "no URL",
		untrusted.URL + "/a":                             "certificate isn't trusted",
		"https" + strings.TrimPrefix(server.URL, "http"): "doesn't speak TLS",
	} {
		err := w.put(t.Context(), location+"?secret", sourceOf("one", "one"), identity.Secret{})
		require.ErrorContains(t, err, want)
		assert.False(t, passing(err), err)
		assert.NotContains(t, err.Error(), "secret")
	}
	for cause, passes := range map[error]bool{
		&net.DNSError{IsNotFound: true}: false, &net.DNSError{IsTemporary: true}: true,
		&net.AddrError{Err: "invalid port"}: false, peer.ErrUnknownNode: false,
	} {
		assert.Equal(t, passes, passing(unsent(t.Context(), "there", &url.Error{Err: &net.OpError{Op: "dial", Err: cause}})), cause)
	}
	gone := source{open: func(tree.Entry) (io.ReadSeekCloser, error) { return nil, fs.ErrNotExist }}
	assert.False(t, passing(w.put(t.Context(), server.URL, gone, identity.Secret{})))
}

func TestAnEmptyDirectoryIsMade(t *testing.T) {
	strict := &strictServer{has: map[string]string{"/": "/"}}
	server := httptest.NewServer(strict)
	w := webFor(t, server)
	for range 2 { // the second time it exists
		require.NoError(t, w.putDirectory(t.Context(), server.URL+"/front/a/b?authz=x", identity.Secret{}))
	}
	assert.Equal(t, map[string]string{"/": "/", "/a": "/", "/a/b": "/"}, strict.has)
}
