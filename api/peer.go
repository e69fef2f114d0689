package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/auth"
	"starling/api/auth/exchange"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/federation/delegation"
	"starling/federation/identity"
	"starling/federation/peer"
)

// Mapping makes callers of this node of those on whose behalf another one asks.
type Mapping interface {
	Delegated(identity.Subject) (identity.Caller, error)
}

// peerVisit is the context key of a request of another node. It is this package's
// own, so that nothing that comes over the clients' port can set it.
type peerVisit struct{}

// Peer answers the requests of other nodes on behalf of their users: the same API,
// but for how the caller is established. It is for the line between the nodes,
// which says whose a request is (peer.PeerOf).
func (s *Server) Peer() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), peerVisit{}, true)))
	})
}

func fromPeer(r *http.Request) bool { return r.Context().Value(peerVisit{}) != nil }

// admitPeer establishes on whose behalf another node asks. Nothing is open to a
// node as such, and no role of one site is any at another.
func (s *Server) admitPeer(v *web.Context) error {
	r := v.Request()
	v.Peer = identity.NodeName(peer.PeerOf(r.Context()))
	if v.Peer == "" || peer.Newcomer(r.Context()) || s.Peers == nil || s.Mapping == nil {
		return &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Detail: "only nodes of the same federation may use this address"}
	}
	base, err := baseSaid(r.Header[web.BaseHeader])
	if err != nil {
		return err
	}
	if base != "" {
		v.Base = base
	}
	if r.Header.Get(delegation.Header) == "" && r.Header.Get("Authorization") == "" && forBrowsers(v) {
		return s.admitBrowser(v)
	}
	assertions, tokens := r.Header[http.CanonicalHeaderKey(delegation.Header)], r.Header["Authorization"]
	switch {
	case len(assertions) == 1 && len(tokens) == 0:
		v.Caller, err = s.delegated(r)
	case len(assertions) == 0 && len(tokens) == 1: // exchanged for one for this node
		v.Caller, err = s.exchanged(r)
		v.Caller.Via = []identity.NodeName{v.Peer}
	default:
		err = fmt.Errorf("%w: want one assertion (%s), or one token, and not both", delegation.ErrRefused, delegation.Header)
	}
	if err == nil && (v.Caller.User == "" || v.Caller.Has(identity.RoleBuiltIn)) {
		err = errors.New("nobody is asked for")
	}
	if err != nil {
		v.Caller = identity.Caller{}
		return s.disbelieved(r.Context(), v.Peer, err)
	}
	if err := s.settle(v); err != nil {
		return err
	}
	if v.Owner == "" {
		if granted, err := s.connectors.Granted(v); granted || err != nil {
			return err
		}
	}
	return s.confine(v)
}

// forBrowsers reports whether a request may be of a browser's, whose user its node
// doesn't know.
func forBrowsers(v *web.Context) bool {
	return proxy.ForPages(v.Path()) && (v.Path() == proxy.EnterPath || v.Request().Header.Get(proxy.GrantHeader) != "")
}

// admitBrowser lets in a browser at another node: by a link, or by what one has given
// it. Only the owner knows those, and nodes ask it at once: nothing goes further.
func (s *Server) admitBrowser(v *web.Context) error {
	v.Caller = identity.Caller{Via: []identity.NodeName{v.Peer}}
	if owner := s.proxy.OwnerOf(v); owner != "" {
		return &web.Fault{Status: http.StatusLoopDetected, Code: "loop", Detail: fmt.Sprintf("this belongs to %s, and not to %s", owner, s.Node)}
	}
	if v.Path() == proxy.EnterPath {
		return nil
	}
	granted, err := s.connectors.Granted(v)
	if err == nil && !granted {
		err = proxy.ErrGrant
	}
	return err
}

// delegated is the caller of whom an assertion tells, as this node sees him.
func (s *Server) delegated(r *http.Request) (identity.Caller, error) {
	subject, via, err := s.Peers.Delegated(r)
	if err != nil {
		return identity.Caller{}, err
	}
	caller, err := s.Mapping.Delegated(subject)
	caller.Via = via
	return caller, err
}

// exchanged is the caller for whom a peer has got a token.
func (s *Server) exchanged(r *http.Request) (identity.Caller, error) {
	run, err := exchange.RunOf(r.Header)
	if err != nil {
		return identity.Caller{}, fmt.Errorf("%w: %w", delegation.ErrRefused, err)
	}
	caller, err := s.Authenticator.Authenticate(r)
	if err != nil || run.IsZero() {
		return caller, err
	}
	if caller.Token.IsZero() || !caller.Has(identity.RoleUser) {
		return identity.Caller{}, fmt.Errorf("%w: only a user's token can be for the engine of a workflow", delegation.ErrRefused)
	}
	caller.Confine(run)
	return caller, nil
}

// disbelieved tells a node why not: 401 if it isn't believed, 403 if whom it speaks
// for may do nothing here.
func (s *Server) disbelieved(ctx context.Context, peer identity.NodeName, err error) error {
	switch {
	case errors.Is(err, delegation.ErrTooMany):
		return &web.Fault{Status: http.StatusTooManyRequests, Code: "limit", Detail: err.Error(), Retry: 30 * time.Second}
	case errors.Is(err, delegation.ErrRefused):
		s.Log.WarnContext(ctx, "a node is not believed on whose behalf it asks", "node", peer, "error", err)
		return &web.Fault{Status: http.StatusUnauthorized, Code: "unauthorized", Detail: err.Error(), Field: delegation.Header}
	}
	refusal := &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Detail: "node " + string(s.Node) + " does not take you: " + err.Error()}
	if errors.As(err, new(auth.Withheld)) {
		refusal.AskAt = s.BaseURL
	}
	return refusal
}

// baseSaid reads by what URL the client of a node reaches it, so that it gets URLs
// that it can use. The node could write whatever it likes into the answer by itself,
// so it is believed; but it must be a URL.
func baseSaid(said []string) (string, error) {
	if len(said) == 0 {
		return "", nil
	}
	base, err := url.Parse(said[0])
	if err != nil || len(said) > 1 || len(said[0]) > 512 || base.Scheme != "http" && base.Scheme != "https" || base.Host == "" || !web.PlainHost(base.Host) ||
		base.User != nil || base.ForceQuery || strings.ContainsAny(said[0], "?#\"<>\\ ") || strings.HasSuffix(said[0], "/") {
		return "", web.Invalid(web.BaseHeader, "want one http(s)://host[:port][/path]")
	}
	return said[0], nil
}

// Peers are the other nodes; see [proxy.Peers].
type Peers = proxy.Peers

// Authorizer says on whose behalf a request to another node is; see [proxy.Authorizer].
type Authorizer = proxy.Authorizer
