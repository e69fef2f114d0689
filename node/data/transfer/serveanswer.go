package transfer

import (
	"crypto/rand"
	"io"
	"net/http"
	"strconv"
	"time"
)

// splitWriter sends a large answer in parts, and any other as it is.
type splitWriter struct {
	http.ResponseWriter
	server  *Server
	request *http.Request
	body    *sharedBody

	begun bool
	feed  *io.PipeWriter // nil: the answer isn't split
	sent  chan struct{}  // closed when the answer's own stream has ended
}

func (w *splitWriter) WriteHeader(status int) {
	if w.begun {
		return
	}
	h := w.Header()
	if w.begun = status >= http.StatusOK; w.begun {
		removePartHeaders(h) // a job's program may have set them
		h.Set(acceptHeader, "1")
	}
	size, _ := strconv.ParseInt(h.Get("Content-Length"), 10, 64)
	if status != http.StatusOK && status != http.StatusPartialContent || w.request.Method != http.MethodGet ||
		size < minSplit || h.Get("Content-Encoding") != "" {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	content, feed := io.Pipe()
	id := rand.Text()
	w.feed, w.sent, w.body.parts = feed, make(chan struct{}), newSplitter(content, size, func(error) {})
	withdraw, _ := w.server.share(bodyKey{w.server.sender(w.request), id}, w.body) // the ID is new
	h.Del("Content-Length")
	h.Set(bodyHeader, formatBody(id, size))
	forbidBuffering(h)
	w.ResponseWriter.WriteHeader(status)
	_ = http.NewResponseController(w.ResponseWriter).Flush() // so that the client opens its streams
	go func() {
		defer close(w.sent)
		defer withdraw()
		content.CloseWithError(sendParts(w.ResponseWriter, w.body.parts))
	}()
}

func (w *splitWriter) Write(p []byte) (int, error) {
	if w.WriteHeader(http.StatusOK); w.feed != nil {
		return w.feed.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// finish waits for the answer's own stream. If the handler has written too little, the client misses a part.
func (w *splitWriter) finish() {
	if w.feed != nil {
		w.feed.Close()
		<-w.sent
	}
}

// FlushError is for http.ResponseController. Parts are flushed one by one.
func (w *splitWriter) FlushError() error {
	if w.WriteHeader(http.StatusOK); w.feed != nil {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Flush implements http.Flusher.
func (w *splitWriter) Flush() { _ = w.FlushError() }

// SetWriteDeadline is for http.ResponseController. Each stream of parts sets its own.
func (w *splitWriter) SetWriteDeadline(at time.Time) error {
	if w.feed != nil {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).SetWriteDeadline(at)
}

// Unwrap is for http.ResponseController.
func (w *splitWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
