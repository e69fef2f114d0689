package client

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"
)

// Names below .localhost resolve to this machine, as in RFC 6761 and in browsers; few resolvers do
// that. So several nodes on one machine can have their own names, such as uksrc.localhost:7711.

// DialFunc is how connections are made.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// lookup bounds how long a resolver is asked for a name that it should not be asked for.
const lookup = 2 * time.Second

// WithLocalhost makes connections as the dialer does, but those to names below .localhost to
// this machine. Among containers such a name may be another one's: where nobody listens
// here, the resolver is asked after all.
func WithLocalhost(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil || !below(host) {
			return dial(ctx, network, address)
		}
		var refused error
		for _, own := range []string{"127.0.0.1", "::1"} {
			conn, err := dial(ctx, network, net.JoinHostPort(own, port))
			if err == nil {
				return conn, nil
			}
			refused = errors.Join(refused, err)
		}
		found, cancel := context.WithTimeout(ctx, lookup)
		defer cancel()
		addresses, err := net.DefaultResolver.LookupHost(found, host)
		if err != nil {
			return nil, refused
		}
		for _, other := range addresses {
			conn, err := dial(ctx, network, net.JoinHostPort(other, port))
			if err == nil {
				return conn, nil
			}
			refused = err
		}
		return nil, refused
	}
}

func below(host string) bool {
	return strings.HasSuffix(strings.ToLower(strings.TrimSuffix(host, ".")), ".localhost")
}
