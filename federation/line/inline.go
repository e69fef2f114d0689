package line

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"sync"
	"time"
)

type inlineKey struct{}

// Inline marks a request that soon ends, and has the time to make a connection of its own.
// If it is a GET, the caller's goroutine may then send it and read its answer. http.Transport
// has two others for that, and on an idle node it takes longer to wake their threads than to
// send the request. Its answer must repeat its X-Request-Id.
func Inline(ctx context.Context) context.Context {
	return context.WithValue(ctx, inlineKey{}, true)
}

// inline keeps one connection to each node. That is enough: where requests overlap, threads
// are awake.
type inline struct {
	dial func(ctx context.Context, node string) (net.Conn, error)

	mu      sync.Mutex
	kept    map[string]*keptConn // by node; nil while it is in use
	retired bool                 // nothing is kept any more
}

// keptConn is a connection that nobody reads between requests.
type keptConn struct {
	net.Conn
	limit  io.LimitedReader // below in
	in     *bufio.Reader
	out    *bufio.Writer
	expiry *time.Timer // closes it when it has long been idle
}

// requestID ties an answer to its request. Since nobody reads in between, an answer too many
// would otherwise be taken for the next, and each of those after it go to the wrong user.
const requestID = "X-Request-Id"

// errDeclined says that a request is left to http.Transport.
var errDeclined = errors.New("not made inline")

// roundTrip is as described at http.RoundTripper, or returns errDeclined.
func (i *inline) roundTrip(r *http.Request) (*http.Response, error) {
	ctx, node := r.Context(), r.URL.Hostname()
	if !suitsInline(r) {
		return nil, errDeclined
	}
	conn, free := i.take(node)
	if !free {
		return nil, errDeclined
	}
	reused := conn != nil
	if !reused {
		dialled, err := i.dial(ctx, node)
		if err != nil {
			i.release(node, nil)
			return nil, err
		}
		conn = &keptConn{Conn: dialled, limit: io.LimitedReader{R: dialled}, out: bufio.NewWriter(dialled)}
		conn.in = bufio.NewReader(&conn.limit)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	end := func(reusable bool) {
		if stop() && reusable && conn.in.Buffered() == 0 {
			i.release(node, conn)
			return
		}
		_ = conn.Close()
		i.release(node, nil)
	}
	answer, begun, err := conn.ask(r)
	if err != nil {
		end(false)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case reused && !begun: // the other end had closed it
			return nil, errDeclined
		}
		return nil, fmt.Errorf("ask %s: %w", node, err)
	}
	if reused && answer.Header.Get(requestID) != r.Header.Get(requestID) {
		end(false)
		return nil, errDeclined
	}
	answer.Body = &inlineBody{ctx: ctx, body: answer.Body, whole: answer.Body == http.NoBody, end: func(whole bool) {
		end(whole && !answer.Close && answer.StatusCode != http.StatusSwitchingProtocols)
	}}
	return answer, nil
}

func suitsInline(r *http.Request) bool {
	return r.Context().Value(inlineKey{}) != nil && r.Context().Err() == nil && r.URL.Scheme == "http" &&
		r.Method == http.MethodGet && (r.Body == nil || r.Body == http.NoBody) && r.Header.Get(requestID) != ""
}

// take has the caller use the connection to a node, or make it if that is nil, until release.
func (i *inline) take(node string) (conn *keptConn, free bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	conn, there := i.kept[node]
	if there && conn == nil {
		return nil, false
	}
	i.kept[node] = nil
	if there && !conn.expiry.Stop() {
		return nil, true
	}
	return conn, true
}

// release keeps a connection for the next request, unless it is nil.
func (i *inline) release(node string, conn *keptConn) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if conn == nil {
		delete(i.kept, node)
		return
	}
	idle := keepIdle
	if i.retired {
		idle = 0
	}
	conn.expiry = time.AfterFunc(idle, func() { _ = conn.Close() })
	i.kept[node] = conn
}

// retire has all connections expire, as soon as they are not in use.
func (i *inline) retire() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.retired = true
	for node, conn := range i.kept {
		if conn != nil {
			conn.expiry.Reset(0)
			delete(i.kept, node)
		}
	}
}

// ask sends a request and reads the headers of its answer. begun reports whether anything came.
func (c *keptConn) ask(r *http.Request) (answer *http.Response, begun bool, err error) {
	if err := errors.Join(r.Write(c.out), c.out.Flush()); err != nil {
		return nil, false, err
	}
	c.limit.N = mostAnswerHeaders
	for {
		answer, err = http.ReadResponse(c.in, r)
		switch {
		case err != nil && c.limit.N == 0:
			return nil, true, fmt.Errorf("the headers of its answer have more than %d bytes", mostAnswerHeaders)
		case err != nil:
			return nil, c.limit.N < mostAnswerHeaders, err
		case answer.StatusCode >= http.StatusOK || answer.StatusCode == http.StatusSwitchingProtocols: // others come before the answer
			c.limit.N = math.MaxInt64
			return answer, true, nil
		}
	}
}

// inlineBody gives its connection up when it is closed. It is for one goroutine.
type inlineBody struct {
	ctx   context.Context
	body  io.Reader // whose own Close would read all the rest
	whole bool      // it was read to its end
	end   func(whole bool)
}

// Read is described at io.Reader.
func (b *inlineBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	if err == io.EOF {
		b.whole = true
	} else if err != nil && b.ctx.Err() != nil {
		err = context.Cause(b.ctx)
	}
	return n, err
}

// Close is described at io.Closer. A second one does nothing.
func (b *inlineBody) Close() error {
	if b.end != nil {
		b.end(b.whole)
		b.end = nil
	}
	return nil
}
