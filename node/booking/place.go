package booking

import (
	"cmp"
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// A booking belongs to the site, though each pool has a timeline of its own: a session
// that waits is booked where it can begin first, and again whenever that changes.

// runs reports whether a pool has an executor, there at present, that can run a session.
func (p *Pool) runs(s *store.Session, now scheduling.Instant) bool {
	l := Line{Like: s}
	for _, e := range p.Executors {
		if e.There(now) && e.Unable(&l) == "" {
			return true
		}
	}
	return false
}

// avoids reports whether a session had better not go to a pool: its last attempt failed there.
func (p *Pool) avoids(s *store.Session) bool {
	_, failed := p.Executors[s.Avoid]
	return failed && len(p.Executors) == 1
}

// avoidFor is how much later a session may begin to avoid the executor at which its last
// attempt failed: longer, and that one is tried again.
const avoidFor = 10 * scheduling.Minute

// lastAttempt reports whether a session fails for good if its next attempt does.
func (svc *Service) lastAttempt(s *store.Session) bool { return s.Tries+1 >= svc.Sessions.Attempts }

// first finds the pool in which a session can begin first, of those that have an executor
// for it. Nil: there is none.
func (svc *Service) first(tx *engine.Tx, s *store.Session, from scheduling.Instant) (to *Pool, slot scheduling.Slot) {
	now, pools := tx.Now(), svc.state(tx).pools
	query := scheduling.Query{
		Need: s.Plan.Resources, Duration: store.SpanOf(s),
		NotBefore: from, NotAfter: store.LatestStart(s),
	}
	var avoided bool
	at, slot, found := svc.state(tx).site.Earliest(query, func(id scheduling.PoolID) bool {
		p := pools[identity.UUID(id)]
		if !p.runs(s, now) {
			return false
		}
		avoided = avoided || p.avoids(s)
		return !p.avoids(s)
	})
	if found && (!avoided || svc.lastAttempt(s) || slot.Start <= query.NotBefore.Add(avoidFor)) {
		return pools[identity.UUID(at)], slot
	}
	if avoided {
		at, slot, found = svc.state(tx).site.Earliest(query, func(id scheduling.PoolID) bool { return pools[identity.UUID(id)].runs(s, now) })
	}
	if !found {
		return nil, slot
	}
	return pools[identity.UUID(at)], slot
}

// closed reports whether no executor that could run a session works at any time at which
// that may begin.
func (svc *Service) closed(tx *engine.Tx, s *store.Session, from scheduling.Instant) bool {
	may := scheduling.Window{Start: from, End: store.LatestStart(s).Add(1)}
	for _, p := range svc.state(tx).pools {
		if !p.runs(s, tx.Now()) {
			continue
		}
		windows := p.Timeline.Windows()
		if len(windows) == 0 || slices.ContainsFunc(windows, may.Overlaps) {
			return false
		}
	}
	return true
}

// Place books a session that waits where it can begin first, from an instant on. Where
// nobody at the site can run it at present, it waits for who can.
func (svc *Service) Place(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	home := svc.state(tx).pools[s.Plan.Pool]
	_ = home.Timeline.End(store.EntryID(s.ID), min(from, s.Plan.Start)) // it may be pruned already
	to, slot := svc.first(tx, s, from)
	if to == nil && !svc.closed(tx, s, from) && (s.Plan.NotAfter > 0 || store.Repeats(s)) {
		return svc.Unstartable(tx, s)
	}
	if to == nil { // its executor may come back, and have room for it
		var fits bool
		slot, fits = home.Timeline.EarliestFit(scheduling.Query{
			Need: s.Plan.Resources, Duration: store.SpanOf(s),
			NotBefore: from, NotAfter: store.LatestStart(s),
		})
		if !fits {
			return svc.Stranded.strand(tx, s, from)
		}
		to = home
	}
	return svc.bookAt(tx, s, to, slot.Start)
}

// bookAt books a session that is booked nowhere in a pool, from a start at which there is room.
func (svc *Service) bookAt(tx *engine.Tx, s *store.Session, to *Pool, start scheduling.Instant) *store.Session {
	s = svc.settle(tx, s, to, start)
	if err := svc.Book(tx, s); err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "a session could not be booked again", "session", s.ID.String(), "error", err)
	}
	to.Expect(tx, s)
	return s
}

