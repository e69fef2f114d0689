package proxy

import (
	"crypto/sha256"
	"encoding/json/v2"
	"net/http"
	"net/http/httputil"
	"path"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"starling/api/internal/web"
)

// What runs in sessions of another node is used through this one: a browser need
// reach no other. This node sees to what is its own, which is the origin at which
// pages are shown, who may talk to them from where, and its cookies; the owner
// decides who may use what, and knows where it leads.

// mostGoodGrants are remembered, those that were used last.
const mostGoodGrants = 1 << 12

// grantKey is a grant that was good at the session's owner when it was last shown.
// That opens nothing here: it says whose a request is to be counted.
type grantKey struct {
	session, connector string
	grant              [sha256.Size]byte
}

func keyOf(v *web.Context, grant string) grantKey {
	return grantKey{v.Param("uuid"), v.Param("connector"), sha256.Sum256([]byte(grant))}
}

// AcceptGrants notes what a browser shows for a connector of another node's session, or
// the link by which it asks for one, and reports whether there is any: then its owner
// says what that is good for, and the request need have no other caller.
func (s *Proxy) AcceptGrants(v *web.Context) bool {
	route := v.Path()
	if !ForPages(route) {
		return false
	}
	owner := s.OwnerOf(v)
	if owner == "" {
		return false
	}
	if route == EnterPath {
		v.Owner = owner
		return true
	}
	if v.Grants = GrantsShown(v); len(v.Grants) == 0 {
		return false
	}
	v.Owner = owner
	v.Entered = slices.ContainsFunc(v.Grants, func(grant string) bool { return s.GoodGrants.Contains(keyOf(v, grant)) })
	return true
}

// CountedAs is who is counted for what a request takes up here.
func CountedAs(v *web.Context) string {
	switch {
	case v.Caller.User != "":
		return v.Caller.User
	case v.Entered:
		return "connect/" + v.Param("uuid")
	}
	return "address/" + v.SourceAddress().String()
}

// toProgram prepares a request to what runs in a session: what the node that a browser
// asks must see to. done is true if that is all of the answer.
func (p *proxiedRequest) toProgram() (done bool, err error) {
	id, err := p.Uuid("uuid")
	if err != nil {
		return false, err
	}
	if p.Peer == "" { // otherwise that node has seen to it
		if err := p.proxy.Connectors.CheckOrigin(p.Context); err != nil {
			return false, err
		}
		if p.proxy.Connectors.RedirectToPages(p.Context, id) {
			return true, nil
		}
	}
	p.shown = p.proxy.Connectors.Pages.ShownAt(p.Context, id)
	prefix := p.shown.Prefix(id, p.Param("connector"))
	p.route = RelayRoute{
		Path: prefix, Origin: OriginOf(p.shown.Base), Prefix: prefix, PrivateCookie: IsGrantCookie, PrivateHeader: InternalHeader,
		KeepAuthorization: len(p.Grants) > 0 && !Bearer(p.Request()), Policy: p.shown.Policy,
	}
	return false, nil
}

// programHeaders are what the owner gets for a program: all but what is between the
// client and this node.
func (p *proxiedRequest) programHeaders(to *httputil.ProxyRequest) http.Header {
	h := to.Out.Header
	p.route.Hide(h)
	if own := h.Get("Authorization"); own != "" {
		h.Set(ProgramAuthorization, own)
		h.Del("Authorization")
	}
	h.Set(ClientHeader, ClientOf(p.Context))
	if p.shown.Alone {
		h.Set(AloneHeader, "1")
	}
	return h
}

// programAnswers makes the answer of a program that the client gets.
func (p *proxiedRequest) programAnswers(answer *http.Response) error {
	if p.Caller.User == "" { // then one of them it was
		for _, grant := range p.Grants {
			p.proxy.GoodGrants.Add(keyOf(p.Context, grant), struct{}{})
		}
	}
	if err := p.route.Answer(answer); err != nil {
		return badAnswer{err.Error()}
	}
	web.ClearSecurityHeaders(p.Header())
	return nil
}

// rewriteEntry makes of the owner's answer to a link what lets the browser in here: the
// owner chooses the grant, and nothing else of the cookie.
func (p *proxiedRequest) rewriteEntry(answer, kept http.Header) error {
	id, err := p.Uuid("uuid")
	if err != nil {
		return err
	}
	for _, cookie := range (&http.Response{Header: answer}).Cookies() {
		if IsGrantCookie(cookie.Name) && SecretLike(cookie.Value) {
			return LetIn(p.Context, kept, p.proxy.Connectors.Pages.ShownAt(p.Context, id), id, cookie.Value)
		}
	}
	return errNoGrant
}

// rewriteLink makes of the owner's link into a connector one that leads there by way of
// this node: the owner chooses the secret, and nothing else of it.
func (p *proxiedRequest) rewriteLink(body []byte) ([]byte, error) {
	id, err := p.Uuid("uuid")
	if err != nil {
		return nil, err
	}
	var link OneTimeLink
	if err := json.Unmarshal(body, &link); err != nil {
		return nil, badAnswer{"it can't be read: " + err.Error()}
	}
	at := "/sessions/" + id.String() + "/links/" + p.Param("connector") + "/"
	place, secret := path.Split(link.URL)
	if !SecretLike(secret) || !strings.HasSuffix(place, at) {
		return nil, errNoGrant
	}
	pages := p.proxy.Connectors.Pages
	link.URL, link.Sandboxed = pages.BaseOf(id, p.Param("connector"), p.Base)+at+secret, pages.Sandboxed()
	return json.Marshal(link, web.JSONOptions)
}

var errNoGrant = badAnswer{"its link doesn't lead to the job"}

// NewGrants remembers which grants were good, those that were used last.
func NewGrants() *lru.Cache[grantKey, struct{}] {
	cache, _ := lru.New[grantKey, struct{}](mostGoodGrants) // whose only error is a size below 1
	return cache
}
