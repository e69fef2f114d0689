// Package client speaks a node's HTTP API for the command line and the test tools: one
// method for each thing that a command needs, typed answers, and errors that
// say what to do.
//
// Requests are sent as the user wrote them, so that the node's complaints name
// the lines of her file. Answers are read as JSON, within bounds: a node is not
// trusted either.
package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/tracing"
	"starling/node/data/transfer"
)

// ProposalHeader names the proposal that pays for what is asked.
const ProposalHeader = "Starling-Proposal"

// maxAnswer bounds the size of an answer that is read into memory, in bytes: a
// page of a thousand sessions has some megabytes.
const maxAnswer = 64 << 20

// busyPatience is how long a user waits without a word for a node that has too many requests.
const busyPatience = 20 * time.Second

// CallsAtOnce is how many calls a command makes at a time, at most.
const CallsAtOnce = 64

// Client speaks to one node, and with FailOver to others when that one is down.
type Client struct {
	// Base is the node's URL, without a trailing slash.
	Base string
	// Token is asked for the bearer token to send, each time: it may be another one
	// by then. Nil, and "", send none.
	Token func(context.Context) (string, error)
	// LoginAt returns the tokens of the user's login for exactly the origin of another node; nil if she has none. A call
	// is repeated with them at a site that has withheld her role. If LoginAt is nil, none is.
	LoginAt func(node string) func(context.Context) (string, error)
	// Proposal pays; empty leaves it to the token.
	Proposal string
	// Reason says why jobs are cancelled or held.
	Reason string
	// Consistency is how the record is read: "strong" or "local"; empty leaves it to
	// the node.
	Consistency string
	// Timeout bounds each call, but for those that stream.
	Timeout time.Duration
	// Trace is that of all calls of this client, by which nodes' logs and records tell
	// what they have done for it.
	Trace identity.Trace
	// Window bounds the large files that it moves at a time.
	Window transfer.Window
	// IsTransfer has look-ups wait for a lost network as the files do, once the node has answered.
	IsTransfer bool
	// OnWait, if not nil, is told why a transfer waits.
	OnWait func(reason string)
	// OnWarning, if not nil, is told each warning about expiring files, or about a budget, that an answer has.
	OnWarning func(warning string)
	// DescribeKnown, if not nil, returns a suffix for the message of a Problem that has Known.
	DescribeKnown func(*Known) string

	http      *http.Client
	transport *http.Transport // of http
	copy      *notedCopy
	outage    *outage
	failover  *failover // nil: there is only Base

	bundled map[string]bundledJob // by their ids; see EachJob
}

