package booking

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Pool is resources that are booked together: those that the built-in executors
// share, or those of one other executor. It adds the node's side to the scheduler's pool.
type Pool struct {
	*scheduling.Pool
	svc       *Service
	ID        identity.UUID       // zero: the node's own
	windows   []scheduling.Window // in which it works but for closures; none: always
	Executors map[identity.UUID]*Executor
	shared    *scheduling.Resources // what its executors have together, where that was changed
	Waiters   []*Waiter             // polls that wait for work, the oldest first
	Serving   bool                  // a timer is set to answer them
	freed     bool                  // a timer is set to backfill
	tidied    bool                  // a timer is set to prune
	steered   scheduling.Instant    // when an array last began to avoid it
}

// Executor is a registered executor.
type Executor struct {
	*store.Executor
	Pool    *Pool
	Running int
	Closed  *store.Closure     // it takes no new work, though others of its pool do
	HungUp  scheduling.Instant // when its poll was cut off, with no sign of life since; 0: it wasn't
	// Returned says that it is new to this process, or was unavailable for a time, since its last renewal.
	Returned bool
	// ReportsStarts says that it has reported the start of a program since this node began.
	ReportsStarts bool
	// Health is in memory only: after a restart, the next failures find a sick executor again.
	Health scheduling.Health
	Fault  Fault // the last that Health has counted

	excusedUntil scheduling.Instant
	all          map[identity.UUID]*Executor // those of the site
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

// Available reports whether an executor can be counted on for new work.
func (e *Executor) Available(now scheduling.Instant) bool {
	return e.Alive(now) && e.Closed == nil && (e.HungUp == 0 || e.Running > 0 || now.Sub(e.HungUp) < HungUpFor)
}

// Heard notes a sign of life.
func (e *Executor) Heard(now scheduling.Instant) {
	e.Returned = e.Returned || !e.Available(now)
	e.Seen, e.HungUp = now, 0
}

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
		if _, wants := despatch.RunTokenOf(k); (wants || k == despatch.KindLogin) && !slices.Contains(data, k) {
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
	if dir, is := request.NeededDirectory(needs); is {
		return slices.Contains(r.InPlace, dir)
	}
	if needs == request.ByDescriptor {
		return !r.MountsByName
	}
	if kind == ivoa.KindWorkflow && located {
		return slices.ContainsFunc(r.Engines, func(has despatch.Engine) bool { return has.Name == other && has.Unusable == "" })
	}
	if kind == despatch.KindLive && slices.Contains(r.Live, other) {
		return true
	}
	if files, is := request.NeededImageFiles(needs); is {
		return slices.ContainsFunc(files, func(file string) bool { return imagename.Within(file, r.ImageDirectories...) })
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

// Takers lists the executors that really run what is known of a request.
func (svc *Service) Takers(tx *engine.Tx, q *request.Parsed) (all []despatch.Registration) {
	for _, e := range svc.Executors(tx) {
		if e.Alive(tx.Now()) && !e.Registration.Simulated && e.is(q.Executor) && e.takes(q.Kind, q.DataKinds, nil) {
			all = append(all, e.Registration)
		}
	}
	return all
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

// TidyEvery is how often what is over is dropped from a timeline.
const TidyEvery = 2 * scheduling.Second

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

// Extend lets a running session's booking end later, if there is room. One that
// had none for a while is booked again.
func (p *Pool) Extend(tx *engine.Tx, s *store.Session, now, end scheduling.Instant) bool {
	if s.Plan.Queued {
		return true
	}
	pools := p.svc.PoolsOf(tx, s)
	for i, other := range pools {
		if !other.extend(s, now, end) {
			for _, extended := range pools[:i] { // all of its machines have the same time
				_ = extended.Timeline.End(store.EntryID(s.ID), max(now, s.Plan.End))
			}
			return false
		}
	}
	return true
}

func (p *Pool) extend(s *store.Session, now, end scheduling.Instant) bool {
	booked, found := p.Timeline.Booking(store.EntryID(s.ID))
	if !found {
		b := store.BookingOf(s)
		b.Slot.Window, b.Movable = scheduling.Window{Start: now, End: end}, false
		return p.Timeline.Book(b) == nil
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
			tx.Change(s, func(s *store.Session) { store.Fire(s, store.EventWait, tx.Now()) })
		}
	}
	svc.state(tx).accepted = nil
}

// Release frees a session's booking.
func (svc *Service) Release(tx *engine.Tx, s *store.Session) {
	for _, p := range svc.PoolsOf(tx, s) {
		// A booking that has run out is pruned, and there is nothing left to free.
		if err := p.Timeline.End(store.EntryID(s.ID), tx.Now()); err == nil {
			p.Free(tx)
			p.tidy(tx)
		}
	}
	svc.serveQueue(tx) // its tentative slot may have kept others out
}

func (svc *Service) OpenPool(tx *engine.Tx, id identity.UUID, capacity scheduling.Resources, windows ...scheduling.Window) error {
	timeline, err := scheduling.NewTimeline(capacity, windows...)
	if err != nil {
		return fmt.Errorf("open a timeline: %w", err)
	}
	svc.state(tx).ordered = nil
	svc.state(tx).pools[id] = &Pool{
		Pool: svc.state(tx).site.Add(scheduling.PoolID(id), timeline),
		svc:  svc, ID: id, windows: windows, Executors: map[identity.UUID]*Executor{},
	}
	return nil
}

// closePool forgets a pool.
func (svc *Service) closePool(tx *engine.Tx, id identity.UUID) {
	svc.state(tx).ordered = nil
	delete(svc.state(tx).pools, id)
	svc.state(tx).site.Remove(scheduling.PoolID(id))
}

// PoolsInOrder lists all pools by their ids. The caller must not change the list.
func (svc *Service) PoolsInOrder(tx *engine.Tx) []*Pool {
	state := svc.state(tx)
	if state.ordered == nil {
		state.ordered = slices.SortedFunc(maps.Values(state.pools), func(x, y *Pool) int { return store.CompareUUIDs(x.ID, y.ID) })
	}
	return state.ordered
}

// Enrol adds an executor to a pool.
func (p *Pool) Enrol(tx *engine.Tx, e *store.Executor) *Executor {
	enrolled := &Executor{Executor: e, Pool: p, Returned: true, all: p.svc.state(tx).executors}
	p.Executors[e.ID] = enrolled
	p.AddExecutor(enrolled)
	p.limitTime(enrolled)
	p.updateFabric()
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

// NeedsLogins reports whether the executor runs each job under its user's login.
func (e *Executor) NeedsLogins() bool {
	return slices.Contains(e.Registration.Kinds, despatch.KindLogin)
}