// settle notes where and when a session is booked now.
func (svc *Service) settle(tx *engine.Tx, s *store.Session, to *Pool, start scheduling.Instant) *store.Session {
	delete(svc.state(tx).stranded, s.ID)
	plan, was := s.Plan, s.Plan.Start
	plan.Pool = to.ID
	plan.Start, plan.Latest, plan.End = start, start, start.Add(store.SpanOf(s))
	if plan == s.Plan {
		return s
	}
	rates := svc.PoolName(tx, s.Plan.Pool)
	return tx.Change(s, func(s *store.Session) {
		if plan.Pool != s.Plan.Pool && s.Rates == nil {
			s.Rates = &rates
		}
		s.Plan = plan
		to.moved(s, was, tx.Now())
	})
}

// Advance books a session earlier, in any pool, if it can begin before it is to: an offer
// has room for being accepted late, which it needs no more.
func (svc *Service) Advance(tx *engine.Tx, s *store.Session) *store.Session {
	from := max(tx.Now(), store.NotBefore(s))
	if s.Plan.Start.Sub(from) <= soon {
		return s
	}
	to, slot := svc.first(tx, s, from)
	if to == nil || slot.Start >= s.Plan.Start {
		return s
	}
	svc.Unbook(tx, s)
	svc.state(tx).pools[s.Plan.Pool].Free(tx)
	return svc.bookAt(tx, s, to, slot.Start)
}

// pull has what waits for later, in any pool, begin in this one where it can at once.
func (p *Pool) pull(tx *engine.Tx) {
	svc, now := p.svc, tx.Now()
	for _, m := range svc.state(tx).site.Pull(scheduling.PoolID(p.ID), now, compressBudget, func(id scheduling.EntryID) bool {
		s := tx.Session(identity.UUID(id))
		return s != nil && p.runs(s, now) && !p.avoids(s)
	}) {
		s := svc.settle(tx, tx.Session(identity.UUID(m.ID)), p, m.To)
		p.Expect(tx, s)
		if from := svc.state(tx).pools[identity.UUID(m.Pool)]; from != p {
			from.Free(tx)
		}
	}
}

// strand lets a session wait that no executor of the site can run at present, whatever the
// time: it is booked when one comes that can, or fails when none has for sessions.lapse.
func (svc *Stranded) strand(tx *engine.Tx, s *store.Session, from scheduling.Instant) *store.Session {
	now := tx.Now()
	svc.state(tx).pools[s.Plan.Pool].Queue.Postpone(s.ID)
	if _, already := svc.state(tx).stranded[s.ID]; already {
		return s
	}
	since := max(now, from)
	svc.state(tx).stranded[s.ID] = since
	if c, closed := svc.Closures.Now(tx, svc.state(tx).pools[s.Plan.Pool]); closed {
		return tx.Change(s, func(s *store.Session) {
			m := svc.Closures.Message(c, svc.PoolName(tx, c.Executor), now, ivoa.LevelWarn)
			s.Messages = store.AppendMessage(s.Messages, m)
			store.Note(s, store.Step{At: now, Message: m.Text})
		})
	}
	until := since.Add(svc.Lapses.lapse())
	if s.Plan.NotAfter > 0 {
		until = s.Plan.NotAfter
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, now, ivoa.LevelWarn, "no executor of {site} has {resources} for this at present: it begins when one has, and fails at {until} if none comes",
			"site", string(svc.Name), "resources", s.Plan.Resources.String(), "until", ivoa.FormatInstant(until.Time()))
	})
}

