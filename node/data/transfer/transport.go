package transfer

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"sync"
	"time"
)

const (
	// nearby is the round trip below which one connection is as fast as a disk.
	nearby = 5 * time.Millisecond
	// unsplitFor is how long uploads use one connection after further ones didn't reach a server, as behind a proxy that
	// buffers requests.
	unsplitFor = time.Hour
)

// Transport moves large bodies to and from a distant Server over several connections. Callers see ordinary requests and
// answers. With a server that is near, or is no Server, it does nothing.
type Transport struct {
	next    http.RoundTripper
	streams func() http.RoundTripper

	mu    sync.Mutex
	hosts map[string]*host
}

// host is what a Transport knows of a server.
type host struct {
	near         bool      // it has once answered in less than nearby
	joins        bool      // by its last answer
	unsplitUntil time.Time // for uploads
	streams      int       // further ones that are open
}

// NewTransport sends requests by next, and further streams by a transport that gives each a connection of its own.
func NewTransport(next, streams http.RoundTripper) *Transport {
	return &Transport{next: next, streams: func() http.RoundTripper { return streams }, hosts: map[string]*host{}}
}

// Over is NewTransport for a transport that may speak HTTP/2, which would put all streams on one connection. Further
// streams use HTTP/1.1, with the settings that next has when the first is opened.
func Over(next *http.Transport) *Transport {
	t := NewTransport(next, nil)
	t.streams = sync.OnceValue(func() http.RoundTripper {
		streams := next.Clone()
		streams.ForceAttemptHTTP2, streams.TLSNextProto = false, map[string]func(string, *tls.Conn) http.RoundTripper{}
		if streams.TLSClientConfig != nil {
			streams.TLSClientConfig.NextProtos = nil
		}
		streams.MaxIdleConnsPerHost = maxStreamsEach + FilesAtOnce
		return streams
	})
	return t
}

// CloseIdleConnections makes http.Client.CloseIdleConnections work.
func (t *Transport) CloseIdleConnections() {
	for _, next := range []http.RoundTripper{t.next, t.streams()} {
		(&http.Client{Transport: next}).CloseIdleConnections()
	}
}

// with calls use with what is known of a request's server.
func (t *Transport) with(r *http.Request, use func(*host)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.hosts[r.URL.Host] == nil {
		t.hosts[r.URL.Host] = new(host)
	}
	use(t.hosts[r.URL.Host])
}

// known leaves no entry, since users may name any host.
func (t *Transport) known(r *http.Request) host {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *cmp.Or(t.hosts[r.URL.Host], new(host))
}

// reserve takes up to so many of the streams to a request's server.
func (t *Transport) reserve(r *http.Request, wanted int) (n int, release func()) {
	t.with(r, func(h *host) {
		if !h.near {
			n = min(wanted, maxStreamsEach-h.streams)
			h.streams += n
		}
	})
	return n, func() { t.with(r, func(h *host) { h.streams -= n }) }
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	known := t.known(r)
	if known.near || r.Header.Get("Upgrade") != "" {
		return t.next.RoundTrip(r)
	}
	r = r.Clone(r.Context())
	removePartHeaders(r.Header)
	r.Header.Set(acceptHeader, "1")
	if r.ContentLength >= minSplit && known.joins && !time.Now().Before(known.unsplitUntil) {
		n, release := t.reserve(r, maxStreams)
		if n > 0 {
			defer release()
			return t.upload(r, n)
		}
	}
	resp, err := t.ask(r)
	if err != nil {
		return nil, err
	}
	if id, size, found := parseBody(resp.Header); found && r.Method == http.MethodGet {
		resp.Body, resp.ContentLength, resp.TransferEncoding = t.download(r, resp.Body, id, size), size, nil
		setLength(resp.Header, size)
	}
	removePartHeaders(resp.Header)
	return resp, nil
}

// ask sends a request, and learns from its answer.
func (t *Transport) ask(r *http.Request) (*http.Response, error) {
	began, next := time.Now(), t.next
	if r.Context().Value(ownConnectionKey{}) != nil {
		next = t.streams()
	}
	resp, err := next.RoundTrip(r)
	if err == nil {
		t.with(r, func(h *host) {
			h.near, h.joins = h.near || time.Since(began) < nearby, resp.Header.Get(acceptHeader) != ""
		})
	}
	return resp, err
}

// streamRequest asks for a further stream. It has the URL of its body's request, so that proxies treat both alike.
func streamRequest(ctx context.Context, of *http.Request, method, id string) *http.Request {
	r := &http.Request{Method: method, URL: of.URL, Host: of.Host, Header: http.Header{streamHeader: {id}}}
	if token := of.Header.Get("Authorization"); token != "" {
		r.Header.Set("Authorization", token)
	}
	return r.WithContext(ctx)
}

