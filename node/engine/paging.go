package engine

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

// A session takes some 4 kB of memory, and a queue can hold a million. So the engine pages out
// dormant sessions ([store.Dormant]) once they are durable: it keeps their ids, and reads them
// from the store when a transaction asks for them.
type paging struct {
	pagedOut map[identity.UUID]scheduling.Instant // when each was modified; guarded by the engine's lock

	// The store's goroutine reports durable sessions here, so that it never waits for a transaction.
	durableMu sync.Mutex
	durable   []*store.Session
}

// noteDurable marks the dormant sessions of a write to be paged out before the next transaction.
func (p *paging) noteDurable(sessions []*store.Session) {
	p.durableMu.Lock()
	defer p.durableMu.Unlock()
	for _, s := range sessions {
		if store.Dormant(s) {
			p.durable = append(p.durable, s)
		}
	}
}

func (e *Engine) pageOutDurable() {
	e.durableMu.Lock()
	sessions := e.durable
	e.durable = nil
	e.durableMu.Unlock()
	for _, s := range sessions {
		e.pageOut(s)
	}
}

// pageOut drops a durable session from memory, unless it has changed since.
func (e *Engine) pageOut(s *store.Session) {
	if e.live[s.ID] == s {
		delete(e.live, s.ID)
		e.pagedOut[s.ID] = s.Modified
	}
}

// read returns a session that is paged out. If the store can't read it, read fails the store and
// returns nil: nothing that is decided without the session may be committed.
func (e *Engine) read(id identity.UUID) (s *store.Session) {
	err := e.options.Store.View(func(disk *store.Tx) (err error) {
		if s, err = disk.Session(id); s == nil && err == nil {
			err = fmt.Errorf("job %s is missing", id)
		}
		return err
	})
	if err != nil {
		e.options.Log.Error("a queued session can't be read from the store", "session", id.String(), "error", err)
		e.options.Store.Fail(err)
	}
	return s
}

// PagedOut lists the live sessions that are not in memory, the oldest first. All are dormant.
func (tx *Tx) PagedOut() []identity.UUID {
	return slices.SortedFunc(maps.Keys(tx.engine.pagedOut), store.CompareUUIDs)
}

// IsActive reports whether a session is accepted here and hasn't ended, without reading it from the store.
func (tx *Tx) IsActive(id identity.UUID) bool {
	_, dormant := tx.engine.pagedOut[id]
	return dormant || tx.Session(id).In(store.Active)
}
