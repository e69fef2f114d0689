package consensus

import "sync"

// subscribers follow the log. Unlike waiters, they don't make it apply entries any sooner.
type subscribers struct{ all sync.Map } // with keys of type *func()

// Subscribe has notify called when a batch of entries or a snapshot can be read, and when the leader changes.
// The log waits for notify, which must return at once.
func (s *subscribers) Subscribe(notify func()) (cancel func()) {
	s.all.Store(&notify, nil)
	return func() { s.all.Delete(&notify) }
}

func (s *subscribers) notifySubscribers() {
	for notify := range s.all.Range {
		(*notify.(*func()))()
	}
}
