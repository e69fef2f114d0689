package proxy

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/federation/identity"
)

// Pages says where pages of sessions are shown. They come from anybody's
// container, and a page may do whatever its origin may: at the API's own it
// could, in development, ask for anything at all. So they are shown at another
// host, or else in a sandbox; see DESIGN.md.
type Pages struct {
	Own     *url.URL // the base of their URLs; nil: the API's own. "*" names the session; see hosts.go
	Trusted bool     // no sandbox at the API's own host
}

// PagePolicy shuts a page in at an origin of its own that nobody shares. It
// loses its cookies by that, and most notebooks don't work.
const PagePolicy = "sandbox allow-scripts allow-forms allow-popups allow-downloads allow-modals"

// BaseOf is what URLs of a connector's pages begin with; otherwise where there is no
// host for them.
func (p Pages) BaseOf(id identity.UUID, connector, otherwise string) string {
	if p.Own == nil {
		return otherwise
	}
	return p.withName(cmp.Or(p.hostOf(id, connector), id.String()))
}

// withName is what URLs begin with at the host for pages that has a name for its *.
func (p Pages) withName(name string) string { return strings.Replace(p.Own.String(), "*", name, 1) }

// linkBase is what a link into a session begins with. Where another node asks, that
// is where its client reaches it; which host it has for pages, it knows itself.
func (p Pages) linkBase(v *web.Context, id identity.UUID, connector string) string {
	if v.Peer != "" {
		return v.Base
	}
	return p.BaseOf(id, connector, v.Base)
}

// Sandboxed reports whether pages that are entered by a link are shut in.
func (p Pages) Sandboxed() bool { return p.Own == nil && !p.Trusted }

// SameHost reports whether a Host header and a URL name the same host and port.
func SameHost(host, base string) bool {
	u, err := url.Parse(base)
	return err == nil && strings.EqualFold(withPort(host, u.Scheme), withPort(u.Host, u.Scheme))
}

// withPort adds a scheme's own port where none is said.
func withPort(host, scheme string) string {
	if (&url.URL{Host: host}).Port() != "" {
		return host
	}
	port := "80"
	if scheme == "https" {
		port = "443"
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), port)
}

// FromBrowser reports whether a request bears a mark that browsers set, and let
// no page take away.
func FromBrowser(r *http.Request) bool {
	h := r.Header
	return h.Get("Sec-Fetch-Site") != "" || h.Get("Origin") != "" || h.Get("Cookie") != ""
}

// navigation reports whether a browser asks for a page to be shown as such.
func navigation(r *http.Request) bool {
	return r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate"
}

// CheckOrigin refuses what a page of another origin sends to a session's
// program: whatever changes something, WebSockets, and pieces of a page.
func (s *Connectors) CheckOrigin(v *web.Context) error {
	r := v.Request()
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	foreign := &web.Fault{Status: http.StatusForbidden, Code: "cross-site", Field: "Origin",
		Detail: "pages of other origins can't access what runs in this job"}
	if site := r.Header.Get("Sec-Fetch-Site"); (site == "cross-site" || site == "same-site") && !navigation(r) {
		return foreign
	}
	if origin := r.Header.Get("Origin"); origin != "" && (r.Header.Get("Upgrade") != "" || !web.SafeMethod(r.Method)) &&
		!slices.Contains([]string{OriginOf(v.Base), OriginOf(s.Pages.ShownAt(v, id).Base), OriginOf(s.Pages.BaseOf(id, v.Param("connector"), v.Base))}, origin) {
		return foreign
	}
	return nil
}

// RedirectToPages leads a browser that needs no token, and so no link, to where a page
// is shown; false if it is there.
func (s *Connectors) RedirectToPages(v *web.Context, id identity.UUID) bool {
	if !s.Dev || !navigation(v.Request()) || s.Pages.At(v.Host()) || s.Pages.Own == nil {
		return false
	}
	to := Shown{Base: s.Pages.BaseOf(id, v.Param("connector"), v.Base), Alone: s.Pages.hostOf(id, v.Param("connector")) != ""}
	at := OriginOf(to.Base) + to.Prefix(id, v.Param("connector")) + rest(v)
	if query := v.Request().URL.RawQuery; query != "" {
		at += "?" + query
	}
	v.Header().Set("Location", at)
	v.Response().WriteHeader(http.StatusTemporaryRedirect)
	return true
}

// OriginOf is the origin of a URL.
func OriginOf(base string) string {
	u, err := url.Parse(base)
	if err != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// WhileOpen is a context that also ends when a channel is closed.
func WhileOpen(ctx context.Context, closed <-chan struct{}) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		select {
		case <-closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(); <-gone }
}

// ForPages reports whether a route is served at a host for pages.
func ForPages(path string) bool {
	return path == ConnectBare || path == ConnectInside || path == EnterPath
}
