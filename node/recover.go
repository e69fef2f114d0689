package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/booking"
	"starling/node/dispatch"
	"starling/node/engine"
	"starling/node/maintenance"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/transfer"
)

// recovery takes up what a broker knew before: at the start, and after the disk has failed.
type recovery struct{ *Broker }

// reload reads the state from the store: at the start, and after the disk has
// failed. Bookings are placed where they were, attempts in progress get a fresh lease in
// which their executors can be heard of, and what should have begun meanwhile is
// despatched as soon as it fits.
func (r recovery) reload(tx *engine.Tx) error {
	tx.Reset()
	r.booking.Reset(tx)
	r.dispatch.Reset(tx)
	r.sessions.Reset(tx)
	r.arrays.Reset(tx)
	r.delivery.Reset(tx)
	r.steps.Reset(tx)
	var sessions []*store.Session
	var executors []*store.Executor
	sets := map[identity.UUID]*store.OfferSet{}
	reported := map[identity.UUID]reported{}
	var kept []*store.Kept
	var allowances map[accounting.BudgetID]store.Allowance
	var learned []transfer.Learned
	var notices []*store.OfferNotice
	var closures []store.Closure
	var resized store.Resized
	if err := r.site.Store.View(func(disk *store.Tx) (err error) {
		if executors, err = disk.Executors(); err != nil {
			return err
		}
		if allowances, err = disk.Allowances(); err != nil {
			return err
		}
		if kept, err = disk.Kept(); err != nil {
			return err
		}
		if learned, err = disk.Learned(); err != nil {
			return err
		}
		if notices, err = disk.Notices(); err != nil {
			return err
		}
		if closures, err = disk.Closures(); err != nil {
			return err
		}
		if resized, err = disk.Resized(); err != nil {
			return err
		}
		if err = r.booking.SpentBefore(disk, r.booking.Tally(tx).Spent); err != nil {
			return err
		}
		return disk.LiveSessions(func(s *store.Session) error {
			sessions = append(sessions, s)
			if s.Phase == ivoa.SessionOffered && sets[s.OfferSet] == nil {
				if sets[s.OfferSet], err = disk.OfferSet(s.OfferSet); err != nil {
					return err
				}
				if sets[s.OfferSet] == nil {
					return fmt.Errorf("session %s has lost its offer set %s", s.ID, s.OfferSet)
				}
			}
			if store.InProgress(s) {
				reported[s.Attempt.Ref], err = readReported(disk, s)
				return err
			}
			return nil
		})
	}); err != nil {
		return fmt.Errorf("read the session store: %w", err)
	}
	r.billing.Restore(tx, allowances)
	if err := r.openPools(tx, executors, sessions); err != nil {
		return err
	}
	r.booking.Closures.Restore(tx, closures)
	if err := maintenance.New(r.site, r.audit, r.booking).Restore(tx, resized); err != nil {
		return err
	}
	for _, k := range kept {
		r.booking.Kept.KeepStorage(tx, k)
	}
	r.dispatch.RecallLearned(tx, learned)
	r.place(tx, sessions, sets, reported)
	r.offers.RestoreNotices(notices)
	tx.At(tx.Now().Add(r.booking.Lapses.PatrolEvery()), r.booking.Lapses.Patrol)
	return nil
}

// reported is digests of what an attempt in progress has reported before.
type reported struct{ updates, files []uint64 }

func readReported(tx *store.Tx, s *store.Session) (reported, error) {
	r := reported{updates: tx.Updates(s.Attempt.Ref)}
	err := tx.LastFiles(s, func(f despatch.File) bool {
		r.files = append(r.files, dispatch.DigestOf(store.FileKey(f)))
		return true
	})
	return r, err
}

// openPools makes the node's own pool and one for every other executor.
func (r recovery) openPools(tx *engine.Tx, executors []*store.Executor, sessions []*store.Session) error {
	if err := r.booking.OpenPool(tx, identity.UUID{}, r.site.Capacity()); err != nil {
		return err
	}
	for _, e := range executors {
		id := identity.UUID{}
		if e.OnItsOwn() {
			id = e.ID
			if err := r.booking.OpenPool(tx, id, scheduling.Resources(e.Registration.Capacity), dispatch.WindowsOf(e.Registration)...); err != nil {
				return err
			}
		}
		if r.returns(e) {
			e.Seen = tx.Now() // a restart is no silence of the executor's
		} else {
			e.Seen = min(e.Seen, tx.Now().Add(-booking.AliveFor))
		}
		r.booking.Pools(tx)[id].Enrol(tx, e)
		if e.OnItsOwn() {
			r.booking.Pools(tx)[id].Timeline.Machines = site.MachinesOf(e.Registration)
			if err := r.booking.Pools(tx)[id].Timeline.Occupy(dispatch.OccupiedBy(e.Registration)...); err != nil {
				return fmt.Errorf("read what executor %s expects: %w", e.ID, err)
			}
		}
	}
	for _, s := range sessions {
		if r.booking.Pools(tx)[s.Plan.Pool] == nil {
			return fmt.Errorf("session %s is booked at executor %s, which the store doesn't have", s.ID, s.Plan.Pool)
		}
	}
	return nil
}

