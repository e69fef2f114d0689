package sessions

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Only the browser that has opened the link, and pages of the tunnel's own, reach a session.
func TestATunnelIsForOneBrowserAndItsOwnPages(t *testing.T) {
	tunnel, err := openTunnel(tunnelName("01a29a2d-7771-8000-8001-6e4425ba0cc2", "My_Port"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.URL.Path, " ", r.Header.Get("Cookie"))
	}))
	require.NoError(t, err)
	t.Cleanup(tunnel.Close)
	require.True(t, strings.HasPrefix(tunnel.origin, "http://01a29a2d-7771-8000-8001-6e4425ba0cc2-my-port.localhost:"), tunnel.origin)

	ask := func(method, url string, header ...string) (int, string, http.Header) {
		r := httptest.NewRequest(method, url, nil)
		for i := 0; i < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		w := httptest.NewRecorder()
		tunnel.ServeHTTP(w, r)
		body, _ := io.ReadAll(w.Result().Body)
		return w.Code, string(body), w.Header()
	}
	code, _, header := ask("GET", tunnel.URL)
	require.Equal(t, http.StatusSeeOther, code)
	own, _, _ := strings.Cut(header.Get("Set-Cookie"), ";")
	code, body, _ := ask("POST", tunnel.origin+"/api", "Cookie", own+`; _xsrf="2|a"`, "Origin", tunnel.origin, "Sec-Fetch-Site", "same-origin")
	assert.Equal(t, http.StatusOK, code)
	assert.Equal(t, `/api _xsrf="2|a"`, body, "the program's cookies come as they are, and ours doesn't")

	for name, c := range map[string]struct {
		url    string
		header []string
		want   int
	}{
		"a wrong link":             {tunnel.origin + enter + "x", nil, http.StatusUnauthorized},
		"another browser":          {tunnel.origin + "/", nil, http.StatusUnauthorized},
		"another name for this":    {"http://evil.example/", []string{"Cookie", own}, http.StatusMisdirectedRequest},
		"another page's WebSocket": {tunnel.origin + "/", []string{"Cookie", own, "Origin", "http://evil.example"}, http.StatusForbidden},
		"another page's script":    {tunnel.origin + "/", []string{"Cookie", own, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors"}, http.StatusForbidden},
		"a way out of the session": {tunnel.origin + "/..%2f..%2F..%2frequests", []string{"Cookie", own}, http.StatusBadRequest},
		"a link from elsewhere":    {tunnel.origin + "/", []string{"Cookie", own, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate"}, http.StatusOK},
	} {
		code, _, _ := ask("GET", c.url, c.header...)
		assert.Equal(t, c.want, code, name)
	}
}
