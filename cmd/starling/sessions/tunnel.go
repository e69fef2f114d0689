package sessions

import (
	"crypto/rand"
	"crypto/subtle"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A tunnel serves a session's pages at a local address until it is closed. So they have their own
// origin, whatever hosts the node has, and the browser needs no credentials for the node.
type tunnel struct {
	// URL lets a browser in. Whoever has it uses the session's program.
	URL string

	origin, secret string
	pages          http.Handler
	server         *http.Server
	served         chan struct{}
}

const (
	// enter begins the path that lets a browser in.
	enter = "/.starling/"
	// cookie shows that it was.
	cookie = "starling-tunnel"
	// headers is how long a browser may take to say what it wants.
	headers = 10 * time.Second
)

// openTunnel shows pages at a host that is called by a name: one label, as no other tunnel has. Its
// browser's cookies are for that host alone, which all browsers take for this machine.
func openTunnel(name string, pages http.Handler) (*tunnel, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	port := listener.Addr().(*net.TCPAddr).Port
	t := &tunnel{
		origin: "http://" + net.JoinHostPort(name+".localhost", strconv.Itoa(port)), secret: rand.Text(),
		pages: pages, served: make(chan struct{}),
	}
	t.URL = t.origin + enter + t.secret
	t.server = &http.Server{Handler: t, ReadHeaderTimeout: headers, ErrorLog: log.New(io.Discard, "", 0)}
	go func() {
		defer close(t.served)
		_ = t.server.Serve(listener) // Close ends it
	}()
	return t, nil
}

// tunnelName is a label for a connector of a session.
func tunnelName(session, connector string) string {
	plain := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(connector))
	const most = 63 // of a label (RFC 1035)
	name := session + "-" + plain
	return strings.TrimRight(name[:min(len(name), most)], "-")
}

// Close ends the tunnel, and all that goes through it.
func (t *tunnel) Close() {
	_ = t.server.Close()
	<-t.served
}

// ServeHTTP leads a browser that was let in to the pages.
func (t *tunnel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if "http://"+r.Host != t.origin { // a name of somebody else's that leads here
		http.Error(w, "there is nothing here", http.StatusMisdirectedRequest)
		return
	}
	if secret, found := strings.CutPrefix(r.URL.Path, enter); found && t.is(secret) {
		http.SetCookie(w, &http.Cookie{Name: cookie, Value: t.secret, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
		http.Redirect(w, r, "/", http.StatusSeeOther)
		return
	}
	shown, err := r.Cookie(cookie)
	if err != nil || !t.is(shown.Value) {
		http.Error(w, "this browser has no access to the job: open the link that starling has printed", http.StatusUnauthorized)
		return
	}
	if t.foreign(r) {
		http.Error(w, "pages of other origins can't access what runs in this job", http.StatusForbidden)
		return
	}
	if slices.Contains(strings.Split(r.URL.Path, "/"), "..") { // proxies before a node may follow it, with the user's rights
		http.Error(w, "this path leads out of the job", http.StatusBadRequest)
		return
	}
	hide(r.Header)
	t.pages.ServeHTTP(w, r)
}

// hide takes our cookie out of a request, and leaves the program's as they are.
func hide(h http.Header) {
	var others []string
	for _, line := range h["Cookie"] {
		for pair := range strings.SplitSeq(line, ";") {
			if pair = strings.TrimSpace(pair); pair != "" && !strings.HasPrefix(pair, cookie+"=") {
				others = append(others, pair)
			}
		}
	}
	h.Del("Cookie")
	if len(others) > 0 {
		h.Set("Cookie", strings.Join(others, "; "))
	}
}

func (t *tunnel) is(secret string) bool {
	return subtle.ConstantTimeCompare([]byte(secret), []byte(t.secret)) == 1
}

// foreign reports whether a page of another origin sends a request, other than to show what is
// here.
func (t *tunnel) foreign(r *http.Request) bool {
	shows := r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate"
	if site := r.Header.Get("Sec-Fetch-Site"); (site == "cross-site" || site == "same-site") && !shows {
		return true
	}
	origin := r.Header.Get("Origin")
	return origin != "" && !strings.EqualFold(origin, t.origin)
}
