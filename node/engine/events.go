package engine

import (
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// The types of events.
const (
	EventPhase    = "phase"
	EventMessage  = "message"
	EventProgress = "progress" // passing: it is not replayed
	EventLog      = "log"      // passing
)

// Event is something that happened to a session.
type Event struct {
	Seq       uint64            `json:"seq,omitempty"` // 0 of passing events
	Time      time.Time         `json:"time"`
	Type      string            `json:"type"`
	Phase     ivoa.SessionPhase `json:"phase,omitempty"`
	Message   string            `json:"message,omitempty"`
	Warning   bool              `json:"warning,omitzero"` // its site is lost, so nothing more may come for long
	RunFailed bool              `json:"runFailed,omitzero"`
	Progress  *float64          `json:"progress,omitempty"`
	Start     time.Time         `json:"start,omitzero"` // when what waits is expected to begin
}

func EventOf(step store.Step) Event {
	e := Event{Seq: step.Seq, Time: step.At.Time(), Type: EventPhase, Phase: step.Phase, Message: step.Message, RunFailed: step.RunFailed}
	if step.Phase == "" {
		e.Type = EventMessage
	}
	return e
}

// Hub passes events from the writer to those who watch a session.
type Hub struct {
	Closed  chan struct{}
	Readers sync.WaitGroup

	mu        sync.Mutex
	listeners map[identity.UUID]map[*Listener]struct{}
}

// Listener is one reader of one session.
type Listener struct {
	Events chan Event
	sent   uint64 // the newest sequence number that was put into events
}

// EventBuffer is how far a reader may fall behind.
const EventBuffer = 256

func NewHub() *Hub {
	return &Hub{Closed: make(chan struct{}), listeners: map[identity.UUID]map[*Listener]struct{}{}}
}

func (h *Hub) Listen(id identity.UUID) *Listener {
	l := &Listener{Events: make(chan Event, EventBuffer)}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.listeners[id] == nil {
		h.listeners[id] = map[*Listener]struct{}{}
	}
	h.listeners[id][l] = struct{}{}
	return l
}

func (h *Hub) Leave(id identity.UUID, l *Listener) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.listeners[id], l)
	if len(h.listeners[id]) == 0 {
		delete(h.listeners, id)
	}
}

// Publish passes on the steps of a session that has become durable.
func (h *Hub) Publish(s *store.Session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for l := range h.listeners[s.ID] {
		for _, step := range s.Trail {
			if step.Seq > l.sent {
				l.sent = step.Seq
				h.give(s.ID, l, EventOf(step))
			}
		}
	}
}

// Disconnect ends all streams of a session, so that their readers ask again.
func (h *Hub) Disconnect(id identity.UUID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for l := range h.listeners[id] {
		close(l.Events)
	}
	delete(h.listeners, id)
}

// Pass passes on events that are not kept.
func (h *Hub) Pass(id identity.UUID, events []Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for l := range h.listeners[id] {
		for _, e := range events {
			h.give(id, l, e)
		}
	}
}

// give hands an event to a listener; one that is full is cut off.
func (h *Hub) give(id identity.UUID, l *Listener, e Event) {
	if _, there := h.listeners[id][l]; !there {
		return
	}
	select {
	case l.Events <- e:
	default:
		delete(h.listeners[id], l)
		close(l.Events)
	}
}

// Count is how many readers there are.
func (h *Hub) Count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	n := 0
	for _, l := range h.listeners {
		n += len(l)
	}
	return n
}

func (h *Hub) Close() {
	close(h.Closed)
	h.Readers.Wait()
}