// returns reports whether an executor is expected back after a restart: all are,
// but built-in ones that the node isn't told to start any more.
func (r recovery) returns(e *store.Executor) bool {
	return !e.BuiltIn || r.site.BuiltIn == nil || slices.Contains(r.site.BuiltIn, e.Registration.Name)
}

// place puts live sessions back onto the timelines: what runs, what is booked
// for later, what is offered, each where it was; last what has lost its place,
// since the site has become smaller.
func (r recovery) place(tx *engine.Tx, sessions []*store.Session, sets map[identity.UUID]*store.OfferSet, reported map[identity.UUID]reported) {
	now := tx.Now()
	var homeless []*store.Session
	r.site.Counts.Recount()
	for _, s := range sessions {
		tx.Restore(s)
	}
	for _, s := range sessions {
		if store.InProgress(s) {
			r.resumeAttempt(tx, s, reported[s.Attempt.Ref])
		}
	}
	for _, s := range sessions {
		if !store.Despatchable(s) {
			continue
		}
		// One whose time is over is booked anew when somebody comes for it.
		if s.Plan.End > now && r.booking.Book(tx, s) != nil {
			homeless = append(homeless, s)
			continue
		}
		r.booking.Pools(tx)[s.Plan.Pool].Await(tx, s.ID)
		if s.Times.Unpaid {
			r.booking.Series.PayNext(tx, s.ID)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(sets), store.CompareUUIDs) {
		r.reopen(tx, sets[id])
	}
	for _, s := range homeless {
		if s = r.booking.Place(tx, s, max(now, s.NotBefore)); s.Live() {
			r.booking.Pools(tx)[s.Plan.Pool].Await(tx, s.ID)
		}
	}
}

// resumeAttempt takes up an attempt that was in progress. Its executor has a
// lease's time to be heard of: it may have ended in time while the node was down.
func (r recovery) resumeAttempt(tx *engine.Tx, s *store.Session, before reported) {
	now := tx.Now()
	if s.Attempt.Queued != 0 && s.Plan.End > now { // whoever else has booked that
		_ = scheduling.Insist(r.booking.Pools(tx)[s.Plan.Pool].Timeline, scheduling.Booking{ID: store.EntryID(s.ID), Slot: store.SlotOf(s.Plan)})
	} else if s.Plan.End > now {
		if err := r.booking.Book(tx, s); err != nil {
			// The site has shrunk. It runs all the same; pool.running keeps others out.
			r.site.Log.WarnContext(site.ThreadOf(s), "a running session has no room on its timeline", "session", s.ID.String(), "error", err)
		}
	}
	a := r.dispatch.NewAttempt(s, now, r.dispatch.LeaseOf(r.booking.Executors(tx)[s.Attempt.Executor]))
	a.Grace = a.Lease
	for _, d := range before.updates {
		a.Seen[d] = struct{}{}
	}
	for _, d := range before.files {
		a.Files[d] = struct{}{}
	}
	if s.Attempt.Stop != "" {
		a.Order(tx, despatch.Stop{Reason: s.Attempt.Stop, Message: "ordered before the node was restarted", Deadline: a.StopBy(s)})
	}
	r.dispatch.Begin(tx, r.booking.Pools(tx)[s.Plan.Pool], r.booking.Executors(tx)[a.Executor], s, a)
}

// reopen holds an offer set's slots again, if it has not expired.
func (r recovery) reopen(tx *engine.Tx, set *store.OfferSet) {
	now := tx.Now()
	r.booking.Holds.OpenSet(tx, set)
	if now >= set.Expires {
		r.booking.Holds.Expire(tx, set.ID)
		return
	}
	for _, p := range r.booking.Holds.Reopen(tx, set) {
		r.site.Log.Warn("offers are withdrawn: the site has lost the room for them", "offerset", set.ID.String())
		r.booking.Holds.Withdraw(tx, set, p, booking.NoRoom)
	}
}

// runMender waits for the disk to recover after a failure, then reads the state
// anew and takes writes again.
func (r recovery) runMender(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if r.site.Store.Failed() != nil {
			r.mend()
		}
	}
}

func (r recovery) mend() {
	if err := r.site.Store.Probe(); err != nil {
		return
	}
	r.site.Engine.Decide(func(tx *engine.Tx) {
		r.booking.LetPollsGo(tx)
		r.dispatch.LetReportsGo(tx)
		r.site.Store.Resume()
		if err := r.reload(tx); err != nil {
			r.site.Log.Error("the state can't be read after the disk has recovered", "error", err)
			r.site.Store.Fail(err)
			return
		}
		r.site.Log.Info("the session store takes writes again", "live", tx.Live())
	})
}
