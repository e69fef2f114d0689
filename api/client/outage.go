package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"starling/node/data/transfer"
)

const (
	// maxOutage is how long transfers wait for the network: ten minutes, and time for a laptop to join it again.
	maxOutage = 11 * time.Minute
	// quietOutage is how long they wait without a word.
	quietOutage = 5 * time.Second
)

// Pings returns the settings by which a client gives up a dead connection of HTTP/2. Neither a machine that loses power nor
// a network that a laptop has left closes it, and all requests would go on using it.
func Pings() *http.HTTP2Config {
	const after = 15 * time.Second
	return &http.HTTP2Config{SendPingTimeout: after, PingTimeout: after}
}

// outage is a time without any answer of a node. All transfers of a client share it, so a thousand files wait no longer than one.
type outage struct {
	mu       sync.Mutex
	answered bool      // ever: a mistyped URL is not waited for
	since    time.Time // zero: the last request was answered
	told     bool
}

// end notes an answer of a node.
func (o *outage) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.answered = true
	o.since = time.Time{}
	o.told = false
}

func (o *outage) followsAnswer() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.answered
}

// pause notes a failure, and returns how long to wait before the next try; 0 if the failure counts as a try. The first one
// after an answer does, or a request that always breaks would be repeated for ever.
func (o *outage) pause(now time.Time) (pause time.Duration, tell bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.since.IsZero() {
		o.since = now
		return 0, false
	}
	lasted := now.Sub(o.since)
	if !o.answered || lasted > maxOutage {
		return 0, false
	}
	tell = !o.told && lasted > quietOutage
	o.told = o.told || tell
	return min(max(lasted/2, firstPause), lastPause), tell
}

// isOutage reports whether a request has found no way to the node, or to the issuer that renews its token.
func isOutage(err error) bool {
	if p, is := errors.AsType[*Problem](err); is {
		return p.fromProxy && passing(p)
	}
	return isUnreachable(err) || errors.Is(err, transfer.ErrStalled) || errors.Is(err, context.DeadlineExceeded) || errors.As(err, new(*net.OpError))
}

// awaitNetwork is transfer.Retry.Postponed for an outage.
func (c *Client) awaitNetwork(err error) time.Duration {
	if !isOutage(err) {
		return 0
	}
	pause, tell := c.outage.pause(time.Now())
	if tell && c.OnWait != nil {
		c.OnWait("the connection is lost, and has ten minutes to return")
	}
	return pause
}
