package web

import (
	"net"
	"net/http"
	"net/netip"
	"strings"

	"github.com/labstack/echo/v4"

	"starling/federation/outbound"
)

// ClientAddress finds the address that a request comes from. Unless proxies
// are configured that is the peer of the connection, whatever a header says.
func ClientAddress(proxies []netip.Prefix) echo.IPExtractor {
	if len(proxies) == 0 {
		return echo.ExtractIPDirect()
	}
	trust := []echo.TrustOption{
		echo.TrustLoopback(false), echo.TrustLinkLocal(false), echo.TrustPrivateNet(false),
	}
	for _, proxy := range proxies {
		proxy = proxy.Masked()
		trust = append(trust, echo.TrustIPRange(&net.IPNet{
			IP:   proxy.Addr().AsSlice(),
			Mask: net.CIDRMask(proxy.Bits(), proxy.Addr().BitLen()),
		}))
	}
	return echo.ExtractIPFromXFFHeader(trust...)
}

// FromProxy reports whether a request comes from a trusted proxy.
func (s *Service) FromProxy(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return false
	}
	for _, proxy := range s.Proxies {
		if proxy.Contains(peer.Addr().Unmap()) {
			return true
		}
	}
	return false
}

// PlainHost reports whether a forwarded host is a name or address, with or
// without a port, and nothing else.
func PlainHost(host string) bool {
	if len(host) > 255 {
		return false
	}
	for _, b := range []byte(host) {
		letter := b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= '0' && b <= '9'
		if !letter && !strings.ContainsRune(".-:[]", rune(b)) {
			return false
		}
	}
	return true
}

// Host is the host that the client asked, as far as it is known.
func (v *Context) Host() string { return v.Service.HostOf(v.Request()) }

// HostOf is the host that a request's client asked, as far as it is known.
func (s *Service) HostOf(r *http.Request) string {
	if host := r.Header.Get("X-Forwarded-Host"); host != "" && s.FromProxy(r) && PlainHost(host) {
		return host
	}
	return r.Host
}

// IsPrivate reports whether nobody on the way can read what is answered: the request
// came over TLS, to a trusted proxy in front at least, or from this machine.
func (v *Context) IsPrivate() bool {
	r := v.Request()
	if v.Peer != "" { // the line between the nodes is, but not necessarily what comes before
		return r.Header.Get(PrivateHeader) == "1"
	}
	if v.Local || r.TLS != nil {
		return true
	}
	if v.Service.FromProxy(r) {
		return r.Header.Get("X-Forwarded-Proto") == "https"
	}
	// One who forwards from this machine and isn't known may have it from anywhere.
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && from.Addr().Unmap().IsLoopback() && r.Header.Get("X-Forwarded-For") == "" && r.Header.Get("Forwarded") == ""
}

// SourceAddress is what counts as one address.
func (v *Context) SourceAddress() netip.Addr {
	from, _ := netip.ParseAddr(v.RealIP())
	return outbound.SourceOf(from)
}

// PrivateHeader says that the client reaches the node that asks on its behalf by a
// line that nobody else can read.
const PrivateHeader = "Starling-Private"