// New returns a client of a node. The URL is checked here, so that a mistyped
// one is not taken for a node that is down.
func New(base string, timeout time.Duration) (*Client, error) {
	u, err := url.Parse(base)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("%q is not the URL of a node; write it as http://127.0.0.1:7733", base)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialContext = WithLocalhost(transport.DialContext)
	transport.MaxIdleConnsPerHost = CallsAtOnce
	transport.HTTP2 = Pings()
	c := &Client{
		Base:      strings.TrimRight(base, "/"),
		Timeout:   timeout,
		Trace:     tracing.Of(tracing.Begin(context.Background())),
		Window:    transfer.NewWindow(),
		transport: transport,
		copy:      new(notedCopy),
		outage:    new(outage),
		http: &http.Client{
			Transport: outbound.Patient{Next: newThrifty(transport), Longest: busyPatience},
			// An answer of 303 carries the document itself; there is no need to
			// ask again, and a token must not follow to another host.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	return c, nil
}

// Trust has the client believe these CAs of nodes that speak TLS.
func (c *Client) Trust(authorities *x509.CertPool) {
	c.transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities}
}

// DialWith replaces the machine's network.
func (c *Client) DialWith(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	c.transport.DialContext = dial
}

// Close ends idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// call is one request to the node.
type call struct {
	method, path string
	query        url.Values
	media        string // of the body
	body         []byte
	header       http.Header
	// stream is sent in the place of body, and has length bytes.
	stream io.Reader
	length int64
	// node, if not empty, is the URL of the only node that may get it.
	node string
}

// reply is an answer that has been read.
type reply struct {
	status int
	header http.Header
	body   []byte
}

// do makes a call and reads its answer. Answers of 400 and above are errors.
func (c *Client) do(ctx context.Context, what call) (*reply, error) {
	resp, body, err := c.exchange(ctx, what)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= 400 {
		p := c.problemOf(resp, body)
		if there := c.decider(what, p); there != nil {
			return there.do(ctx, what)
		}
		return nil, p
	}
	c.noteCopy(resp.Header)
	return &reply{resp.StatusCode, resp.Header, body}, nil
}

// exchange makes a call and reads its answer, whatever the status.
func (c *Client) exchange(ctx context.Context, what call) (resp *http.Response, body []byte, err error) {
	err = c.route(ctx, what, func(node string) (err error) {
		resp, body, err = c.exchangeAt(ctx, node, what)
		return err
	})
	return resp, body, err
}

func (c *Client) exchangeAt(ctx context.Context, node string, what call) (*http.Response, []byte, error) {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	resp, err := c.send(ctx, node, what)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	var read bytes.Buffer
	read.Grow(int(max(0, min(resp.ContentLength, maxAnswer))) + bytes.MinRead)
	if _, err := read.ReadFrom(io.LimitReader(resp.Body, maxAnswer+1)); err != nil {
		return nil, nil, unreachableAt(node, err, true)
	}
	body := read.Bytes()
	if len(body) > maxAnswer {
		return nil, nil, fmt.Errorf("the answer to %s %s has more than %d MiB", what.method, what.path, maxAnswer>>20)
	}
	return resp, body, nil
}

// read makes a call and decodes its answer, which is JSON.
func (c *Client) read(ctx context.Context, what call, into any) error {
	got, err := c.do(ctx, what)
	if c.IsTransfer && what.method == http.MethodGet && isOutage(err) && c.outage.followsAnswer() {
		retry := c.retry()
		retry.Temporary = isOutage
		err = retry.Do(ctx, func() (_ bool, err error) {
			got, err = c.do(ctx, what)
			return false, err
		})
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(got.body, into); err != nil {
		return fmt.Errorf("the node's answer can't be read: %w", err)
	}
	return nil
}

// authorize adds the token for a node to a request.
func (c *Client) authorize(r *http.Request, node string) error {
	source := c.Token
	if c.failover != nil && c.failover.Tokens[node] != nil {
		source = c.failover.Tokens[node]
	}
	if source == nil {
		return nil
	}
	token, err := source(r.Context())
	if err == nil && token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return err
}

// open makes a call whose answer is a stream; the caller closes it. Only ctx
// bounds it.
func (c *Client) open(ctx context.Context, what call) (*http.Response, error) {
	var resp *http.Response
	err := c.route(ctx, what, func(node string) (err error) {
		resp, err = c.send(ctx, node, what)
		return err
	})
	if err != nil {
		return nil, err
	}
	if resp.StatusCode < 300 {
		return resp, nil
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return nil, c.unreachable(err)
	}
	p := c.problemOf(resp, body)
	if there := c.decider(what, p); there != nil {
		return there.open(ctx, what)
	}
	return nil, p
}

func (c *Client) send(ctx context.Context, node string, what call) (*http.Response, error) {
	address := node + what.path
	if len(what.query) > 0 {
		address += "?" + what.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, what.method, address, bytes.NewReader(what.body))
	if err != nil {
		return nil, err
	}
	if what.stream != nil {
		req.Body, req.GetBody, req.ContentLength = io.NopCloser(what.stream), nil, what.length
	}
	req.Header.Set("Accept", "application/json")
	for name, values := range what.header {
		req.Header[name] = values
	}
	tracing.Send(tracing.Resume(ctx, c.Trace), req.Header)
	if what.media != "" {
		req.Header.Set("Content-Type", what.media)
	}
	if err := c.authorize(req, node); err != nil {
		return nil, err
	}
	if c.Proposal != "" {
		req.Header.Set(ProposalHeader, c.Proposal)
	}
	// The error doesn't show whether the request was sent: when a connection breaks, the transport may dial again.
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	resp, err := c.http.Do(req.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err != nil {
		return nil, unreachableAt(node, err, connected.Load())
	}
	if !fromProxy(resp) {
		c.outage.end()
	}
	if c.failover != nil && fromGateway(resp) {
		resp.Body.Close()
		return nil, unreachableAt(node, fmt.Errorf("its proxy answers %d %s", resp.StatusCode, http.StatusText(resp.StatusCode)), true)
	}
	if c.OnWarning != nil {
		for _, warning := range slices.Concat(resp.Header.Values("Starling-Expiry-Warning"), resp.Header.Values("Starling-Budget-Warning")) {
			c.OnWarning(warning)
		}
	}
	return resp, nil
}