// Reconsider books what is stranded, if there is an executor for it by now; what has waited
// for sessions.lapse fails.
func (svc *Stranded) Reconsider(tx *engine.Tx) {
	if len(svc.state(tx).stranded) == 0 {
		return
	}
	now := tx.Now()
	for _, s := range svc.strandedInOrder(tx) {
		switch to, slot := svc.first(tx, s, max(now, s.NotBefore, s.Plan.Earliest)); {
		case to != nil:
			s = svc.bookAt(tx, s, to, slot.Start)
			tx.Change(s, func(s *store.Session) {
				store.Tell(s, now, ivoa.LevelInfo, "an executor has come that can run this: the start is {start}",
					"start", ivoa.FormatInstant(s.Plan.RunStart().Time()))
			})
		case svc.TooLate(s, now):
			delete(svc.state(tx).stranded, s.ID)
			svc.Unstartable(tx, s)
		case svc.Closures.bar(tx, s): // until whoever ordered the maintenance ends it
		case s.Plan.NotAfter == 0 && now.Sub(svc.state(tx).stranded[s.ID]) >= svc.Lapses.lapse():
			delete(svc.state(tx).stranded, s.ID)
			svc.Despair(tx, s)
		}
	}
}

// strandedInOrder lists the sessions that are stranded and still wait, the oldest first.
func (svc *Stranded) strandedInOrder(tx *engine.Tx) (list []*store.Session) {
	for id := range svc.state(tx).stranded {
		s := tx.Session(id)
		if s == nil || !store.Despatchable(s) {
			delete(svc.state(tx).stranded, id)
			continue
		}
		list = append(list, s)
	}
	slices.SortFunc(list, func(x, y *store.Session) int { return store.CompareUUIDs(x.ID, y.ID) })
	return list
}

// Despair ends a session for which no executor has come.
func (svc *Stranded) Despair(tx *engine.Tx, s *store.Session) {
	svc.abandon(tx, s, "no executor has come for it in {time}, and no other here can run it",
		"time", text.Duration(svc.Sessions.Lapse))
}

// moveBudget bounds how many sessions one decision moves: the rest follows a moment later.
const moveBudget = 64

// Vacate moves what waits in a pool and has nobody there to run it to others that can, those
// that begin first first. Where there are none it stays: its executor may come back.
func (svc *Service) Vacate(tx *engine.Tx, p *Pool, why string) {
	now := tx.Now()
	var leaving []*store.Session
	for id := range p.Queue.Members {
		if s := tx.Session(id); !p.runs(s, now) {
			leaving = append(leaving, s)
		}
	}
	slices.SortFunc(leaving, func(x, y *store.Session) int {
		return cmp.Or(cmp.Compare(x.Plan.Start, y.Plan.Start), store.CompareUUIDs(x.ID, y.ID))
	})
	moved := 0
	for _, s := range leaving {
		if moved == moveBudget {
			tx.At(now.Add(compressDelay), func(tx *engine.Tx) {
				if svc.state(tx).pools[p.ID] == p {
					svc.Vacate(tx, p, why)
				}
			})
			return
		}
		planned := max(now, s.Plan.Start)
		to, slot := svc.first(tx, s, max(now, s.NotBefore, s.Plan.Earliest))
		if to == nil {
			continue
		}
		moved++
		svc.Unbook(tx, s)
		s = svc.bookAt(tx, s, to, slot.Start)
		if s.Plan.Start > planned.Add(soon) {
			tx.Change(s, func(s *store.Session) {
				store.Tell(s, now, ivoa.LevelWarn, why+": another takes this over, and the start moves to {start}",
					"start", ivoa.FormatInstant(s.Plan.RunStart().Time()))
			})
		}
	}
	if moved > 0 {
		p.Free(tx)
	}
}

// adoptDelay is how long a session that is due is left to the pool that it is booked in,
// before any other may take it.
const adoptDelay = scheduling.Second

// mostAdopted bounds the sessions of one line at which an executor of another pool looks.
const mostAdopted = 64

