package proxy

import (
	"net/http"
	"net/url"
	"strings"

	"starling/api/internal/web"
	"starling/federation/identity"
)

// Most programs take their host for their own: their pages ask for "/static/…", and
// their cookies are for "/". So where Pages.Own has a * in its host, each connector has
// a host to itself, named by its session and itself, at which its program is seen as it is:
// https://01a2051b-07f8-8000-8001-6e4425ba0cc2-8888.pages.example.org/.

// mostLabel is the longest part between the dots of a host's name (RFC 1035).
const mostLabel = 63

// hostOf is what the * stands for at a connector's own host; "" if it has none.
func (p Pages) hostOf(id identity.UUID, connector string) string {
	if p.Own == nil || !strings.Contains(p.Own.Host, "*") || p.Own.Path != "" {
		return ""
	}
	name := id.String() + "-" + connector
	label, _, _ := strings.Cut(strings.Replace(p.Own.Hostname(), "*", name, 1), ".")
	other := func(r rune) bool { return !(r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-') }
	if len(label) > mostLabel || connector == "" || strings.ContainsFunc(connector, other) || strings.HasSuffix(label, "-") {
		return ""
	}
	return name
}

// named is what stands for the * in a host for pages; ok: it is one.
func (p Pages) named(host string) (name string, ok bool) {
	if p.Own == nil {
		return "", false
	}
	host, own := strings.ToLower(withPort(host, p.Own.Scheme)), strings.ToLower(withPort(p.Own.Host, p.Own.Scheme))
	before, after, pattern := strings.Cut(own, "*")
	if !pattern {
		return "", host == own
	}
	name, begins := strings.CutPrefix(host, before)
	name, ends := strings.CutSuffix(name, after)
	return name, begins && ends && name != "" && !strings.Contains(name, ".")
}

// At reports whether a host is one for pages.
func (p Pages) At(host string) bool {
	_, is := p.named(host)
	return is
}

// uuidLength is that of a UUID as text.
const uuidLength = 36

// Resolve makes of a request to a connector's own host the one for its path, which is the
// same at every host. The one-time link is the only path there that isn't the program's.
func (s *Connectors) Resolve(r *http.Request) *http.Request {
	name, _ := s.Pages.named(s.HostOf(r))
	if len(name) <= uuidLength {
		return r
	}
	id, err := identity.ParseUUID(name[:uuidLength])
	connector := strings.TrimPrefix(name[uuidLength:], "-")
	session := "/sessions/" + id.String()
	if err != nil || s.Pages.hostOf(id, connector) != name || strings.HasPrefix(r.URL.Path, session+"/links/"+connector+"/") {
		return r
	}
	below := session + ConnectPrefix + connector
	to, at := *r, *r.URL
	at.Path, at.RawPath = below+r.URL.Path, below+r.URL.EscapedPath()
	to.URL = &at
	return &to
}

// Shown is how one answer of a session's program is shown.
type Shown struct {
	Base   string // that its URLs begin with
	Alone  bool   // at a host of its own, where its paths are what they are
	Policy string // what is added as Content-Security-Policy
}

// ShownAt says how the answer to a request for a connector is shown.
func (p Pages) ShownAt(v *web.Context, id identity.UUID) Shown {
	if v.Peer != "" { // which has the browser, and sees to it
		return Shown{Base: v.Base, Alone: v.Request().Header.Get(AloneHeader) != ""}
	}
	if v.Request().Header.Get(AloneHeader) != "" { // no page can say so of itself, nor of another
		return Shown{Base: v.Base, Alone: true}
	}
	switch name, is := p.named(v.Host()); {
	case is && name != "" && name == p.hostOf(id, v.Param("connector")):
		return Shown{Base: p.withName(name), Alone: true}
	case is && (name == "" || name == id.String()):
		return Shown{Base: p.withName(id.String())}
	case p.Trusted:
		return Shown{Base: v.Base}
	}
	return Shown{Base: v.Base, Policy: PagePolicy}
}

// Prefix is the path below which a connector's program is seen; it begins and ends with a
// slash.
func (s Shown) Prefix(id identity.UUID, connector string) string {
	if s.Alone {
		return "/"
	}
	base, err := url.Parse(s.Base)
	if err != nil { // it has been parsed before
		base = &url.URL{}
	}
	return strings.TrimRight(base.Path, "/") + "/sessions/" + id.String() + ConnectPrefix + connector + "/"
}
