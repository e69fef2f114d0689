package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"starling/federation/outbound"
)

// Failover says where a client continues when its own node is unreachable.
type Failover struct {
	// Alternates are the URLs of other nodes, in the order in which they are tried. They get the user's token.
	Alternates []string
	// Tokens replace Client.Token at some of them.
	Tokens map[string]func(context.Context) (string, error)
	// Learn, if not nil, gets the alternates that the client's own node names, and returns those to use.
	Learn func(named []string) []string
	// OnSwitch is told when the client changes nodes.
	OnSwitch func(from, to string)
}

// failover is the state of a Failover.
type failover struct {
	Failover
	choosing chan struct{}          // a lock whose waiters can be cancelled; it guards Alternates
	current  atomic.Pointer[string] // nil before the first call
}

// probeTimeout is how long a node may take to answer GET / before the next is tried.
const probeTimeout = 5 * time.Second

// FailOver turns failover on. Call it before the first request.
func (c *Client) FailOver(f Failover) {
	c.failover = &failover{Failover: f, choosing: make(chan struct{}, 1)}
}

// OwnNode returns a client that asks only the node at Base.
func (c *Client) OwnNode() *Client {
	own := *c
	own.failover = nil
	return &own
}

// Current is the URL of the node that is in use.
func (c *Client) Current() string {
	if c.failover == nil {
		return c.Base
	}
	return *cmp.Or(c.failover.current.Load(), &c.Base)
}

// anyNode reports whether a call means the same at every node. Whatever isn't listed stays at the client's own.
func (what call) anyNode() bool {
	switch first, rest, _ := strings.Cut(strings.TrimPrefix(what.path, "/"), "/"); first {
	case "requests", "direct", "offersets", "sessions":
		return !what.query.Has("here")
	case "stores":
		return what.query.Has("node")
	case "uploads":
		return what.method != http.MethodDelete
	case "federation":
		return what.method == http.MethodGet && rest == "nodes"
	case "", "queue", "shares", "data", "software", "history", "charges", "accounts", "statements", "reports", "budgets", "allocations", "disputes", "audit":
		return what.method == http.MethodGet
	}
	return false
}

// repeatableAfter reports whether a call that has failed can go to another node, which doesn't know the first one's
// idempotency keys.
func (what call) repeatableAfter(err error) bool {
	harmless := what.method == http.MethodGet || what.method == http.MethodHead || what.path == "/requests"
	return what.stream == nil && (harmless || !lost(err))
}

// route tries a call at the node that it is for, and at another if that one is down.
func (c *Client) route(ctx context.Context, what call, try func(node string) error) error {
	if c.failover == nil || what.node != "" {
		return try(cmp.Or(what.node, c.Base))
	}
	if !what.anyNode() {
		err := try(c.Base)
		if down, is := errors.AsType[*Unreachable](err); is {
			down.note = "no other node can answer this in its place"
		}
		return err
	}
	// A probe comes first, since a submission can't go elsewhere once a hung node or its proxy has it.
	if c.failover.current.Load() == nil {
		c.choose(ctx, c.Base)
	}
	node := c.Current()
	err := try(node)
	down, is := errors.AsType[*Unreachable](err)
	if !is {
		return err
	}
	if down.note = c.choose(ctx, node); c.Current() == node || !what.repeatableAfter(err) {
		return err
	}
	return try(c.Current())
}

// choose keeps a node in use if it answers, and otherwise switches to the first that does. If none does, it says why.
func (c *Client) choose(ctx context.Context, node string) (why string) {
	f := c.failover
	select {
	case f.choosing <- struct{}{}:
		defer func() { <-f.choosing }()
	case <-ctx.Done():
		return ""
	}
	defer f.current.CompareAndSwap(nil, &node)
	if c.Current() != node || c.probe(ctx, node) == nil { // another call may have switched meanwhile
		return ""
	}
	for _, other := range slices.Concat([]string{c.Base}, f.Alternates) {
		if other == node || ctx.Err() != nil {
			continue
		}
		err := c.probe(ctx, other)
		if err == nil {
			f.current.Store(&other)
			f.OnSwitch(node, other)
			return ""
		}
		if refusal, is := errors.AsType[*Problem](err); is {
			why = fmt.Sprintf("%s can't stand in for it: %s", other, refusal.said())
		}
		why = cmp.Or(why, "no other node answers either")
	}
	return why
}

// probe checks that a node serves the user. A refusal by her own node counts as an answer: she should see it.
func (c *Client) probe(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	resp, body, err := c.exchangeAt(ctx, node, call{method: http.MethodGet, path: "/"})
	if err != nil {
		return err
	}
	var who Who
	serves := resp.StatusCode == http.StatusOK && json.Unmarshal(body, &who) == nil
	switch f := c.failover; {
	case node != c.Base && !serves:
		return c.problemOf(resp, body)
	case node == c.Base && serves && f.Learn != nil:
		f.Alternates = f.Learn(who.Alternates)
	}
	return nil
}

// fromGateway reports whether a proxy has answered in place of a node that is down.
func fromGateway(resp *http.Response) bool {
	return resp.StatusCode >= http.StatusBadGateway && resp.StatusCode <= http.StatusGatewayTimeout && outbound.FromProxy(resp)
}
