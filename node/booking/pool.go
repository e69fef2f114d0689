package booking

import (
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/request"
	"starling/node/store"
	"starling/scheduling"
)

// Pool is resources that are booked together: those that the built-in executors
// share, or those of one other executor.
type Pool struct {
	svc       *Service
	ID        identity.UUID // zero: the node's own
	Timeline  *scheduling.Timeline
	windows   []scheduling.Window // in which it works but for closures; none: always
	Executors map[identity.UUID]*Executor
	shared    *scheduling.Resources // what its executors have together, where that was changed
	// Running is what attempts in progress really take. A slot may be free on
	// the timeline while whoever had it before is still being stopped.
	Running scheduling.Resources
	Queue   queue              // sessions to despatch
	Waiters []*Waiter          // polls that wait for them, who came first first
	Serving bool               // to give them something is on the agenda
	crowded scheduling.Instant // when something was due last for which there was no room, though it was booked
	dirty   bool               // room has appeared; bookings may move forward
	tidied  bool               // pruning is on the agenda
}

// Executor is a registered executor.
type Executor struct {
	*store.Executor
	Pool    *Pool
	Running int
	Closed  *store.Closure     // it takes no new work, though others of its pool do
	HungUp  scheduling.Instant // when its poll was cut off, with no sign of life since; 0: it wasn't
}

// newPool returns a pool without executors. In calling it stands while anything is due.
func newPool(svc *Service, id identity.UUID, timeline *scheduling.Timeline, calling map[*Pool]struct{}) *Pool {
	p := &Pool{svc: svc, ID: id, Timeline: timeline, Executors: map[identity.UUID]*Executor{}}
	p.Queue = newQueue(func(due bool) {
		if due {
			calling[p] = struct{}{}
			return
		}
		delete(calling, p)
	})
	return p
}

// RenewSeconds is how often an executor must register again.
const RenewSeconds = 30

// AliveFor is how long an executor is believed in without a sign of life:
// three renewals.
const AliveFor = 3 * RenewSeconds * scheduling.Second

// Alive reports whether an executor has not signed off, and was heard of.
func (e *Executor) Alive(now scheduling.Instant) bool {
	return e.Left == 0 && now.Sub(e.Seen) < AliveFor
}

// HungUpFor is how long an executor may take to ask again when its poll was cut off.
const HungUpFor = 10 * scheduling.Second

// There reports whether an executor can be counted on for new work.
func (e *Executor) There(now scheduling.Instant) bool {
	return e.Alive(now) && e.Closed == nil && (e.HungUp == 0 || e.Running > 0 || now.Sub(e.HungUp) < HungUpFor)
}

// Heard notes a sign of life.
func (e *Executor) Heard(now scheduling.Instant) { e.Seen, e.HungUp = now, 0 }

// is reports whether the executor is the one that is wanted; zero wants any.
func (e *Executor) is(wanted identity.UUID) bool { return wanted.IsZero() || wanted == e.ID }

// takes reports whether the executor can run a session of these kinds.
func (e *Executor) takes(kind string, data, schemes []string) bool {
	if !slices.Contains(e.Registration.Kinds, kind) && !(kind == ivoa.KindDockerContainer && slices.ContainsFunc(data, isImage)) {
		return false
	}
	for _, d := range data {
		if !e.Stages(d) {
			return false
		}
	}
	for _, k := range e.Registration.Kinds {
		if _, wants := despatch.RunTokenOf(k); wants && !slices.Contains(data, k) {
			return false
		}
	}
	if e.Registration.Simulated {
		return true
	}
	for _, s := range schemes {
		if !slices.Contains(e.Registration.Schemes, s) {
			return false
		}
	}
	return true
}

// Stages reports whether the executor can stage data with such needs (stagingNeeds,
// comparingNeeds).
func (e *Executor) Stages(needs string) bool {
	kind, other, located := strings.Cut(needs, request.LocatedAt)
	r := e.Registration
	if locations, is := request.IsImage(needs); is && request.StandsFor(r, locations) {
		return true
	}
	if _, is := despatch.RunTokenOf(needs); is {
		return true // who doesn't want it leaves it
	}
	if name, wanted, is := store.NeededAttribute(needs); is {
		return len(despatch.Matching(r.Attributes, name, wanted)) > 0
	}
	return slices.Contains(r.Kinds, kind) || slices.Contains(r.Kinds, other) ||
		located && slices.Contains(r.Kinds, ivoa.KindSimpleData) && slices.Contains(r.Schemes, other)
}

func isImage(need string) bool {
	_, is := request.IsImage(need)
	return is
}

// Runs reports whether the executor runs executables of a kind, containers of some images
// included.
func (e *Executor) Runs(kind string) bool {
	return slices.Contains(e.Registration.Kinds, kind) || kind == ivoa.KindDockerContainer && len(e.Registration.Images) > 0
}

