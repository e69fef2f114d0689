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
	broker Broker
	to     *web.PatientWriter
	id     identity.UUID
	role   string
	site   identity.NodeName
	offset int64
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
	size, err := content.Seek(0, io.SeekEnd)
	if err != nil {
		return false, err
	}
	if size < f.offset { // another attempt has begun to write anew
		f.offset = 0
	}
	if _, err := content.Seek(f.offset, io.SeekStart); err != nil {
		return false, err
	}
	if !f.Response().Committed {
		f.begin()
	}
	// Not beyond the size that was seen, or a fast writer would keep us here.
	copied, err := io.CopyN(f.to, content, size-f.offset)
	f.offset += copied
	if err != nil {
		return false, err
	}
	if copied > 0 {
		_ = f.to.FlushError()
	}
	return over(session.Phase) && !file.Open, nil
}

func (f *follower) begin() {
	h := f.Header()
	h.Set("Content-Type", web.PlainText)
	h.Set(submit.SiteHeader, string(f.site)) // a client that resumes at another site reads another attempt
	h.Set("Content-Security-Policy", web.SandboxPolicy)
	f.to.WriteHeader(http.StatusOK)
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
