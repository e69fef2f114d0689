package api

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"time"

	"github.com/labstack/echo/v4"

	"starling/api/internal/web"
	"starling/federation/identity"
)

// receive leads a request past the stations and sees
// that it leaves with an answer, whatever happens.
func (s *Server) receive(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		v := &web.Context{Context: c, Service: s.Service, Began: s.Now()}
		v.ID = s.ids.Of(c.Request().Header.Get("X-Request-Id"))
		v.Header().Set("X-Request-Id", v.ID)
		adaptTo(v)
		s.thread(v)
		web.SetSecurityHeaders(v.Header())
		if s.private {
			v.Header().Set("Strict-Transport-Security", strictTransport)
		}
		s.metrics.inFlight.Inc()
		defer s.leave(v)
		if err := s.admit(v); err != nil {
			v.Fail(err)
			return nil
		}
		v.Caller.Trace, v.Caller.Span = v.Trace, v.Span.ID()
		s.warnOfExpiry(v)
		s.warnOfBudgets(v)
		handle := next
		if answer := s.resolveRun(v); answer != nil {
			handle = adapt(answer)
		}
		if v.Owner != "" {
			handle = adapt(s.pass)
		}
		err := handle(v)
		if s.proxy.LostMeanwhile(v, err) {
			v.Owner = ""
			err = next(v)
		}
		if v.Lingers {
			v.LimitWrite() // what is left of the answer is small
		}
		if err != nil {
			v.Fail(err)
		}
		return nil
	}
}

// strictTransport has browsers come back over TLS only, for a year (RFC 6797).
const strictTransport = "max-age=31536000"

// leave catches what a handler has thrown, counts and logs. An answer that was
// begun and can't be ended is cut off, so that the client notices.
func (s *Server) leave(v *web.Context) {
	s.metrics.inFlight.Dec()
	thrown, begun := recover(), v.Response().Committed
	if thrown != nil && !aborted(thrown) {
		s.Log.ErrorContext(v.Request().Context(), "a handler panicked", "request", v.ID, "route", v.Path(),
			"panic", fmt.Sprint(thrown), "stack", string(debug.Stack()))
		v.Fail(errPanic)
	}
	took := s.Now().Sub(v.Began)
	s.metrics.observe(v, took)
	endSpan(v)
	s.logAccess(v, took)
	if thrown != nil && (begun || aborted(thrown)) {
		panic(http.ErrAbortHandler)
	}
}

// errPanic is internal: the panic itself has been logged.
var errPanic = errors.New("a handler panicked")

// aborted reports whether a handler gave up on purpose, as net/http lets it.
func aborted(thrown any) bool {
	err, ok := thrown.(error)
	return ok && errors.Is(err, http.ErrAbortHandler)
}

// logAccess writes one line: at info what an operator would look for, which is
// changes and failures; at debug the rest. It never holds a token or a body.
func (s *Server) logAccess(v *web.Context, took time.Duration) {
	level := slog.LevelDebug
	status := v.Response().Status
	givenUp := v.Request().Context().Err() != nil // by the client, which hears no answer
	stopping := status == http.StatusServiceUnavailable && s.Streams.Stopping()
	switch {
	case givenUp && web.IsPoll(v.Path()), v.Throttled: // who asks too often must not fill the log, too
	case status >= 500 && !givenUp && !stopping:
		level = slog.LevelError
	case status >= 400 || !web.SafeMethod(v.Request().Method) && !web.IsPoll(v.Path()):
		level = slog.LevelInfo
	}
	ctx := v.Request().Context()
	if !s.Log.Enabled(ctx, level) {
		return
	}
	attributes := []slog.Attr{
		slog.String("request", v.ID),
		slog.String("user", v.Caller.User),
		slog.String("method", v.Request().Method),
		slog.String("route", v.Path()),
		slog.Int("status", status),
		slog.Float64("ms", float64(took.Microseconds())/1000),
		slog.Int64("bytes", v.Response().Size),
		slog.String("from", v.RealIP()),
	}
	if v.Peer != "" {
		attributes = append(attributes, slog.String("by", string(v.Peer)))
	}
	if v.Owner != "" {
		attributes = append(attributes, slog.String("to", string(v.Owner)))
	}
	s.Log.LogAttrs(ctx, level, "request", append(attributes, idAttribute(v))...)
}

// idAttribute returns the job, attempt or offer set that a request's path names, or the empty attribute, which logs omit.
func idAttribute(v *web.Context) slog.Attr {
	var subject slog.Attr
	switch path := v.Path(); {
	case within(path, "/sessions/:uuid"):
		subject = slog.String("session", v.Param("uuid"))
	case within(path, "/history/:ref"):
		subject = slog.String("ref", v.Param("ref"))
	case within(path, "/offersets/:uuid"):
		subject = slog.String("offerSet", v.Param("uuid"))
	default:
		return slog.Attr{}
	}
	if _, err := identity.ParseJobID(subject.Value.String()); err != nil { // a client can write anything there
		return slog.Attr{}
	}
	return subject
}