// RunsLike reports whether the executor runs executables of the kinds that a question has.
func (e *Executor) RunsLike(q *request.Parsed) bool {
	return e.Runs(q.Kind) && !slices.ContainsFunc(q.DataKinds, func(need string) bool {
		kind, _, _ := strings.Cut(need, request.LocatedAt)
		return (kind == ivoa.KindDockerContainer || kind == ivoa.KindProcess) && !e.Runs(kind)
	})
}

// Lacks counts the needs that the executor doesn't meet.
func (e *Executor) Lacks(needs []string) (n int) {
	for _, need := range needs {
		if !e.Stages(need) {
			n++
		}
	}
	return n
}

// Able is the executor by which a pool would run a question's executable: one that runs
// things, or else one that simulates; of several the largest. Nil: there is none.
func (p *Pool) Able(q *request.Parsed, now scheduling.Instant) (best *Executor) {
	for _, e := range p.Executors {
		if e.Alive(now) && e.is(q.Executor) && e.takes(q.Kind, q.DataKinds, q.Schemes) && (best == nil || e.better(best, q)) {
			best = e
		}
	}
	return best
}

// Shared reports whether others use a pool's machines, too, so that starts there are expected
// and not promised.
func (p *Pool) Shared() bool {
	for _, e := range p.Executors {
		if len(e.Registration.Expected) > 0 {
			return true
		}
	}
	return false
}

// better reports whether a session had rather be run by this executor than by another: one
// that runs things than one that simulates, and containers by a container engine.
func (e *Executor) better(other *Executor, q *request.Parsed) bool {
	if e.Registration.Simulated != other.Registration.Simulated {
		return other.Registration.Simulated
	}
	if slices.ContainsFunc(q.DataKinds, isImage) {
		engine, others := slices.Contains(e.Registration.Kinds, ivoa.KindDockerContainer), slices.Contains(other.Registration.Kinds, ivoa.KindDockerContainer)
		if engine != others {
			return engine
		}
	}
	return scheduling.Resources(other.Registration.Capacity).Fits(scheduling.Resources(e.Registration.Capacity))
}

// Free marks that room has appeared in a pool, and puts it on the agenda to
// move bookings forward. Many ends close together cost one pass.
func (p *Pool) Free(tx *engine.Tx) {
	if p.dirty {
		return
	}
	p.dirty = true
	tx.At(tx.Now().Add(compressDelay), func(tx *engine.Tx) { p.compress(tx) })
}

const (
	// compressDelay gathers the ends of a few milliseconds.
	compressDelay = 5 * scheduling.Millisecond
	// compressBudget bounds one pass to about a millisecond of the lock, with
	// 10,000 bookings waiting; what is left out moves with the next end.
	compressBudget = 256
	// TidyEvery is how often what is over is dropped from a timeline.
	TidyEvery = 2 * scheduling.Second
)

// compress moves bookings forward into room that has appeared, what others wait for too.
func (p *Pool) compress(tx *engine.Tx) {
	p.dirty = false
	p.pull(tx)
	for _, m := range p.Timeline.Compress(tx.Now(), compressBudget) {
		s := tx.Session(identity.UUID(m.ID))
		if s == nil {
			continue
		}
		s = tx.Change(s, func(s *store.Session) {
			s.Plan.End = s.Plan.End.Add(m.To.Sub(s.Plan.Start))
			s.Plan.Start = m.To
			s.Plan.Latest = s.Plan.Start
		})
		p.Expect(tx, s)
	}
}

// dueAt is when a session is to be despatched: at its start, but to a system with a queue of its
// own as soon as its user lets it begin. There it waits its turn, which would never come if it
// joined the queue when it is expected to begin.
func dueAt(p *Pool, s *store.Session) scheduling.Instant {
	for _, e := range p.Executors {
		if e.Registration.Elsewhere && e.is(s.Pinned) && len(e.Registration.Expected) > 0 {
			return min(s.Plan.Start, store.NotBefore(s))
		}
	}
	return s.Plan.Start
}

// Expect puts it on the agenda to despatch a booked session when it is due.
//
// It looks once in a lease at least. A booking that moves forward day by day, as
// others end early, is looked for soon enough by then, and leaves nothing behind.
func (p *Pool) Expect(tx *engine.Tx, s *store.Session) {
	if _, stranded := p.svc.state(tx).stranded[s.ID]; stranded || s.Times.Unpaid { // it is expected once it has a place, and is paid for
		return
	}
	m, now := p.Queue.Members[s.ID], tx.Now()
	if m == nil {
		return
	}
	due := dueAt(p, s)
	if due <= now {
		p.Queue.call(s.ID, now)
		p.svc.due(tx, p)
		return
	}
	look := min(due, now.Add(p.svc.Lease()))
	if m.look != 0 && m.look <= look {
		return
	}
	m.look = look
	id := s.ID
	tx.At(look, func(tx *engine.Tx) {
		if m := p.Queue.Members[id]; m != nil && m.look == look && p.svc.state(tx).pools[p.ID] == p {
			m.look = 0
			p.Expect(tx, tx.Session(id))
		}
	})
}

