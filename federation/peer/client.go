package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

// Client makes requests to other nodes: http://NODE/peer/… reaches that node and
// no other, whatever answers at the address that find knows for it. Connections
// are kept for the next request, until there are other credentials: what is signed
// with a key must go out by a connection that proves it. The request's context
// bounds its time, the caller what it reads of the answer. A node that refuses is a
// *Refused in the error. Redirects are not followed: a node that could send requests
// elsewhere would speak with this node's name.
func (p *Port) Client(find func(node string) (address string, ok bool)) *http.Client {
	return &http.Client{
		Transport:     &caller{port: p, find: find, dialing: map[string]chan struct{}{}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Of the connections that a client makes to one node, so many are for requests that
// soon end, and so many for those that may last. So one kind leaves the other its own.
const (
	mostBrief   = 192
	MostLasting = 128
)

type lastingKey struct{}

// Lasting marks a request that may last, or become a connection of its own
// (Upgrade). The caller sees to it that there are no more than MostLasting to a node.
func Lasting(ctx context.Context) context.Context {
	return context.WithValue(ctx, lastingKey{}, true)
}

const (
	keepIdle          = time.Minute
	mostAnswerHeaders = 64 << 10 // bytes
)

// caller keeps the connections that were made with the same credentials.
type caller struct {
	port *Port
	find func(node string) (address string, ok bool)

	mu      sync.Mutex
	edition int // of the credentials
	kept    *pools
	dialing map[string]chan struct{} // by node, with a place for each call that is not greeted yet
}

// pools are the connections of one edition of the credentials.
type pools struct {
	brief, lasting *http.Transport
}

// RoundTrip is described at http.RoundTripper.
func (c *caller) RoundTrip(r *http.Request) (*http.Response, error) {
	kept := c.present()
	if r.Context().Value(lastingKey{}) != nil {
		return logCall(c.port.log, kept.lasting, r)
	}
	return logCall(c.port.log, kept.brief, r)
}

// present is what uses the present credentials. Requests under way go on with the
// old ones.
func (c *caller) present() *pools {
	edition := 0
	if c.port.credentials != nil {
		edition = c.port.credentials.Edition()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.kept == nil || edition != c.edition {
		if c.kept != nil {
			c.kept.brief.CloseIdleConnections()
			c.kept.lasting.CloseIdleConnections()
		}
		c.edition = edition
		c.kept = &pools{c.transport(mostBrief), c.transport(MostLasting)}
	}
	return c.kept
}

// ErrUnknownNode is the error of calling a node that neither gossip nor the log knows.
var ErrUnknownNode = errors.New("no node of this name is known")

func (c *caller) dial(ctx context.Context, node string) (net.Conn, error) {
	address, ok := c.find(node)
	if !ok {
		return nil, fmt.Errorf("call %s: %w", node, ErrUnknownNode)
	}
	places := c.dialsTo(node)
	select {
	case places <- struct{}{}:
		defer func() { <-places }()
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(c.port.patience):
		return nil, fmt.Errorf("call %s: %d earlier calls are not answered yet: %w", node, maxDials, os.ErrDeadlineExceeded)
	}
	return c.port.dial(ctx, protocolHTTP, node, address)
}

// maxDials keeps a burst of requests within what the other node's gate admits, and leaves room for gossip and Raft.
const maxDials = mostWaitingFromOne * 3 / 4

func (c *caller) dialsTo(node string) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.dialing[node] == nil {
		c.dialing[node] = make(chan struct{}, maxDials)
	}
	return c.dialing[node]
}

// transport makes so many connections to a node. One that was upgraded is not
// counted any more.
func (c *caller) transport(most int) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, host string) (net.Conn, error) {
			node, _, err := net.SplitHostPort(host)
			if err != nil {
				return nil, err
			}
			return c.dial(ctx, node)
		},
		DialTLSContext: func(context.Context, string, string) (net.Conn, error) {
			return nil, fmt.Errorf("requests to nodes are written http://NODE/…: the line is private already")
		},
		DisableCompression:     true,
		MaxConnsPerHost:        most,
		MaxIdleConnsPerHost:    most, // a new one costs three round trips
		IdleConnTimeout:        keepIdle,
		MaxResponseHeaderBytes: mostAnswerHeaders,
	}
}
