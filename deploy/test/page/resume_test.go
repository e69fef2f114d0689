package page

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

// cubeSize is more than two blocks of a checksum.
const cubeSize = 40 << 20

// badLine leads to the first site's node. It cuts each request and answer off after 7 MiB.
type badLine struct {
	url      string
	down     atomic.Bool // nothing passes
	goesDown atomic.Bool // at the next cut
	flips    atomic.Bool // one bit of the next upload
	stalls   atomic.Bool // the next upload gets neither an answer nor an error
	passed   atomic.Int64
}

// cutBody is a body on that line.
type cutBody struct {
	io.ReadCloser
	line *badLine
	left int
}

func (b *cutBody) Read(p []byte) (int, error) {
	if b.left == 0 {
		b.line.down.Store(b.line.goesDown.Swap(false))
		return 0, io.ErrUnexpectedEOF
	}
	n, err := b.ReadCloser.Read(p[:min(len(p), b.left)])
	b.left -= n
	b.line.passed.Add(int64(n))
	if n > 0 && b.left < 1<<20 && b.line.flips.Swap(false) {
		p[0] ^= 1
	}
	return n, err
}

func newBadLine(t *testing.T) *badLine {
	to, err := url.Parse(sites.Nodes[0].URL)
	require.NoError(t, err)
	l, transport := new(badLine), new(http.Transport)
	cut := func(body io.ReadCloser) io.ReadCloser { return &cutBody{body, l, 7 << 20} }
	forward := httputil.NewSingleHostReverseProxy(to)
	forward.Transport = transport
	forward.ModifyResponse = func(answer *http.Response) error { answer.Body = cut(answer.Body); return nil }
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(499) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if l.down.Load() {
			panic(http.ErrAbortHandler)
		}
		if r.ContentLength > 1<<20 && l.stalls.Swap(false) {
			<-t.Context().Done()
			return
		}
		r.Body = cut(r.Body)
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { server.CloseClientConnections(); server.Close(); transport.CloseIdleConnections() })
	l.url = server.URL
	return l
}

// openOverBadLine shows a new folder of the home at the second site, and makes a file on the laptop.
func openOverBadLine(t *testing.T) (tab browser.Tab, l *badLine, place, cube string) {
	tab, place = openFolder(t)
	l, cube = newBadLine(t), filepath.Join(t.TempDir(), "cube")
	content := make([]byte, cubeSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	require.NoError(t, os.WriteFile(cube, content, 0o600))
	require.NoError(t, os.Chtimes(cube, time.Time{}, time.Unix(1e9, 0)))
	tab.See(t, browser.Go(l.url+"/#files/b/home/"+t.Name()), listed("notes,raw"))
	return tab, l, place, cube
}

// waitTenMinutes sets the page's clock forward, and lets it try once more.
func waitTenMinutes() browser.Action {
	return browser.Both(do(`{
		const now = Date.now, plain = fetch;
		window.tries = 0;
		Date.now = () => now() + 600e3;
		window.fetch = (...all) => { tries++; return plain(...all) };
	}`), until(`tries > 2`))
}

func assertSameFile(t *testing.T, want, got string) {
	a, err := os.ReadFile(want)
	require.NoError(t, err)
	b, err := os.ReadFile(got)
	require.NoError(t, err)
	assert.True(t, string(a) == string(b))
}

func TestAnUploadResumesAfterCutsAndTenMinutesWithoutANetwork(t *testing.T) {
	tab, l, place, cube := openOverBadLine(t)
	l.goesDown.Store(true)
	tab.See(t, chooseFiles("[multiple]", cube), until(says("#uploads", "connection is lost")), waitTenMinutes())
	l.down.Store(false)
	tab.See(t, until(says("#uploads", "Uploaded 1 file, 40 MiB")))
	assert.Less(t, l.passed.Load(), int64(2*cubeSize))
	back := filepath.Join(t.TempDir(), "cube")
	starling(t, "cp", place+"/cube", back)
	assertSameFile(t, cube, back)
	assert.Contains(t, starling(t, "ls", "-o", "json", place+"/cube"), "2001-09-09")
}

func TestAnUploadResumesIfItsConnectionGoesSilent(t *testing.T) {
	tab, l, _, cube := openOverBadLine(t)
	l.stalls.Store(true)
	tab.See(t, do(`{ const plain = setTimeout; window.setTimeout = (does, ms) => plain(does, ms == 30e3 ? 3e3 : ms) }`),
		chooseFiles("[multiple]", cube), until(says("#uploads", "Uploaded 1 file, 40 MiB")))
}

func TestTheTimeOfAnUploadAfterABlipIsNoOutage(t *testing.T) {
	tab, _, _, cube := openOverBadLine(t)
	tab.See(t, do(`{
		const plain = fetch, now = Date.now, send = XMLHttpRequest.prototype.send;
		let blips = 2;
		window.fetch = (url, how) => String(url).includes("heartbeat=true") && blips-- > 0 ? Promise.reject(new TypeError("offline")) : plain(url, how);
		XMLHttpRequest.prototype.send = function (body) { Date.now = () => now() + 720e3; return send.call(this, body) };
	}`), chooseFiles("[multiple]", cube), until(`/Uploaded|missing/.test(document.querySelector("#uploads").innerText)`))
	assert.Contains(t, browser.Find[string](t, tab, `document.querySelector("#uploads").innerText`), "Uploaded 1 file, 40 MiB")
}

func TestPromise14AnUploadThatIsDamagedOnItsWayGetsNoName(t *testing.T) {
	tab, l, place, cube := openOverBadLine(t)
	l.flips.Store(true)
	tab.See(t, chooseFiles("[multiple]", cube), until(says("#uploads [role=alert]", "1 file is missing: cube")))
	assert.NotContains(t, starling(t, "ls", place), "cube")
	tab.See(t, press("Try again"), until(says("#uploads", "Uploaded 1 file")))
}

func TestADownloadShowsItsProgressAndResumes(t *testing.T) {
	tab, l, place, cube := openOverBadLine(t)
	starling(t, "cp", cube, place+"/")
	l.goesDown.Store(true)
	tab.See(t, browser.Reload(), listed("cube,notes,raw"), do(toBlob), downloadOf("cube"),
		until(says("#downloads", "MiB of 40 MiB. The connection is lost")), waitTenMinutes())
	l.down.Store(false)
	tab.See(t, until(says("#say", "Downloaded cube")), until(`!document.querySelector("#downloads div")`),
		do(`void saved().then(blob => blob.arrayBuffer()).then(all => crypto.subtle.digest("SHA-256", all))
			.then(sum => { window.sum = [...new Uint8Array(sum)].map(b => b.toString(16).padStart(2, "0")).join("") })`), until(`window.sum`))
	content, err := os.ReadFile(cube)
	require.NoError(t, err)
	assert.Equal(t, fmt.Sprintf("%x", sha256.Sum256(content)), browser.Find[string](t, tab, `sum`))
}
