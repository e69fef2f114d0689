package proxy

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"starling/federation/outbound"
)

// RelayRoute is the way of one request.
type RelayRoute struct {
	// Scheme, To and Path are where the program is: http or https, its address,
	// and a path that begins and ends with a slash.
	Scheme string
	To     netip.AddrPort
	Path   string
	// Origin and Prefix are how it is seen: "https://broker.example.org", and a
	// path that begins and ends with a slash.
	Origin string
	Prefix string
	// Rest is the request's path below Prefix, escaped.
	Rest string
	// Instead is where the program is looked for if it has nothing at this path, unless it
	// is "".
	Instead string
	// Client is the address of the sender.
	Client string
	// Private reports whether a cookie, by its name, or a header is ours.
	PrivateCookie func(name string) bool
	PrivateHeader func(name string) bool
	// KeepAuthorization passes the header Authorization on: it is the program's.
	KeepAuthorization bool
	// Authorization replaces the header of this name, unless it is "": the program wants to see
	// it, and its users don't know it.
	Authorization string
	// Policy is added as Content-Security-Policy, unless it is "".
	Policy string
	// Failed answers the client when the program can't be reached.
	Failed func(error)
}

// RelayLimits bound what one relayed request may cost. What is zero is not bounded.
type RelayLimits struct {
	Dial    time.Duration // to connect, TLS included
	Headers time.Duration // from the request's end to the beginning of the answer
	Idle    time.Duration // without a byte in either direction
	// HeaderBytes is the size of the answer's header.
	HeaderBytes int64
}

// Relay leads a request along a route. It returns when the answer has ended, or
// the request's context; a WebSocket ends with either.
func Relay(w http.ResponseWriter, r *http.Request, route RelayRoute, limits RelayLimits) {
	transport := route.transport(limits)
	defer transport.CloseIdleConnections()
	proxy := httputil.ReverseProxy{
		Rewrite:        route.rewrite,
		ModifyResponse: route.Answer,
		Transport:      final{transport, r.Context()},
		FlushInterval:  -1, // at once: who streams wants it seen
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			route.Failed(err)
		},
		ErrorLog: log.New(io.Discard, "", 0), // or a program could fill the node's
	}
	proxy.ServeHTTP(w, r)
}

// final has final answers only: what a program sends before, and how often, is no
// client's affair, and net/http's proxy would clear the client's headers for each.
type final struct {
	http.RoundTripper
	ctx context.Context // without the proxy's trace
}

func (f final) RoundTrip(r *http.Request) (*http.Response, error) {
	return f.RoundTripper.RoundTrip(r.WithContext(f.ctx))
}

// transport connects to the route's address and to no other, anew for each
// request: an address may belong to somebody else a moment later.
func (route RelayRoute) transport(limits RelayLimits) *http.Transport {
	dialer := &net.Dialer{
		Timeout: limits.Dial,
		ControlContext: func(_ context.Context, _, target string, _ syscall.RawConn) error {
			to, err := netip.ParseAddrPort(target)
			if err != nil || outbound.PlainAddress(to.Addr()) != outbound.PlainAddress(route.To.Addr()) || to.Port() != route.To.Port() ||
				outbound.NeverAllowed(outbound.PlainAddress(to.Addr())) {
				return fmt.Errorf("%s is not where this connector leads", target)
			}
			return nil
		},
	}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, route.To.String())
			if err != nil {
				return nil, err
			}
			return &idleConn{Conn: conn, idle: limits.Idle}, nil
		},
		DisableKeepAlives:      true,
		DisableCompression:     true,
		TLSHandshakeTimeout:    limits.Dial,
		ResponseHeaderTimeout:  limits.Headers,
		MaxResponseHeaderBytes: limits.HeaderBytes,
		// A program in a session has no name that a certificate could be for; it
		// is known by its address, in the site's own network.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}
}

// host is the program's own name for itself.
func (route RelayRoute) host() string { return route.To.String() }

// prefix is how X-Forwarded-Prefix has it: without the slash at the end.
func (route RelayRoute) prefix() string { return strings.TrimSuffix(route.Prefix, "/") }