// download joins an answer's body with further streams. One that is refused is done without.
func (t *Transport) download(r *http.Request, first io.ReadCloser, id string, size int64) io.ReadCloser {
	ctx, cancel := context.WithCancel(r.Context())
	var running sync.WaitGroup
	j := newJoiner(size)
	in := j.add()
	running.Go(func() { _ = j.receive(in, first) }) // Read reports what is missing
	n, release := t.reserve(r, maxStreams-1)
	for range n {
		in := j.add()
		running.Go(func() {
			body := t.openStream(ctx, r, id)
			defer body.Close()
			_ = j.receive(in, body)
		})
	}
	end := sync.OnceFunc(func() {
		j.stop(cmp.Or(context.Cause(ctx), http.ErrBodyReadAfterClose))
		cancel()
		first.Close()
		running.Wait()
		release()
	})
	unwatch := context.AfterFunc(ctx, end)
	return joinedBody{j, func() { unwatch(); end() }}
}

// openStream returns an empty body if the server gives no further stream.
func (t *Transport) openStream(ctx context.Context, of *http.Request, id string) io.ReadCloser {
	resp, err := t.streams().RoundTrip(streamRequest(ctx, of, http.MethodGet, id))
	if err != nil {
		return http.NoBody
	}
	if resp.Header.Get(streamHeader) != id {
		resp.Body.Close()
		return http.NoBody
	}
	return resp.Body
}

type joinedBody struct {
	io.Reader
	close func()
}

func (b joinedBody) Close() error { b.close(); return nil }

var errPartsLost = errors.New("the connection broke before all parts of the body had arrived")

// upload sends a request without its body, which follows in n streams.
func (t *Transport) upload(r *http.Request, n int) (*http.Response, error) {
	// The request's context lasts as long as its answer is read.
	asking, endRequest := context.WithCancelCause(r.Context())
	sending, endStreams := context.WithCancel(asking)
	id, parts := rand.Text(), newSplitter(r.Body, r.ContentLength, func(err error) {
		if sending.Err() == nil {
			endRequest(err)
		}
	})
	var running sync.WaitGroup
	for range n {
		running.Go(func() { t.sendStream(sending, r, id, parts) })
	}
	head := r.Clone(asking)
	head.Body, head.GetBody, head.ContentLength = http.NoBody, nil, 0
	head.Header.Set(bodyHeader, formatBody(id, r.ContentLength))
	head.Header.Set("Content-Encoding", strings.Join(append(r.Header.Values("Content-Encoding"), partsEncoding), ","))
	resp, err := t.ask(head)
	endStreams()
	r.Body.Close()
	running.Wait()
	if err != nil {
		err = cmp.Or(context.Cause(asking), err)
		endRequest(nil)
		return nil, err
	}
	body := resp.Body
	resp.Body = joinedBody{body, func() { body.Close(); endRequest(nil) }}
	failure := resp.Header.Get(failureHeader)
	// A proxy's timeout for the answer runs from the start of such an upload, and would end the next one as well.
	if failure == failedToConnect || resp.StatusCode >= http.StatusBadRequest && resp.Header.Get(acceptHeader) == "" {
		t.with(r, func(h *host) { h.unsplitUntil = time.Now().Add(unsplitFor) })
	}
	// A node that was replaced by an older release since its last answer has seen an empty body.
	if failure != "" || resp.Header.Get(acceptHeader) == "" {
		resp.Body.Close()
		return nil, errPartsLost
	}
	removePartHeaders(resp.Header)
	return resp, nil
}

// sendStream takes no part before the server has admitted the stream. If it breaks, the server fails the request.
func (t *Transport) sendStream(ctx context.Context, of *http.Request, id string, parts *splitter) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	admitted := make(chan struct{})
	admit := sync.OnceFunc(func() { close(admitted) })
	trace := &httptrace.ClientTrace{Got1xxResponse: func(status int, _ textproto.MIMEHeader) error {
		if status == http.StatusContinue {
			admit()
		}
		return nil
	}}
	r := streamRequest(httptrace.WithClientTrace(ctx, trace), of, http.MethodPatch, id)
	r.Header.Set("Expect", "100-continue")
	r.Body, r.ContentLength = io.NopCloser(gated{ctx, admitted, parts.stream()}), -1
	if resp, err := t.streams().RoundTrip(r); err == nil {
		resp.Body.Close()
	}
}

// gated is a reader that waits until a channel is closed.
type gated struct {
	ctx  context.Context
	open <-chan struct{}
	io.Reader
}

func (g gated) Read(p []byte) (int, error) {
	select {
	case <-g.open:
		return g.Reader.Read(p)
	case <-g.ctx.Done():
		return 0, g.ctx.Err()
	}
}
