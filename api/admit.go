package api

import (
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/wes"
	"starling/federation/identity"
	"starling/node/data/transfer"
)

// admit is the one place in which a request's origin and caller are
// established, and counted.
func (s *Server) admit(v *web.Context) error {
	refusal := s.establish(v)
	if v.Peer == "" {
		transfer.CountAs(v.Request().Context(), v.Caller.User)
	}
	if err := s.throttle.check(v, refusal); err != nil {
		return err
	}
	return refusal
}

func (s *Server) establish(v *web.Context) error {
	r := v.Request()
	v.Base = s.BaseURL
	if caller, ok := r.Context().Value(localCaller{}).(identity.Caller); ok {
		v.Caller, v.Local = caller, true
		if !caller.Has(identity.RoleBuiltIn) { // whose work is this node's
			v.Owner = s.proxy.OwnerOf(v)
		}
		return nil
	}
	if len(r.URL.RawQuery) > s.Limits.Query {
		return &web.Fault{Status: http.StatusRequestURITooLong, Code: "too-long",
			Detail: "the query has more than " + strconv.Itoa(s.Limits.Query) + " bytes"}
	}
	if fromPeer(r) {
		return s.admitPeer(v)
	}
	if s.connectors.Pages.At(v.Host()) && !proxy.ForPages(v.Path()) && proxy.FromBrowser(r) {
		return &web.Fault{Status: http.StatusMisdirectedRequest, Code: "wrong-host", Field: "Host",
			Detail: "this host serves only pages of jobs; the API is at " + s.BaseURL}
	}
	if s.Dev && !s.ownHost(r.Host) && !s.connectors.Pages.At(r.Host) {
		return &web.Fault{Status: http.StatusMisdirectedRequest, Code: "wrong-host", Field: "Host",
			Detail: "a development node answers only to localhost, loopback addresses and the host of its own --url"}
	}
	if err := s.checkOrigin(v); err != nil {
		return err
	}
	v.Base = s.baseOf(r)
	far := s.proxy.AcceptGrants(v)
	// WES's service-info says how to get a token, and counts the runs of a caller who has one.
	personal := v.Path() == wes.InfoPath && (len(r.Header["Authorization"]) > 0 || s.Dev)
	if s.ruleOf(v).public && !personal {
		return nil
	}
	if granted, err := s.connectors.Granted(v); granted || err != nil {
		return err
	}
	if err := s.known(v); err != nil {
		if far { // then its owner says what the grants are good for
			v.Caller = identity.Caller{}
			v.Header().Del("WWW-Authenticate")
			return nil
		}
		return err
	}
	return nil
}

// known finds the caller, who may ask this.
func (s *Server) known(v *web.Context) error {
	if err := s.identify(v); err != nil {
		return err
	}
	return s.confine(v)
}

// ownHost reports whether a Host header names this development node.
func (s *Server) ownHost(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	if base, err := url.Parse(s.BaseURL); err == nil && strings.EqualFold(name, base.Hostname()) {
		return true
	}
	if strings.EqualFold(name, "localhost") {
		return true
	}
	address, err := netip.ParseAddr(name)
	return err == nil && address.IsLoopback()
}

// baseOf is what URLs in the answer begin with: the configured base, unless a
// proxy that is trusted says by which host and scheme the client came.
func (s *Server) baseOf(r *http.Request) string {
	host := r.Header.Get("X-Forwarded-Host")
	if host == "" || !s.FromProxy(r) || !web.PlainHost(host) {
		return s.BaseURL
	}
	base, err := url.Parse(s.BaseURL)
	if err != nil {
		return s.BaseURL
	}
	base.Host = host
	if proto := r.Header.Get("X-Forwarded-Proto"); proto == "http" || proto == "https" {
		base.Scheme = proto
	}
	return base.String()
}
