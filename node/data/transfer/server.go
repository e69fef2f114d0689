package transfer

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"
)

const (
	// maxStreamsInAll bounds the further streams of a Server, and so its memory: 256 MiB.
	maxStreamsInAll = 128
	// streamTimeout is how long an upload and its first stream wait for each other.
	streamTimeout = 10 * time.Second
	// stallTimeout is how long an upload may stand still.
	stallTimeout = time.Minute
	// MaxWriteStall is how long a client may accept nothing of an answer. One that reads steadily can do so for long: over
	// HTTP/2, curl asks for more only when it has read 16 MB.
	MaxWriteStall = 5 * time.Minute
)

// Server is the other end of a Transport. Its handler sees ordinary requests, and alone decides who may make them. A
// further stream needs the secret ID of a body that the handler is reading or writing, and must have the same sender.
type Server struct {
	next   http.Handler
	sender func(*http.Request) string

	mu       sync.Mutex
	bodies   map[bodyKey]*sharedBody
	news     chan struct{} // closed and replaced when an upload is added
	streams  int
	streamOf map[string]int // by account
}

type bodyKey struct{ sender, id string }

// sharedBody is a body that further streams may join. It has a splitter or an upload.
type sharedBody struct {
	account string // whose streams they are; guarded by Server.mu
	streams int
	parts   *splitter
	upload  *incoming
}

// NewServer wraps a handler. Sender returns the credentials of a request, or the name that its connection has proved.
func NewServer(next http.Handler, sender func(*http.Request) string) *Server {
	return &Server{next: next, sender: sender, bodies: map[bodyKey]*sharedBody{}, news: make(chan struct{}), streamOf: map[string]int{}}
}

type accountKey struct{}

// CountAs has the streams of a request counted as a user's, and not as those of its sender.
func CountAs(ctx context.Context, user string) {
	if set, found := ctx.Value(accountKey{}).(func(string)); found {
		set(user)
	}
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if id := r.Header.Get(streamHeader); id != "" {
		s.serveStream(w, r, bodyKey{s.sender(r), id})
		return
	}
	if r.Header.Get(acceptHeader) == "" || r.Header.Get("Upgrade") != "" {
		s.next.ServeHTTP(w, r)
		return
	}
	body := &sharedBody{account: s.sender(r)}
	id, size, inParts := parseBody(r.Header)
	r = r.Clone(context.WithValue(r.Context(), accountKey{}, func(user string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		body.account = user
	}))
	removePartHeaders(r.Header)
	if inParts {
		s.serveUpload(w, r, body, id, size)
		return
	}
	out := &splitWriter{ResponseWriter: w, server: s, request: r, body: body}
	defer out.finish()
	s.next.ServeHTTP(out, r)
	out.WriteHeader(http.StatusOK)
}

// share lets streams join a body, until withdraw is called. It fails if the ID is in use.
func (s *Server) share(key bodyKey, body *sharedBody) (withdraw func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bodies[key] != nil {
		return nil, false
	}
	s.bodies[key] = body
	close(s.news)
	s.news = make(chan struct{})
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.bodies, key)
	}, true
}

// find returns a body, or nil. The stream of an upload may overtake its request, and so waits for it.
func (s *Server) find(r *http.Request, key bodyKey) *sharedBody {
	late := time.NewTimer(streamTimeout)
	defer late.Stop()
	for {
		s.mu.Lock()
		body, news := s.bodies[key], s.news
		s.mu.Unlock()
		if body != nil || r.Method != http.MethodPatch {
			return body
		}
		select {
		case <-news:
		case <-late.C:
			return nil
		case <-r.Context().Done():
			return nil
		}
	}
}

// admit counts a stream in, if there is room. There always is for an upload's first, which stands for its own connection.
func (s *Server) admit(body *sharedBody) (leave func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	account, first := body.account, body.upload != nil && body.streams == 0
	if !first && (body.streams >= maxStreams || s.streams >= maxStreamsInAll || s.streamOf[account] >= maxStreamsEach) {
		return nil, false
	}
	body.streams++
	s.streams++
	s.streamOf[account]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.streams--
		if s.streamOf[account]--; s.streamOf[account] == 0 {
			delete(s.streamOf, account)
		}
	}, true
}

func (s *Server) serveStream(w http.ResponseWriter, r *http.Request, key bodyKey) {
	body := s.find(r, key)
	sends := body != nil && body.parts != nil && r.Method == http.MethodGet
	if !sends && (body == nil || body.upload == nil || r.Method != http.MethodPatch || !body.upload.awaitReader()) {
		refuseStream(w, http.StatusNotFound, "no such transfer is under way")
		return
	}
	leave, ok := s.admit(body)
	if !ok {
		refuseStream(w, http.StatusTooManyRequests, "there is no room for another stream; the transfer goes on without it")
		return
	}
	defer leave()
	if !sends {
		body.upload.receive(w, r)
		return
	}
	w.Header().Set(streamHeader, key.id)
	w.Header().Set("Content-Type", "application/octet-stream")
	forbidBuffering(w.Header())
	_ = sendParts(w, body.parts) // the client notices if a part is lost
}

// refuseStream closes the connection, or net/http would wait for a body that the client holds back.
func refuseStream(w http.ResponseWriter, status int, why string) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(stallTimeout))
	w.Header().Set("Connection", "close")
	http.Error(w, why, status)
}

// forbidBuffering keeps proxies from caching parts, and from taking all of them on one stream.
func forbidBuffering(h http.Header) {
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no")
}

// sendParts writes parts until there are no more. It has a deadline only while it writes: over HTTP/2 one that passes
// resets the stream.
func sendParts(w http.ResponseWriter, parts *splitter) error {
	control, buffer := http.NewResponseController(w), make([]byte, partHead+maxPart)
	for {
		part, err := parts.next(buffer)
		_ = control.SetWriteDeadline(time.Now().Add(MaxWriteStall))
		if err == io.EOF {
			return nil
		}
		if err == nil {
			_, err = w.Write(part)
		}
		if err == nil {
			err = control.Flush()
		}
		if err != nil {
			return err
		}
		_ = control.SetWriteDeadline(time.Time{})
	}
}
