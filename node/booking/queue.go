package booking

import (
	"fmt"
	"strings"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// queue is the sessions of a pool that are still to be despatched, in lines:
// those of one line ask the same of an executor, so that one that can't run the
// first needn't look at the others, and can be told how many there are, however
// long the line is. Service.line keeps it as the sessions change.
type queue struct {
	Lines   map[string]*Line
	Members map[identity.UUID]*member
	came    uint64     // sessions that have ever become due
	Due     int        // how many wait for an executor now
	calling func(bool) // is told whether anything is due
}

// Line is sessions that the same executors can run.
type Line struct {
	Key    string
	Like   *store.Session // one of them
	All    int            // how many there are
	Due    int            // of those: how many wait for an executor now
	Vetoed int            // of those: how many are kept back by a veto
	first  []place        // those that are due, in the order they came; some have left
}

// place is a session's place among those of a line that are due.
type place struct {
	ID   identity.UUID
	came uint64
}

// member is a session in a line.
type member struct {
	Line   *Line
	Came   uint64 // when it became due, counted in sessions of the queue; 0: it isn't
	since  scheduling.Instant
	Vetoed bool
	look   scheduling.Instant // when the agenda looks next whether it is due; 0: it doesn't
}

func newQueue(calling func(bool)) queue {
	return queue{Lines: map[string]*Line{}, Members: map[identity.UUID]*member{}, calling: calling}
}

// enter takes a session in that is to be despatched some time.
func (q *queue) enter(s *store.Session) {
	if q.Members[s.ID] != nil {
		return
	}
	key := LineKey(s)
	l := q.Lines[key]
	if l == nil {
		l = &Line{Key: key, Like: s}
		q.Lines[key] = l
	}
	l.All++
	q.Members[s.ID] = &member{Line: l}
}

// leave takes a session out.
func (q *queue) leave(id identity.UUID) {
	m := q.Members[id]
	if m == nil {
		return
	}
	q.keepBack(id, false)
	q.Postpone(id)
	delete(q.Members, id)
	if m.Line.All--; m.Line.All == 0 {
		delete(q.Lines, m.Line.Key)
	}
}

// call makes a session due: it waits for an executor from now on.
func (q *queue) call(id identity.UUID, now scheduling.Instant) {
	m := q.Members[id]
	if m == nil || m.Came != 0 {
		return
	}
	q.keepBack(id, false)
	q.came++
	if q.Due++; q.Due == 1 {
		q.calling(true)
	}
	m.Came, m.since = q.came, now
	m.Line.Due++
	m.Line.first = append(m.Line.first, place{id, m.Came})
}

// Postpone makes a session not due: it begins later.
func (q *queue) Postpone(id identity.UUID) {
	m := q.Members[id]
	if m == nil || m.Came == 0 {
		return
	}
	m.Came = 0
	if q.Due--; q.Due == 0 {
		q.calling(false)
	}
	if m.Line.Due--; m.Line.Due == 0 {
		m.Line.first = nil
	}
}

// keepBack notes whether a veto keeps a session back.
func (q *queue) keepBack(id identity.UUID, vetoed bool) {
	m := q.Members[id]
	if m == nil || m.Vetoed == vetoed {
		return
	}
	m.Vetoed = vetoed
	if vetoed {
		m.Line.Vetoed++
		return
	}
	m.Line.Vetoed--
}

// next is the session of a line that has waited longest; none: nothing is due.
func (q *queue) next(l *Line) (place, bool) {
	for len(l.first) > 0 {
		if m := q.Members[l.first[0].ID]; m != nil && m.Came == l.first[0].came {
			return l.first[0], true
		}
		l.first = l.first[1:]
	}
	return place{}, false
}

// LineKey tells apart what sessions ask of an executor.
func LineKey(s *store.Session) string {
	r := s.Plan.Resources
	return fmt.Sprintf("%t %d %d %d %d %s %s\x00%s\x00%s", s.Plan.Simulated, r.Cores, r.Memory, r.Storage, r.GPUs, s.Pinned, s.Kind,
		strings.Join(s.Data, " "), strings.Join(s.Schemes, " "))
}

// line keeps the queues as they must be when a session changes from one state,
// nil if it wasn't there, to another.
func (svc *Service) line(tx *engine.Tx, was, is *store.Session) {
	if was != nil && store.Despatchable(was) && (!store.Despatchable(is) || was.Plan.Pool != is.Plan.Pool) {
		svc.state(tx).pools[was.Plan.Pool].Queue.leave(was.ID)
	}
	if !store.Despatchable(is) {
		return
	}
	p, now := svc.state(tx).pools[is.Plan.Pool], tx.Now()
	p.Queue.enter(is)
	if dueAt(p, is) > now {
		p.Queue.Postpone(is.ID)
	}
	if is.NotBefore > now && (was == nil || is.NotBefore != was.NotBefore || is.Plan.Pool != was.Plan.Pool) {
		p.Queue.keepBack(is.ID, true)
		id := is.ID
		tx.At(is.NotBefore, func(tx *engine.Tx) {
			now := tx.Now()
			if s := tx.Session(id); s != nil && s.NotBefore <= now && svc.state(tx).pools[s.Plan.Pool] == p {
				p.Queue.keepBack(id, false)
			}
		})
	}
}

// Unable says why an executor never can run the sessions of a line, "" if it can.
func (e *Executor) Unable(l *Line) string {
	switch {
	case e.Registration.Simulated != l.Like.Plan.Simulated || !e.is(l.Like.Pinned) || !e.takes(l.Like.Kind, l.Like.Data, l.Like.Schemes):
		return despatch.ReasonWrongKind
	case !l.Like.Plan.Resources.Fits(scheduling.Resources(e.Registration.Capacity)) || !e.Pool.Timeline.Machines.Hold(l.Like.Plan.Resources):
		return despatch.ReasonTooLarge
	}
	return ""
}
