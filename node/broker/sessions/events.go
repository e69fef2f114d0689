package sessions

import (
	"context"

	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
)

// Events tells what happened to a session after a sequence number (0: from its
// beginning), and then what happens, until it is at its end or ctx is. A reader
// that is too slow is cut off, and may ask again from where it was. The channel
// is closed at the end.
func (svc *Service) Events(ctx context.Context, caller identity.Caller, id identity.UUID, after uint64) (<-chan engine.Event, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, err
	}
	if !isColleague(caller, s) {
		return svc.eventsOf(ctx, caller, s, after)
	}
	request, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	reading, stop := context.WithCancel(ctx)
	all, err := svc.eventsOf(reading, caller, s, after)
	if err != nil {
		stop()
		return nil, err
	}
	return svc.sharedEvents(ctx, caller, s, documents.NewRedactor(&request.Components), all, stop), nil
}

func (svc *Service) eventsOf(ctx context.Context, caller identity.Caller, s *store.Session, after uint64) (_ <-chan engine.Event, err error) {
	if s.Absent != nil {
		return svc.absentEvents(ctx, s, after), nil
	}
	// Listen before it is read, so that nothing falls between what is stored and what
	// comes.
	id := s.ID
	live := svc.Hub.Listen(id)
	if s, err = svc.SessionOf(id); err != nil {
		svc.Hub.Leave(id, live)
		return nil, err
	}
	if s.Custody.Gone { // just now
		svc.Hub.Leave(s.ID, live)
		return svc.Events(ctx, caller, id, after)
	}
	var past []engine.Event
	for _, step := range s.Trail {
		if step.Seq > after {
			past, after = append(past, engine.EventOf(step)), step.Seq
		}
	}
	// What is past is there at once, for the reader to take in one go.
	out := make(chan engine.Event, len(past)+1)
	for _, e := range past {
		out <- e
	}
	svc.RelayEvents(func() {
		defer close(out)
		defer svc.Hub.Leave(s.ID, live)
		if !store.Terminal(s.Phase) {
			svc.relay(ctx, after, live, out)
		}
	})
	return out, nil
}

// relay sends what happens to a session after a sequence number.
func (svc *Service) relay(ctx context.Context, after uint64, live *engine.Listener, out chan<- engine.Event) {
	send := func(e engine.Event) bool {
		select {
		case out <- e:
			return true
		case <-ctx.Done():
		case <-svc.Hub.Closed:
		}
		return false
	}
	for {
		select {
		case e, ok := <-live.Events:
			if !ok {
				return
			}
			if e.Seq != 0 && e.Seq <= after {
				continue
			}
			if !send(e) || store.Terminal(e.Phase) {
				return
			}
		case <-ctx.Done():
			return
		case <-svc.Hub.Closed:
			return
		}
	}
}
