package web

import (
	"io"
	"net/http"
	"sync"
	"time"

	"starling/node/data/transfer"
)

// An answer that lasts has a deadline only while some of it is being sent: over HTTP/2
// one that passes resets the stream, though there was nothing to send.

// LiftWriteDeadline lets an answer be silent for as long as it likes.
func (v *Context) LiftWriteDeadline() {
	v.Lingers = true
	_ = v.Control().SetWriteDeadline(time.Time{})
}

// LimitWrite bounds how long the client may take for what is sent now.
func (v *Context) LimitWrite() {
	_ = v.Control().SetWriteDeadline(time.Now().Add(transfer.MaxWriteStall))
}

// PatientWriter lets an answer take as long as it likes, provided that the
// client keeps reading: the server's write timeout is for small answers.
type PatientWriter struct {
	*Context
	extended time.Time
}

func (w *PatientWriter) Header() http.Header    { return w.Response().Header() }
func (w *PatientWriter) WriteHeader(status int) { w.Response().WriteHeader(status) }

func (w *PatientWriter) Write(p []byte) (int, error) {
	w.extend()
	return w.Response().Write(p)
}

// FlushError sends what was written. What comes next may be long in coming.
func (w *PatientWriter) FlushError() error {
	w.extend()
	err := w.Control().Flush()
	w.extended = time.Time{}
	w.LiftWriteDeadline()
	return err
}

// BeginStream sends the header of an answer whose parts must reach the client as they are flushed.
func (w *PatientWriter) BeginStream(media string) {
	w.Header().Set("Content-Type", media)
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
	w.WriteHeader(http.StatusOK)
}

func (w *PatientWriter) extend() {
	if now := time.Now(); now.Sub(w.extended) > time.Second {
		w.extended = now
		w.LimitWrite()
	}
}

// StreamGrace is how long a client may take to send the next piece of a body, or to accept a small
// answer. After that it is gone, whatever its connection says.
const StreamGrace = 30 * time.Second

// PatientReader lets a body take as long as it likes, provided that it keeps
// coming: the server's read timeout is for small ones. It holds nothing of the context:
// who sends a body on may read it from another goroutine, and a moment longer than the
// request lasts, when echo has given the context to the next one.
type PatientReader struct {
	body    io.Reader
	control *http.ResponseController // nil: nobody waits
	Bytes   int
	Err     error // for which the body broke off
	atEOF   bool

	mu       sync.Mutex // an answered request has no deadline left that could be moved
	ended    bool
	extended time.Time
}

func (v *Context) PatientBody() *PatientReader {
	r := &PatientReader{body: v.Request().Body}
	if !v.Local {
		r.control = http.NewResponseController(v.Response().Writer)
	}
	return r
}

// ReceiveBody gives a body of any length to store, and counts its bytes. If the body can't be read, that is the error: store's
// is only its consequence.
func ReceiveBody[T any](v *Context, store func(body io.Reader) (T, error)) (T, error) {
	v.LiftWriteDeadline()
	body := v.PatientBody()
	stored, err := store(body)
	v.Service.Received(body.Bytes)
	if body.Err != nil {
		return stored, Unreadable(body.Err)
	}
	if err != nil {
		v.Discard()
	}
	return stored, err
}

func (r *PatientReader) Read(p []byte) (int, error) {
	if r.atEOF { // net/http now watches the idle connection, and a deadline would cancel the request
		return 0, io.EOF
	}
	if !r.extend() {
		return 0, http.ErrBodyReadAfterClose
	}
	n, err := r.body.Read(p)
	r.Bytes += n
	r.atEOF = err == io.EOF
	if err != nil && err != io.EOF {
		r.Err = err
	}
	return n, err
}

// extend gives the next piece its time, and reports whether there may be one.
func (r *PatientReader) extend() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now(); !r.ended && r.control != nil && now.Sub(r.extended) > time.Second {
		r.extended = now
		_ = r.control.SetReadDeadline(now.Add(StreamGrace))
	}
	return !r.ended
}

// End is called when the request has been answered: nothing is read any more.
func (r *PatientReader) End() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
}