// tidy drops what is over from a pool's timeline, now and then.
func (p *Pool) tidy(tx *engine.Tx) {
	if p.tidied {
		return
	}
	p.tidied = true
	tx.At(tx.Now().Add(TidyEvery), func(tx *engine.Tx) {
		now := tx.Now()
		p.tidied = false
		p.Timeline.Prune(now)
	})
}

// room reports whether a pool has room for a session of a line beside what really
// runs: its slot may be free on the timeline while whoever had it before is still
// being stopped.
func (p *Pool) room(l *Line) bool {
	return l.Like.Plan.Resources.Add(p.Running).Fits(p.Timeline.Capacity())
}

// Oldest finds the session that has waited longest of those that an executor can
// have now.
func (p *Pool) Oldest(e *Executor, now scheduling.Instant) (first place, found bool) {
	if p.Queue.Due == 0 {
		return first, false
	}
	for _, l := range p.Queue.Lines {
		if l.Due == 0 || e.Unable(l) != "" {
			continue
		}
		if !p.room(l) {
			p.crowded = now
			continue
		}
		if at, any := p.Queue.next(l); any && (!found || at.came < first.came) {
			first, found = at, true
		}
	}
	return first, found
}

// Extend lets a running session's booking end later, if there is room. One that
// had none for a while is booked again.
func (p *Pool) Extend(_ *engine.Tx, s *store.Session, now, end scheduling.Instant) bool {
	booked, found := p.Timeline.Booking(store.EntryID(s.ID))
	if !found {
		slot := store.SlotOf(s.Plan)
		slot.Window = scheduling.Window{Start: now, End: end}
		return p.Timeline.Book(scheduling.Booking{ID: store.EntryID(s.ID), Slot: slot}) == nil
	}
	return p.Timeline.Move(store.EntryID(s.ID), scheduling.Window{Start: booked.Slot.Start, End: end}) == nil
}

// Await lets an accepted session wait for its turn.
func (p *Pool) Await(tx *engine.Tx, id identity.UUID) {
	p.svc.state(tx).accepted = append(p.svc.state(tx).accepted, id)
	if len(p.svc.state(tx).accepted) == 1 {
		tx.At(tx.Now().Add(AwaitDelay), p.svc.awaitAccepted)
	}
	p.Expect(tx, tx.Session(id))
}

// AwaitDelay gathers what has been accepted: one write tells of
// all of it, and what is despatched meanwhile needs none.
const AwaitDelay = 50 * scheduling.Millisecond

// awaitAccepted makes of ACCEPTED, which the answers to the users say, WAITING.
// Nobody waits for that.
func (svc *Service) awaitAccepted(tx *engine.Tx) {
	for _, id := range svc.state(tx).accepted {
		if s := tx.Session(id); s != nil && s.Phase == ivoa.SessionAccepted {
			tx.Change(s, func(s *store.Session) { store.Advance(s, ivoa.SessionWaiting, tx.Now()) })
		}
	}
	svc.state(tx).accepted = nil
}

// Release frees a session's booking.
func (svc *Service) Release(tx *engine.Tx, s *store.Session) {
	p := svc.state(tx).pools[s.Plan.Pool]
	if p == nil {
		return
	}
	// A booking that has run out is pruned, and there is nothing left to free.
	if err := p.Timeline.End(store.EntryID(s.ID), tx.Now()); err == nil {
		p.Free(tx)
		p.tidy(tx)
	}
}

func (svc *Service) OpenPool(tx *engine.Tx, id identity.UUID, capacity scheduling.Resources, windows ...scheduling.Window) error {
	timeline, err := scheduling.NewTimeline(capacity, windows...)
	if err != nil {
		return fmt.Errorf("open a timeline: %w", err)
	}
	p := newPool(svc, id, timeline, svc.state(tx).calling)
	p.windows = windows
	svc.state(tx).pools[id] = p
	svc.state(tx).site.Add(scheduling.PoolID(id), timeline)
	return nil
}

// Enrol adds an executor to a pool.
func (p *Pool) Enrol(tx *engine.Tx, e *store.Executor) *Executor {
	enrolled := &Executor{Executor: e, Pool: p}
	p.Executors[e.ID] = enrolled
	p.svc.state(tx).executors[e.ID] = enrolled
	return enrolled
}

// Working reports whether a pool works at an instant.
func (p *Pool) Working(now scheduling.Instant) bool {
	windows := p.Timeline.Windows()
	for _, w := range windows {
		if w.Contains(scheduling.Window{Start: now, End: now.Add(1)}) {
			return true
		}
	}
	return len(windows) == 0
}