// Adopt takes over, for an executor with nothing to do, the session that has been due for
// longest in another pool, if it can run it from now on. Nil: there is none.
func (svc *Service) Adopt(tx *engine.Tx, e *Executor) *store.Session {
	now := tx.Now()
	p := e.Pool
	var first *store.Session
	for other := range svc.state(tx).calling {
		if other == p {
			continue
		}
		for _, l := range other.Queue.Lines {
			if l.Due == 0 || e.Unable(l) != "" || !p.room(l) {
				continue
			}
			for _, at := range l.first[:min(len(l.first), mostAdopted)] {
				m := other.Queue.Members[at.ID]
				if m == nil || m.Came != at.came {
					continue
				}
				if now.Sub(m.since) < adoptDelay {
					break // so are those behind it
				}
				s := tx.Session(at.ID)
				if earlier(first, s) {
					break // than those behind it, too
				}
				if s.Avoid == e.ID && (svc.lastAttempt(s) || now.Sub(m.since) < avoidFor) || s.Times.Unpaid || svc.TooLate(s, now) {
					continue
				}
				if p.fitsNow(s, now) {
					first = s
					break
				}
			}
		}
	}
	if first == nil {
		return nil
	}
	home := svc.state(tx).pools[first.Plan.Pool]
	late := home.Lateness(first, now)
	first = tx.Change(first, func(s *store.Session) { s.Waits(late) })
	svc.Unbook(tx, first)
	home.Free(tx)
	return svc.bookAt(tx, first, p, now)
}

// earlier reports whether a session has been due for longer than another; nil hasn't.
func earlier(s, other *store.Session) bool {
	return s != nil && cmp.Or(cmp.Compare(s.Plan.Start, other.Plan.Start), store.CompareUUIDs(s.ID, other.ID)) <= 0
}

// fitsNow reports whether a pool has room for a session of another from now on.
func (p *Pool) fitsNow(s *store.Session, now scheduling.Instant) bool {
	_, fits := p.Timeline.EarliestFit(scheduling.Query{
		Need: s.Plan.Resources, Duration: store.SpanOf(s), NotBefore: now, NotAfter: now,
	})
	return fits
}

// Idle lists the pools in which polls wait.
func (svc *Service) Idle(tx *engine.Tx) (pools []*Pool) {
	for _, p := range svc.state(tx).pools {
		if len(p.Waiters) > 0 {
			pools = append(pools, p)
		}
	}
	slices.SortFunc(pools, func(x, y *Pool) int { return store.CompareUUIDs(x.ID, y.ID) })
	return pools
}

// Calling reports whether a session is due in any pool.
func (svc *Service) Calling(tx *engine.Tx) bool { return len(svc.state(tx).calling) > 0 }

// inOrder lists pools by their ids.
func inOrder(pools map[identity.UUID]*Pool) []*Pool {
	return slices.SortedFunc(maps.Values(pools), func(x, y *Pool) int { return store.CompareUUIDs(x.ID, y.ID) })
}

// closePool forgets a pool.
func (svc *Service) closePool(tx *engine.Tx, id identity.UUID) {
	p := svc.state(tx).pools[id]
	delete(svc.state(tx).pools, id)
	delete(svc.state(tx).calling, p)
	svc.state(tx).site.Remove(scheduling.PoolID(id))
}

// Unbook takes a session that waits off the timeline of its pool; it may be pruned already.
func (svc *Service) Unbook(tx *engine.Tx, s *store.Session) {
	_ = svc.state(tx).pools[s.Plan.Pool].Timeline.End(store.EntryID(s.ID), min(tx.Now(), s.Plan.Start))
}

// Book places a session's slot as it was.
func (svc *Service) Book(tx *engine.Tx, s *store.Session) error {
	return svc.state(tx).pools[s.Plan.Pool].Timeline.Book(scheduling.Booking{
		ID: store.EntryID(s.ID), Slot: store.SlotOf(s.Plan), NotBefore: store.NotBefore(s), Movable: !store.InProgress(s),
	})
}
