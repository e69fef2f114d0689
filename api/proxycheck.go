package api

import (
	"io"
	"net/http"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/backoff"
)

// checkUpload answers PATCH /proxy-check: it drops the body, and says how the request has arrived.
func (s *Server) checkUpload(v *web.Context) error {
	r, began := v.Request(), time.Now()
	body := io.LimitReader(r.Body, wire.MaxProxyCheck)
	if r.ContentLength > wire.MaxProxyCheck { // it is only announced
		v.Header().Set("Connection", "close")
		body = http.NoBody
	}
	bytes, err := io.Copy(io.Discard, body)
	if err != nil {
		return web.Unreadable(err)
	}
	forwarded := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
	return v.AnswerJSON(http.StatusOK, wire.ProxyCheck{
		Trusted: s.FromProxy(r), TLS: r.TLS != nil, Private: v.IsPrivate(), Host: v.Host(),
		ForwardedFor: forwarded != "" && !strings.HasSuffix(forwarded, wire.ClaimedAddress),
		Bytes:        bytes, Seconds: time.Since(began).Seconds(),
	})
}

// checkStream answers GET /proxy-check with two lines that have a pause between them, or opens a WebSocket and sends one.
func (s *Server) checkStream(v *web.Context) error {
	if wantWebSocket(v) == nil {
		if socket := acceptWebSocket(v); socket != nil {
			_, _ = io.WriteString(socket, "first\n") // the client notices if it is lost
			socket.Close()
		}
		return nil
	}
	out := &web.PatientWriter{Context: v}
	out.BeginStream(web.PlainText)
	if v.Request().Method == http.MethodHead {
		return nil
	}
	_, _ = io.WriteString(out, "first\n")
	if out.FlushError() == nil && backoff.Sleep(v.Request().Context(), wire.ProxyCheckPause) {
		_, _ = io.WriteString(out, "second\n")
	}
	return nil
}
