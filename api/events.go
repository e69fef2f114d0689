package api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"starling/api/internal/web"
	"starling/node/engine"
)

// events answers GET /sessions/{uuid}/events with server-sent events: all that
// happened after the event that the client names, then what happens, until the
// session has ended. An event that is kept bears its sequence number as id, so
// that a browser that has lost the connection asks for the rest by itself.
// After the last comes one of type "end"; asking again after that is answered
// 204, at which browsers stop asking.
func (s *Server) events(v *web.Context) error {
	if err := v.Only(web.EventStream); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	after, err := lastEvent(v)
	if err != nil {
		return err
	}
	ctx, done := s.Streams.Until(v.Request().Context())
	defer done()
	session, err := s.Broker.Session(ctx, v.Caller, id)
	if err != nil {
		return err
	}
	if err := s.Streams.Enter(v.Caller.User); err != nil {
		return err
	}
	defer s.Streams.Leave(v.Caller.User)
	events, err := s.Broker.Events(ctx, v.Caller, id, after)
	if err != nil {
		return err
	}
	if v.Request().Method == http.MethodHead {
		v.Header().Set("Content-Type", web.EventStream)
		v.Response().WriteHeader(http.StatusOK)
		return nil
	}
	out := sessionEvents{EventWriter: web.EventWriter{Context: v}, heartbeat: s.Limits.Heartbeat}
	if over(session.Phase) {
		// Nothing will happen any more: what there is to tell is there at once.
		first, ok := <-events
		if !ok && ctx.Err() == nil {
			return v.Nothing()
		}
		out.Begin()
		if ok {
			out.event(first)
		}
		return out.follow(ctx, events)
	}
	out.Begin()
	return out.follow(ctx, events)
}

// lastEvent is the sequence number after which to begin: the header that
// browsers send when they come back counts more than the URL they began with.
func lastEvent(v *web.Context) (uint64, error) {
	q := v.Query("after")
	field, text := "after", q.Text("after")
	if header := v.Request().Header.Get("Last-Event-ID"); header != "" {
		field, text = "Last-Event-ID", header
	}
	if q.Err != nil || text == "" {
		return 0, q.Err
	}
	after, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, web.Invalid(field, "want the id of an event, a whole number")
	}
	return after, nil
}

// sessionEvents writes the events of a session.
type sessionEvents struct {
	web.EventWriter
	heartbeat time.Duration
	last      bool // its last phase was written
}

// follow writes events until there are no more, those that come together in one
// piece, with comments in between so that silence is never taken for a broken
// connection.
func (w *sessionEvents) follow(ctx context.Context, events <-chan engine.Event) error {
	beat := time.NewTicker(w.heartbeat)
	defer beat.Stop()
	for w.Err == nil {
		if len(events) == 0 {
			w.Flush()
		}
		select {
		case event, ok := <-events:
			if !ok {
				w.end()
				return nil
			}
			w.event(event)
		case <-beat.C:
			w.Beat()
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

func (w *sessionEvents) event(event engine.Event) {
	w.last = w.last || event.Type == engine.EventPhase && over(event.Phase)
	id := ""
	if event.Seq != 0 { // passing events are not replayed, and leave the id as it was
		id = strconv.FormatUint(event.Seq, 10)
	}
	w.Put(id, event.Type, event)
}

// end tells a stream that is complete from one that was broken off.
func (w *sessionEvents) end() {
	if w.last {
		w.Put("", "end", struct{}{})
	}
	w.Flush()
}
