package api

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/broker/sessions"
)

// notebook behaves as Jupyter does where nobody has told it under which path it is seen: its
// pages name paths from the root on, its cookies are for all of its host, whoever changes
// something shows that he can read them, and kernels talk over WebSockets to its own pages.
func notebook(t *testing.T) sessions.Target {
	mux := http.NewServeMux()
	mux.Handle("/{$}", http.RedirectHandler("/jsonObject", http.StatusFound))
	mux.HandleFunc("/jsonObject", func(w http.ResponseWriter, _ *http.Request) {
		http.SetCookie(w, &http.Cookie{Name: "_xsrf", Value: "2|abc", Path: "/"})
		w.Header().Set("Content-Security-Policy", "frame-ancestors 'self'")
		fmt.Fprint(w, `<body data-base-url="/"><script src="/static/main.js"></script>`)
	})
	mux.HandleFunc("/static/main.js", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "run()") })
	mux.HandleFunc("POST /api/kernels", func(w http.ResponseWriter, r *http.Request) {
		if cookie, err := r.Cookie("_xsrf"); err != nil || cookie.Value != r.Header.Get("X-Xsrftoken") {
			http.Error(w, "'_xsrf' argument missing", http.StatusForbidden)
			return
		}
		w.WriteHeader(http.StatusCreated)
		fmt.Fprint(w, "k1")
	})
	mux.HandleFunc("/api/kernels/k1/channels", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Origin") != "http://"+r.Host {
			http.Error(w, "Blocking Cross Origin WebSocket", http.StatusForbidden)
			return
		}
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, buffered)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return sessions.Target{Scheme: "http", To: netip.MustParseAddrPort(server.Listener.Addr().String()), Path: "/", Whole: true}
}

// browserOf is a browser for which every name is the server's.
func browserOf(t *testing.T, server string) *http.Client {
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	return &http.Client{Jar: jar, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, strings.TrimPrefix(server, "http://"))
		},
	}}
}

// A notebook works in a browser as it comes, at the node that runs it and through another.
func TestANotebookWorksAsItComes(t *testing.T) {
	own := func(o *Options) { o.PagesURL = "http://*.pages.example" }
	here, hereURL := connected(t, own)
	far := farAway(t, own)
	mux := http.NewServeMux()
	mux.Handle(on("/connect/lab/{$}"), http.RedirectHandler(on("/connect/lab/jsonObject"), http.StatusFound))
	mux.HandleFunc(on("/connect/lab/jsonObject"), func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "jsonObject") })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	told := netip.MustParseAddrPort(server.Listener.Addr().String())
	for _, c := range []struct {
		name, url  string
		asked, has *world
	}{{"here", hereURL, here, here}, {"through another node", far.url, far.asked, far.owner}} {
		t.Run(c.name, func(t *testing.T) {
			c.has.broker.target, c.has.broker.grant = notebook(t), "the-grant"
			browser := browserOf(t, c.url)
			send := func(method, url string, header ...string) (*http.Response, string) {
				r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
				require.NoError(t, err)
				for i := 0; i < len(header); i += 2 {
					r.Header.Set(header[i], header[i+1])
				}
				resp, err := browser.Do(r)
				require.NoError(t, err)
				t.Cleanup(func() { resp.Body.Close() })
				if resp.StatusCode == http.StatusSwitchingProtocols {
					return resp, ""
				}
				return resp, plainText(t, resp)
			}
			origin := "http://" + sessionID.String() + "-lab.pages.example"

			link := object(t, fetch(t, "POST", c.url+on("/links/lab"), "", "Authorization", byAlice))
			resp, page := send("GET", link["url"].(string))
			require.Equal(t, 200, resp.StatusCode, page)
			assert.Equal(t, origin+"/jsonObject", resp.Request.URL.String())
			assert.Equal(t, []string{"frame-ancestors 'self'"}, resp.Header["Content-Security-Policy"])
			script := regexp.MustCompile(`src="([^"]+)"`).FindStringSubmatch(page)[1]
			_, code := send("GET", origin+script)
			assert.Equal(t, "run()", code)

			resp, _ = send("POST", origin+"/api/kernels", "Origin", origin, "Sec-Fetch-Site", "same-origin")
			assert.Equal(t, 403, resp.StatusCode, "the program's own protection holds")
			resp, kernel := send("POST", origin+"/api/kernels", "Origin", origin, "Sec-Fetch-Site", "same-origin", "X-XSRFToken", "2|abc")
			require.Equal(t, 201, resp.StatusCode, kernel)
			upgrade := []string{"Connection", "Upgrade", "Upgrade", "websocket", "Origin"}
			resp, _ = send("GET", origin+"/api/kernels/"+kernel+"/channels", append(upgrade, origin)...)
			require.Equal(t, 101, resp.StatusCode)
			_, err := io.WriteString(resp.Body.(io.Writer), "1+1")
			require.NoError(t, err)
			said := make([]byte, 3)
			_, err = io.ReadFull(resp.Body, said)
			require.NoError(t, err)
			assert.Equal(t, "1+1", string(said))

			// Another session's page, at its own host, is nobody here.
			foreign := strings.Replace(origin, "-lab", "-evil", 1)
			resp, _ = send("GET", origin+"/api/kernels/k1/channels", append(upgrade, foreign)...)
			assert.Equal(t, 403, resp.StatusCode)
			resp, _ = send("POST", origin+"/api/kernels", "Origin", foreign, "Sec-Fetch-Site", "same-site", "X-XSRFToken", "2|abc")
			assert.Equal(t, 403, resp.StatusCode)
			resp, _ = send("GET", foreign+"/jsonObject")
			assert.Equal(t, 401, resp.StatusCode, "its cookies stay at its host")

			// One that was told the path under which other hosts show it answers there only.
			c.has.broker.target.To = told
			resp, page = send("GET", origin)
			assert.Equal(t, "jsonObject", page)
			assert.Equal(t, origin+on("/connect/lab/jsonObject"), resp.Request.URL.String())
			c.has.broker.target = notebook(t)

			// Pages may begin elsewhere than at the root, and what shares its origin with others
			// is shown without them.
			c.has.broker.target.Path = "/jsonObject/"
			resp, _ = send("GET", origin+"/static/main.js")
			assert.Equal(t, 200, resp.StatusCode)
			c.has.broker.target.Whole = false
			browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
			for _, path := range []string{"/", "/static/main.js"} {
				resp, _ = send("GET", origin+path)
				assert.Equal(t, "/jsonObject/", resp.Header.Get("Location"), path)
			}
			resp, _ = send("GET", origin+"/jsonObject")
			assert.Equal(t, 200, resp.StatusCode)
			for _, up := range []string{"..", "%2e%2e", "..;x"} {
				resp, _ = send("GET", origin+"/jsonObject/"+up+"/static/main.js")
				assert.Equal(t, 400, resp.StatusCode, up)
			}
		})
	}
}
