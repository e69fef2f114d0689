package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/net/idna"
)

// Proxy is a site's HTTP proxy. The zero value is none.
type Proxy struct {
	URL string
	// Exceptions are reached directly, and written as in the variable no_proxy.
	Exceptions []string
}

const (
	// lookupTimeout is short, since a site behind a proxy may have no name server for the internet.
	lookupTimeout = 2 * time.Second
	// unresolvedFor is how long a name isn't looked up again after that.
	unresolvedFor = time.Minute
	maxUnresolved = 1000
)

// proxied sends requests through a proxy. The proxy connects to the server, so a request is judged before it is sent.
type proxied struct {
	Options
	direct, next *http.Transport

	mu         sync.Mutex
	unresolved map[string]time.Time
}

func (o Options) throughProxy() *proxied {
	p := &proxied{Options: o, direct: o.transport(), next: o.transport(), unresolved: map[string]time.Time{}}
	config := httpproxy.Config{HTTPProxy: o.Proxy.URL, HTTPSProxy: o.Proxy.URL, NoProxy: strings.Join(o.Proxy.Exceptions, ",")}
	choose := config.ProxyFunc()
	p.next.Proxy = func(r *http.Request) (*url.URL, error) { return choose(r.URL) }
	p.next.DialContext, p.next.OnProxyConnectResponse = p.dial, checkTunnel
	return p
}

// RoundTrip implements http.RoundTripper.
func (p *proxied) RoundTrip(r *http.Request) (*http.Response, error) {
	proxy, err := p.next.Proxy(r)
	if err == nil && proxy == nil {
		return p.direct.RoundTrip(r)
	}
	if err := p.judgeServer(r.Context(), r.URL); err != nil {
		return nil, unsent(r, named(err, r.URL.Host))
	}
	if r.URL.Scheme == "http" { // the proxy may have an older version of the file
		r = r.Clone(r.Context())
		r.Header.Set("Cache-Control", "no-cache")
	}
	answer, err := p.next.RoundTrip(r)
	if err == nil && r.URL.Scheme == "http" && isProxyRefusal(answer) {
		_ = answer.Body.Close()
		return nil, proxyRefusal(r.URL.Host, answer)
	}
	return answer, err
}

// isProxyRefusal tells a proxy's own refusal from one that it passes on, by squid's header or that of RFC 9209.
func isProxyRefusal(answer *http.Response) bool {
	isMarked := answer.Header.Get("X-Squid-Error") != "" || strings.Contains(answer.Header.Get("Proxy-Status"), "error=")
	return answer.StatusCode == http.StatusProxyAuthRequired || answer.StatusCode == http.StatusForbidden && isMarked
}

func proxyRefusal(host string, answer *http.Response) error {
	return &Refusal{Host: host, Why: fmt.Sprintf("is refused by the site's proxy (status %d); ask the site's operator", answer.StatusCode)}
}

// CloseIdleConnections makes http.Client.CloseIdleConnections work.
func (p *proxied) CloseIdleConnections() {
	p.direct.CloseIdleConnections()
	p.next.CloseIdleConnections()
}

func (p *proxied) dial(ctx context.Context, network, proxy string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: p.Connect, Resolver: p.Resolver}).DialContext(ctx, network, proxy)
	if err != nil { // not wrapped, or an unknown name would pass for the user's mistake
		return nil, errors.New("the site's proxy (outbound.proxy): " + Plain(err).Error())
	}
	return conn, nil
}

func checkTunnel(_ context.Context, _ *url.URL, connect *http.Request, answer *http.Response) error {
	switch answer.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusForbidden, http.StatusProxyAuthRequired:
		return proxyRefusal(connect.Host, answer)
	}
	return fmt.Errorf("the site's proxy can't connect to %s (status %d)", connect.Host, answer.StatusCode)
}

// localName matches the names that a proxy would take for a machine of its own network, or for an address such as 0x7f.1.
var localName = regexp.MustCompile(`^[^.]*$|\.(localhost|local|internal|\d+|0x[0-9a-f]*)$`)

// judgeServer applies the rules to all that this machine knows of a server.
func (p *proxied) judgeServer(ctx context.Context, u *url.URL) error {
	host := u.Hostname()
	if ascii, err := idna.Lookup.ToASCII(host); err == nil { // as the proxy gets it
		host = ascii
	}
	host = strings.TrimRight(strings.ToLower(host), ".")
	addresses := p.resolve(ctx, host)
	for _, address := range addresses {
		if err := p.judge(net.JoinHostPort(address.Unmap().String(), portOf(u))); err != nil {
			return err
		}
	}
	port, err := strconv.ParseUint(portOf(u), 10, 16)
	switch {
	case len(addresses) > 0:
		return nil
	case localName.MatchString(host):
		return &Refusal{Why: "is not a public name; give the server's full name"}
	case err != nil || foreign(uint16(port)):
		return &Refusal{Why: "is a port of another protocol than HTTP"}
	}
	return ctx.Err()
}

// resolve returns no address if only the proxy can tell.
func (p *proxied) resolve(ctx context.Context, host string) []netip.Addr {
	p.mu.Lock()
	failed := p.unresolved[host]
	p.mu.Unlock()
	if time.Since(failed) < unresolvedFor {
		return nil
	}
	lookup, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := p.Resolver.LookupNetIP(lookup, "ip", host)
	if err != nil && ctx.Err() == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.unresolved) == maxUnresolved {
			clear(p.unresolved)
		}
		p.unresolved[host] = time.Now()
	}
	return addresses
}
