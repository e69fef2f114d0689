package proxy

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node/problem"
)

// A browser enters a connector by a one-time link, which gives it a cookie that
// opens this connector and nothing else. The links have a path of their own:
// everything below …/connect/{name}/ belongs to the session's program.

// The names of the cookie that carries a grant. Browsers let nobody set the
// second without encryption.
const (
	grantCookie       = "starling-connect"
	secureGrantCookie = "__Secure-" + grantCookie
)

func IsGrantCookie(name string) bool {
	return strings.EqualFold(name, grantCookie) || strings.EqualFold(name, secureGrantCookie)
}

// OneTimeLink is what POST /sessions/{uuid}/links/{name} answers.
type OneTimeLink struct {
	URL     string    `json:"url"`
	Expires time.Time `json:"expires"`
	// Sandboxed says that the node has no host for pages, so that those of
	// programs which need cookies don't work.
	Sandboxed bool `json:"sandboxed,omitempty"`
}

// CreateLink answers POST /sessions/{uuid}/links/{name} with a link into a connector
// that works once.
func (s *Connectors) CreateLink(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	name := v.Param("connector")
	secret, expires, err := s.Broker.Link(v.Request().Context(), v.Caller, id, name)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusCreated, OneTimeLink{
		URL:     s.Pages.linkBase(v, id, name) + "/sessions/" + id.String() + "/links/" + name + "/" + secret,
		Expires: expires, Sandboxed: v.Peer == "" && s.Pages.Sandboxed(),
	})
}

// Enter answers GET /sessions/{uuid}/links/{name}/{secret}: it uses the link up,
// sets the cookie and leads to the connector.
func (s *Connectors) Enter(v *web.Context) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	if v.Request().Method != http.MethodGet { // those who only look don't enter
		return v.Nothing()
	}
	name := v.Param("connector")
	grant, err := s.Broker.Enter(v.Request().Context(), id, name, v.Param("secret"))
	if err != nil {
		return err
	}
	if err := LetIn(v, v.Header(), s.Pages.ShownAt(v, id), id, grant); err != nil {
		return err
	}
	v.Response().WriteHeader(http.StatusSeeOther)
	return nil
}

// Granted reports whether the request has a grant for the connector that it
// asks for, and notes where that leads. A grant for another connector, which
// the page of another session may have set, counts for nothing.
func (s *Connectors) Granted(v *web.Context) (bool, error) {
	if !ForPages(v.Path()) {
		return false, nil
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return false, nil
	}
	for _, grant := range GrantsShown(v) {
		target, err := s.Broker.ConnectGranted(v.Request().Context(), grant, id, v.Param("connector"))
		var p *problem.Problem
		switch {
		case err == nil:
			v.Target, v.Caller.User = &target, target.User
			return true, nil
		case errors.As(err, &p) && p.Code == problem.CodeForbidden:
		default:
			return false, err
		}
	}
	return false, nil
}

// ErrGrant is what a browser hears whose cookie opens nothing.
var ErrGrant = &web.Fault{Status: http.StatusUnauthorized, Code: "unauthorized", Field: "Cookie",
	Detail: "this browser has no access to the job; open a new link (starling connect)"}

// mostGrants of one request are looked at: one opens its connector, the others are
// what pages of other sessions have set.
const mostGrants = 8

// GrantsShown are the grants that come with a request: as cookies, or as another
// node has had them from a browser.
func GrantsShown(v *web.Context) (grants []string) {
	if v.Peer != "" {
		grants = strings.Split(v.Request().Header.Get(GrantHeader), ",")
	} else {
		for _, cookie := range v.Request().Cookies() {
			if IsGrantCookie(cookie.Name) {
				grants = append(grants, cookie.Value)
			}
		}
	}
	grants = slices.DeleteFunc(grants, func(grant string) bool { return !SecretLike(grant) })
	return grants[:min(len(grants), mostGrants)]
}

// SecretLike reports whether a text could be the secret of a link or a grant.
func SecretLike(text string) bool {
	return len(text) > 0 && len(text) <= 128 && !strings.ContainsFunc(text, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-' || r == '_')
	})
}

// LetIn says by which cookie a browser is let into a connector, and where to.
func LetIn(v *web.Context, h http.Header, shown Shown, id identity.UUID, grant string) error {
	at, err := url.Parse(OriginOf(shown.Base) + shown.Prefix(id, v.Param("connector")))
	if err != nil {
		return err
	}
	cookie := &http.Cookie{
		Name: grantCookie, Value: grant, Path: at.Path, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if at.Scheme == "https" {
		cookie.Name, cookie.Secure = secureGrantCookie, true
	}
	h.Set("Set-Cookie", cookie.String())
	h.Set("Location", at.String())
	return nil
}
