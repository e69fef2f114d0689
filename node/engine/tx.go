package engine

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

// Tx is one transaction: the only way to change what the node knows. It is good until the
// transaction returns.
type Tx struct {
	engine   *Engine
	now      scheduling.Instant
	sessions []*store.Session // as they are now, each once
	at       map[identity.UUID]int
	rows     []func(*store.Tx) error
	commands []accounting.Command
	durable  []func()
	ticket   *store.Ticket // if it was asked for
}

func (e *Engine) begin() *Tx {
	e.suspects = suspects{}
	e.pageOutDurable()
	return &Tx{engine: e, now: e.Now()}
}

// Now is the time of the transaction.
func (tx *Tx) Now() scheduling.Instant { return tx.now }

// Refresh moves the transaction's time to the present, after it has read the store for long.
func (tx *Tx) Refresh() { tx.now = tx.engine.Now() }

// Session returns a live session, nil where there is none. It must not be changed: Change
// puts a copy in its place, so that what was submitted stays as it was.
func (tx *Tx) Session(id identity.UUID) *store.Session {
	s := tx.engine.live[id]
	if _, out := tx.engine.pagedOut[id]; out {
		s = tx.engine.read(id)
	}
	if s != nil {
		tx.engine.suspects.lastRead = s
	}
	return s
}

// Resident returns the sessions that are in memory. They include every live session that isn't
// dormant ([store.Dormant]).
func (tx *Tx) Resident() iter.Seq2[identity.UUID, *store.Session] { return maps.All(tx.engine.live) }

// Sessions returns all live sessions. It reads the whole queue from the store, which takes half
// a minute for a million: prefer Resident.
func (tx *Tx) Sessions() iter.Seq2[identity.UUID, *store.Session] {
	return func(yield func(identity.UUID, *store.Session) bool) {
		for _, id := range slices.AppendSeq(tx.PagedOut(), maps.Keys(tx.engine.live)) {
			if s := tx.Session(id); s != nil && !yield(id, s) {
				return
			}
		}
	}
}

// Live is how many live sessions there are.
func (tx *Tx) Live() int { return len(tx.engine.live) + len(tx.engine.pagedOut) }

// Add takes in a new session.
func (tx *Tx) Add(s *store.Session) {
	outer := tx.engine.suspects.beginChange(s)
	tx.engine.suspects.added = append(tx.engine.suspects.added, s.ID)
	tx.engine.checkTransition(nil, s)
	tx.put(s)
	tx.insert(s)
	tx.engine.suspects.endChange(outer)
}

// Restore takes in a live session as it was read from the store.
func (tx *Tx) Restore(s *store.Session) {
	outer := tx.engine.suspects.beginChange(s)
	tx.insert(s)
	if store.Dormant(s) {
		tx.engine.pageOut(s)
	}
	tx.engine.suspects.endChange(outer)
}

func (tx *Tx) insert(s *store.Session) {
	tx.engine.live[s.ID] = s
	for _, changed := range tx.engine.changed {
		changed(tx, nil, s)
	}
}

// Change replaces a session by an edited copy, and returns that. An edit that changes the stage or the phase must fire
// an event ([store.Fire]).
//
// s must be the newest version. A stale copy is a bug, and is never written, since that would undo the changes in
// between: the edit goes to the newest version if it still suits that, and is dropped otherwise.
func (tx *Tx) Change(s *store.Session, edit func(*store.Session)) *store.Session {
	if current := tx.current(s); current != s {
		if !tx.engine.refuseStale(s, current) {
			return cmp.Or(current, s)
		}
		s = current
	}
	outer := tx.engine.suspects.beginChange(s)
	next := *s
	next.Modified = tx.now
	edit(&next)
	tx.engine.checkTransition(s, &next)
	delete(tx.engine.pagedOut, next.ID)
	if next.Live() {
		tx.engine.live[next.ID] = &next
	} else {
		delete(tx.engine.live, next.ID)
	}
	tx.put(&next)
	for _, changed := range tx.engine.changed {
		changed(tx, s, &next) // which may change it again
	}
	tx.engine.suspects.endChange(outer)
	return tx.sessions[tx.at[next.ID]]
}

// Rewrite is Change for a session that the engine doesn't have: one that isn't live afterwards, or is yet to be restored.
// It calls no OnChange function.
func (tx *Tx) Rewrite(s *store.Session, edit func(*store.Session)) *store.Session {
	next := *s
	edit(&next)
	tx.engine.checkTransition(s, &next)
	tx.put(&next)
	if tx.engine.rewritten != nil {
		tx.engine.rewritten(tx, s, &next)
	}
	return &next
}

// put has a session written, once, as it is at the end of the transaction.
func (tx *Tx) put(s *store.Session) {
	if i, known := tx.at[s.ID]; known {
		tx.sessions[i] = s
		return
	}
	if tx.at == nil {
		tx.at = map[identity.UUID]int{}
	}
	tx.at[s.ID] = len(tx.sessions)
	tx.sessions = append(tx.sessions, s)
}

// Writes reports whether the transaction has added or changed a session, rather than only restored it.
func (tx *Tx) Writes(id identity.UUID) bool {
	_, written := tx.at[id]
	return written
}

// Record adds commands to the record of history and accounts, in their order.
func (tx *Tx) Record(commands ...accounting.Command) { tx.commands = append(tx.commands, commands...) }

// Store writes other rows of the session store with the transaction.
func (tx *Tx) Store(write func(*store.Tx) error) { tx.rows = append(tx.rows, write) }

// OnDurable has something done once the transaction is on the disk, without the lock. It must
// be quick: other writes wait for it.
func (tx *Tx) OnDurable(do func()) { tx.durable = append(tx.durable, do) }

// Ticket is for others who wait until the transaction is durable.
func (tx *Tx) Ticket() *store.Ticket {
	if tx.ticket == nil {
		tx.ticket = store.NewTicket()
	}
	return tx.ticket
}

// Reset forgets all live sessions and timers, before they are read anew.
func (tx *Tx) Reset() {
	clear(tx.engine.live)
	clear(tx.engine.pagedOut)
	tx.engine.uncommittedSets.Clear()
	tx.engine.timers = nil
}

// hasWrites reports whether the transaction has anything to commit, or anyone waiting for its commit.
func (tx *Tx) hasWrites() bool {
	return len(tx.sessions)+len(tx.rows)+len(tx.commands)+len(tx.durable) > 0 || tx.ticket != nil
}

// submit queues what a transaction has changed as one write; nil: nothing has.
func (e *Engine) submit(tx *Tx) *store.Ticket {
	e.checkSessions(tx)
	e.dropInvalid(tx)
	if !tx.hasWrites() {
		return nil
	}
	ticket := tx.Ticket()
	e.options.Store.SubmitAs(ticket, func(disk *store.Tx) error {
		for _, s := range tx.sessions {
			if err := disk.PutSession(s); err != nil {
				return err
			}
		}
		for _, write := range tx.rows {
			if err := write(disk); err != nil {
				return err
			}
		}
		if len(tx.commands) == 0 {
			return nil
		}
		_, err := e.options.Outbox.Append(disk.Tx, tx.commands...)
		return err
	}, func() {
		e.noteDurable(tx.sessions)
		for _, do := range tx.durable {
			do()
		}
	})
	return ticket
}
