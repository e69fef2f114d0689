package outbound

import (
	"cmp"
	"crypto/x509"
	"net"
	"time"
)

// Options of a client. A zero value means the default that is named, or else
// that there is no bound.
type Options struct {
	// Allow are addresses of the node's own network, or ports of other protocols,
	// that may be reached all the same (outbound.allow).
	Allow Ranges
	// AllowKey names that setting in messages. Default: outbound.allow.
	AllowKey string
	// AllowPrivate opens all of the node's own machine and network: for
	// development.
	AllowPrivate bool
	// PrivateKey is the setting that does so for this client alone, for messages. Default:
	// AllowKey, which opens an address to the requests of all users.
	PrivateKey string
	// Proxy is the way to all servers but its exceptions.
	Proxy Proxy
	// HTTPS refuses everything else, http included.
	HTTPS bool
	// HTTP1 gives each request a connection of its own, which HTTP/2 doesn't.
	HTTP1 bool
	// RootCAs are the authorities of servers' certificates; nil: the system's.
	RootCAs *x509.CertPool
	// Redirects is how many a server may make of one request; 0: none.
	Redirects int
	// Connect is how long connecting may take, and the TLS handshake as long again:
	// 10 s. Headers is how long the beginning of an answer may take: 30 s. Whole
	// bounds a request with the body of its answer.
	Connect, Headers, Whole time.Duration
	// MaxHeader is the largest header of an answer, in bytes: 64 KiB. MaxBody is
	// the largest body.
	MaxHeader, MaxBody int64
	// Patience is how long a request may wait where a server says when it wants to be asked again
	// (Retry-After); 0: its answer is taken as it is.
	Patience time.Duration
	// Now is by what servers' certificates are good; nil: time.Now.
	Now func() time.Time
	// Resolver finds addresses; nil: the machine's.
	Resolver *net.Resolver
}

func (o Options) complete() Options {
	o.Connect = cmp.Or(o.Connect, 10*time.Second)
	o.Headers = cmp.Or(o.Headers, 30*time.Second)
	o.MaxHeader = cmp.Or(o.MaxHeader, 64<<10)
	return o
}
