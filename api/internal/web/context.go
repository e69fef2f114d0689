package web

import (
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v4"

	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/broker/sessions"
)

// Context is one request on its way through the server: echo's context, and what
// the stations have found out.
type Context struct {
	echo.Context
	Service *Service
	ID      string // of the request
	Trace   identity.Trace
	Span    tracing.Span
	Began   time.Time
	Caller  identity.Caller
	Local   bool              // it came through Server.Local
	Peer    identity.NodeName // that asks on the caller's behalf; "": none
	Owner   identity.NodeName // to which the request is passed on; "": it is answered here
	Base    string            // that URLs in the answer begin with
	// Grants are what a browser has shown for a connector of another node's session.
	// Entered is set if one of them was good there before.
	Grants  []string
	Entered bool
	// Lingers is set if its answer may be silent for long.
	Lingers bool
	// Throttled is set if its sender asks too often.
	Throttled bool
	// Target is where the request's grant leads, and Relayed what went wrong
	// on the way there.
	Target  *sessions.Target
	Relayed error
	// Also says what clients of another standard look for in an error; nil: this is none of
	// its requests.
	Also func(*Fault) map[string]any
}

// Header is the header of the answer.
func (v *Context) Header() http.Header { return v.Response().Header() }

// Control reaches the connection: deadlines, flushing.
func (v *Context) Control() *http.ResponseController {
	return http.NewResponseController(v.Response())
}

// Send writes a whole answer. The body goes out in one piece, with its length.
func (v *Context) Send(status int, contentType string, body []byte) error {
	h := v.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	v.Response().WriteHeader(status)
	if v.Request().Method == http.MethodHead {
		return nil
	}
	// A client that has gone away is no error of ours.
	_, _ = v.Response().Write(body)
	return nil
}
