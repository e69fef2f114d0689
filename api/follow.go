package api

import (
	"context"
	"io"
	"net/http"
	"time"

	"starling/api/internal/web"
	"starling/api/submit"
	"starling/federation/identity"
)

// followOutput answers ?follow=true: what a session has written, then what it
// writes, until it has ended.
func (s *Server) followOutput(v *web.Context, id identity.UUID, role string) error {
	streams := s.Streams
	if err := streams.Enter(v.Caller.User); err != nil {
		return err
	}
	defer streams.Leave(v.Caller.User)
	ctx, done := streams.Until(v.Request().Context())
	defer done()

	f := follower{Context: v, broker: s.Broker, to: &web.PatientWriter{Context: v}, id: id, role: role, site: s.proxy.Node}
	// The first look may still be answered with a problem.
	ended, err := f.look(ctx)
	if err != nil {
		return err
	}
	poll := time.NewTicker(s.Limits.Poll)
	defer poll.Stop()
	for !ended {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return f.breakOff(ctx, ctx.Err())
		}
		if s.proxy.Owner(id) != "" { // it has moved, and the client asks again
			panic(http.ErrAbortHandler)
		}
		if ended, err = f.look(ctx); err != nil {
			return f.breakOff(ctx, err)
		}
	}
	return nil
}

// follower copies an output as it grows.
type follower struct {
	*web.Context
	broker  Broker
	to      *web.PatientWriter
	id      identity.UUID
	role    string
	site    identity.NodeName
	attempt identity.UUID
	offset  int64 // in that attempt's output
}

// look copies what is new and reports whether there will be no more. Whether
// the session is over is asked first: what it wrote until then is copied. A
// session that was cancelled may still be writing its last words.
func (f *follower) look(ctx context.Context) (ended bool, err error) {
	session, err := f.broker.Session(ctx, f.Caller, f.id)
	if err != nil {
		return false, err
	}
	content, file, err := f.broker.OpenOutput(ctx, f.Caller, f.id, f.role)
	if err != nil {
		return false, err
	}
	defer content.Close()
	if file.Attempt != f.attempt {
		if err := f.finishAttempt(ctx); err != nil {
			return false, err
		}
		f.attempt, f.offset = file.Attempt, 0
	}
	return over(session.Phase) && !file.Open, f.copyRest(content)
}

// finishAttempt copies the output that the previous attempt wrote after the last look.
func (f *follower) finishAttempt(ctx context.Context) error {
	if f.attempt.IsZero() {
		return nil
	}
	content, _, err := f.broker.OpenOutput(ctx, f.Caller, f.id, f.role, f.attempt)
	if err != nil { // it may have been lost with its machine, which must not hide the next attempt
		return nil
	}
	defer content.Close()
	return f.copyRest(content)
}

// copyRest copies an output from the offset on.
func (f *follower) copyRest(content io.ReadSeeker) error {
	size, err := content.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if size < f.offset { // the file was truncated
		f.offset = 0
	}
	if _, err := content.Seek(f.offset, io.SeekStart); err != nil {
		return err
	}
	if !f.Response().Committed {
		f.begin()
	}
	// Not beyond the size that was seen, or a fast writer would keep us here.
	copied, err := io.CopyN(f.to, content, size-f.offset)
	f.offset += copied
	if err != nil {
		return err
	}
	if copied > 0 {
		_ = f.to.FlushError()
	}
	return nil
}

func (f *follower) begin() {
	h := f.Header()
	h.Set(submit.SiteHeader, string(f.site)) // a client that resumes at another site reads another attempt
	h.Set("Content-Security-Policy", web.SandboxPolicy)
	f.to.BeginStream(web.PlainText)
	_ = f.to.FlushError()
}

// breakOff cuts the connection, so that the client does not take what it has
// for the whole; if the client went away or the node stops, quietly.
func (f *follower) breakOff(ctx context.Context, err error) error {
	if ctx.Err() == nil {
		f.Service.Log.WarnContext(f.Request().Context(), "an output that is followed can't be read on", "request", f.id, "error", err)
	}
	panic(http.ErrAbortHandler)
}
