package transfer

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"
)

var (
	errNoStream = errors.New("no stream has come for the body")
	errAnswered = errors.New("the request has been answered")
)

// incoming is the body of a request that comes in parts.
type incoming struct {
	parts   *joiner
	ctx     context.Context // ends with the request
	reading chan struct{}   // closed when the handler first reads, and so has let the request in
	begin   sync.Once
}

// serveUpload gives the handler a request with the body that its streams bring.
func (s *Server) serveUpload(w http.ResponseWriter, r *http.Request, body *sharedBody, id string, size int64) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	in := &incoming{parts: newJoiner(size), ctx: ctx, reading: make(chan struct{})}
	context.AfterFunc(ctx, func() { in.parts.stop(ctx.Err()) })
	body.upload = in
	withdraw, ok := s.share(bodyKey{s.sender(r), id}, body)
	if !ok {
		http.Error(w, "another body has this ID", http.StatusConflict)
		return
	}
	defer withdraw()
	r.Body, r.ContentLength = in, size
	setLength(r.Header, size)
	encodings := strings.TrimSuffix(strings.TrimSuffix(r.Header.Get("Content-Encoding"), partsEncoding), ",")
	if r.Header.Del("Content-Encoding"); encodings != "" {
		r.Header.Set("Content-Encoding", encodings)
	}
	out := &uploadAnswer{ResponseWriter: w, parts: in.parts}
	s.next.ServeHTTP(out, r)
	out.WriteHeader(http.StatusOK)
}

func (in *incoming) Read(p []byte) (int, error) {
	in.begin.Do(func() { close(in.reading) })
	timeout, why := stallTimeout, ErrStalled
	if !in.parts.hasBegun() {
		timeout, why = streamTimeout, errNoStream
	}
	late := time.AfterFunc(timeout, func() { in.parts.stop(why) })
	defer late.Stop()
	return in.parts.Read(p)
}

func (in *incoming) Close() error { return nil }

// awaitReader reports whether the handler wants the body.
func (in *incoming) awaitReader() bool {
	select {
	case <-in.reading:
	case <-in.ctx.Done():
	}
	return in.ctx.Err() == nil
}

// receive takes the parts of one stream.
func (in *incoming) receive(w http.ResponseWriter, r *http.Request) {
	control, interrupted := http.NewResponseController(w), make(chan struct{})
	_ = control.SetReadDeadline(time.Time{}) // Read times the body as a whole
	_ = control.SetWriteDeadline(time.Now().Add(stallTimeout))
	unwatch := context.AfterFunc(in.ctx, func() {
		defer close(interrupted)
		_ = control.SetReadDeadline(time.Now())
	})
	err := in.parts.receive(in.parts.add(), r.Body)
	if !unwatch() {
		<-interrupted
		err = errAnswered
	}
	if err != nil {
		_ = control.SetReadDeadline(time.Now())
		refuseStream(w, http.StatusConflict, "the transfer has ended")
		return
	}
	_ = control.SetWriteDeadline(time.Now().Add(stallTimeout))
	w.WriteHeader(http.StatusNoContent)
}

// uploadAnswer replaces the handler's answer if parts were lost. That would blame the request, and clients must retry as
// after any broken connection.
type uploadAnswer struct {
	http.ResponseWriter
	parts           *joiner
	begun, replaced bool
}

func (w *uploadAnswer) WriteHeader(status int) {
	if w.begun || status < http.StatusOK {
		return
	}
	h, lost := w.Header(), w.parts.stop(errAnswered)
	w.begun, w.replaced = true, lost != nil
	if w.replaced {
		clear(h)
	}
	removePartHeaders(h)
	h.Set(acceptHeader, "1")
	if !w.replaced {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	if h.Set(failureHeader, failedMidway); lost == errNoStream {
		h.Set(failureHeader, failedToConnect)
	}
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(stallTimeout))
	http.Error(w.ResponseWriter, errPartsLost.Error(), http.StatusServiceUnavailable)
}

func (w *uploadAnswer) Write(p []byte) (int, error) {
	if w.WriteHeader(http.StatusOK); w.replaced {
		return len(p), nil
	}
	return w.ResponseWriter.Write(p)
}

// FlushError is for http.ResponseController.
func (w *uploadAnswer) FlushError() error {
	w.WriteHeader(http.StatusOK)
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// SetReadDeadline is for http.ResponseController. The request's own connection has nothing to read, and a deadline
// that passed there would cancel the request.
func (w *uploadAnswer) SetReadDeadline(time.Time) error { return nil }

// Unwrap is for http.ResponseController.
func (w *uploadAnswer) Unwrap() http.ResponseWriter { return w.ResponseWriter }
