package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// reload reads the state from the store: at the start, and after the disk has
// failed. Bookings are placed where they were, attempts in progress get a fresh lease in
// which their executors can be heard of, and what should have begun meanwhile is
// despatched as soon as it fits.
func (b *Broker) reload(tx *engine.Tx) error {
	tx.Reset()
	b.booking.Reset(tx)
	b.Dispatch.Reset(tx)
	b.Sessions.Reset(tx)
	b.arrays.Reset(tx)
	b.dependencies.Reset(tx)
	b.StageOut.Reset(tx)
	b.steps.Reset(tx)
	b.mobility.Reset(tx)
	var executors []*store.Executor
	var kept []*store.Kept
	var allowances map[accounting.BudgetID]store.Allowance
	var learned []bandwidth.Learned
	var notices []*store.OfferNotice
	var closures []store.Closure
	var resized store.Resized
	if err := b.site.Store.View(func(disk *store.Tx) (err error) {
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
		return b.booking.SpentBefore(disk, b.booking.Tally(tx).Spent)
	}); err != nil {
		return fmt.Errorf("read the session store: %w", err)
	}
	b.Billing.Restore(tx, allowances)
	if err := b.openPools(tx, executors); err != nil {
		return err
	}
	b.booking.RestoreClosures(tx, closures)
	if err := booking.NewMaintenance(b.site, b.Audit, b.booking).Restore(tx, resized); err != nil {
		return err
	}
	for _, k := range kept {
		b.booking.KeepStorage(tx, k)
	}
	b.Dispatch.RecallLearned(tx, learned)
	if err := b.restoreSessions(tx); err != nil {
		return err
	}
	b.site.PruneQuarantine(tx)
	b.Offers.RestoreNotices(notices)
	tx.At(tx.Now().Add(b.booking.PatrolEvery()), b.booking.Patrol)
	return nil
}

// restoreSessions reads the live sessions. Dormant ones go into the queue one by one, so that they
// are never all in memory.
func (b *Broker) restoreSessions(tx *engine.Tx) error {
	var sessions []*store.Session
	sets := map[identity.UUID]*store.OfferSet{}
	reported := map[identity.UUID]reported{}
	b.site.Counts.Recount()
	b.withoutNeeds = nil
	if err := b.site.Store.View(func(disk *store.Tx) error {
		return disk.LiveSessions(func(s *store.Session) (err error) {
			if store.MayLackNeeds(s) {
				b.withoutNeeds = append(b.withoutNeeds, s.ID)
			}
			pool := b.booking.Pools(tx)[s.Plan.Pool]
			switch {
			case pool == nil:
				return fmt.Errorf("job %s is booked at executor %s, which the store doesn't have", s.ID, s.Plan.Pool)
			case store.Dormant(s):
				tx.Restore(s)
				pool.Expect(tx, s)
				return nil
			case store.InProgress(s):
				reported[s.Attempt.Ref], err = readReported(disk, s)
			case s.In(store.StageOffered) && sets[s.OfferSet] == nil:
				if sets[s.OfferSet], err = disk.OfferSet(s.OfferSet); err == nil && sets[s.OfferSet] == nil {
					err = fmt.Errorf("job %s has lost its offer set %s", s.ID, s.OfferSet)
				}
			}
			sessions = append(sessions, s)
			return err
		})
	}); err != nil {
		return fmt.Errorf("read the session store: %w", err)
	}
	b.excuseSilence(tx)
	b.place(tx, b.dropAccepted(tx, sessions), sets, reported)
	return nil
}

// excuseSilence restarts the timeouts of executors and attempts. Reading a long queue can take
// more than a lease, and nobody can report meanwhile.
func (b *Broker) excuseSilence(tx *engine.Tx) {
	tx.Refresh()
	for _, e := range b.booking.Executors(tx) {
		if b.returns(e.Executor) {
			e.Seen = tx.Now()
		}
	}
	for _, a := range b.Dispatch.Attempts(tx) {
		a.Grace = scheduling.InstantOf(a.Renew(tx.Now()).Expires)
	}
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
func (b *Broker) openPools(tx *engine.Tx, executors []*store.Executor) error {
	if err := b.booking.OpenPool(tx, identity.UUID{}, b.site.Capacity()); err != nil {
		return err
	}
	for _, e := range executors {
		id := identity.UUID{}
		if e.OnItsOwn() {
			id = e.ID
			if err := b.booking.OpenPool(tx, id, scheduling.Resources(e.Registration.Capacity), dispatch.WindowsOf(e.Registration)...); err != nil {
				return err
			}
		}
		if b.returns(e) {
			e.Seen = tx.Now() // a restart is no silence of the executor's
		} else {
			e.Seen = min(e.Seen, tx.Now().Add(-booking.AliveFor))
		}
		b.booking.Pools(tx)[id].Enrol(tx, e)
		if e.OnItsOwn() {
			r := e.Registration
			if err := b.booking.Pools(tx)[id].Occupy(tx, scheduling.Resources(r.Capacity), site.MachinesOf(r), dispatch.OccupiedBy(r), dispatch.WindowsOf(r)...); err != nil {
				return fmt.Errorf("read what executor %s expects: %w", e.ID, err)
			}
		}
	}
	return nil
}

// returns reports whether an executor is expected back after a restart: all are,
// but built-in ones that the node isn't told to start any more.
func (b *Broker) returns(e *store.Executor) bool {
	return !e.BuiltIn || b.site.BuiltIn == nil || slices.Contains(b.site.BuiltIn, e.Registration.Name)
}

// place puts live sessions back onto the timelines: what runs, what is booked
// for later, what is offered, each where it was; last what has lost its place,
// since the site has become smaller.
func (b *Broker) place(tx *engine.Tx, sessions []*store.Session, sets map[identity.UUID]*store.OfferSet, reported map[identity.UUID]reported) {
	now := tx.Now()
	var homeless []*store.Session
	for _, s := range sessions {
		tx.Restore(s)
	}
	for _, s := range sessions {
		if store.InProgress(s) {
			b.resumeAttempt(tx, s, reported[s.Attempt.Ref])
		}
	}
	for _, s := range sessions {
		if !s.In(store.Waiting) {
			continue
		}
		if booking.AwaitsVerdict(s) {
			b.booking.Reconsider(s.ID)
		}
		// One whose time is over is booked anew when somebody comes for it.
		if s.Plan.End > now && b.booking.Book(tx, s) != nil {
			homeless = append(homeless, s)
			continue
		}
		b.booking.Pools(tx)[s.Plan.Pool].Await(tx, s.ID)
	}
	for _, id := range slices.SortedFunc(maps.Keys(sets), store.CompareUUIDs) {
		b.reopen(tx, sets[id])
	}
	for _, s := range homeless {
		s = b.booking.Place(tx, s, now)
		if s.Live() {
			b.booking.Pools(tx)[s.Plan.Pool].Await(tx, s.ID)
		}
	}
}

// resumeAttempt takes up an attempt that was in progress. Its executor has a
// lease's time to be heard of: it may have ended in time while the node was down.
func (b *Broker) resumeAttempt(tx *engine.Tx, s *store.Session, before reported) {
	now := tx.Now()
	if s.Plan.End > now && s.Attempt.Vacated == 0 {
		if err := b.booking.Book(tx, s); err != nil {
			b.site.Log.WarnContext(site.ThreadOf(s), "a running job can't be booked", "session", s.ID.String(), "error", err)
		}
	}
	a := b.Dispatch.NewAttempt(s, now, b.Dispatch.LeaseOf(b.booking.Executors(tx)[s.Attempt.Executor]))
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
	b.Dispatch.Begin(tx, b.booking.Pools(tx)[s.Plan.Pool], b.booking.Executors(tx)[a.Executor], s, a)
}

// reopen holds an offer set's slots again, if it has not expired.
func (b *Broker) reopen(tx *engine.Tx, set *store.OfferSet) {
	now := tx.Now()
	b.booking.OpenSet(tx, set)
	if now >= set.Expires {
		b.booking.ExpireSet(tx, set.ID)
		return
	}
	for _, p := range b.booking.ReopenSet(tx, set) {
		b.site.Log.Warn("offers are withdrawn: the site has lost the room for them", "offerset", set.ID.String())
		b.booking.Withdraw(tx, set, p, booking.NoRoom)
	}
}

// runMender waits for the disk to recover after a failure, then reads the state
// anew and takes writes again.
func (b *Broker) runMender(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if b.site.Store.Failed() != nil {
			b.mend()
		}
	}
}

func (b *Broker) mend() {
	if err := b.site.Store.Probe(); err != nil {
		return
	}
	b.site.Engine.Decide(func(tx *engine.Tx) {
		b.booking.LetPollsGo(tx)
		b.Dispatch.LetReportsGo(tx)
		b.site.Store.Resume()
		if err := b.reload(tx); err != nil {
			b.site.Log.Error("the state can't be read after the disk has recovered", "error", err)
			b.site.Store.Fail(err)
			return
		}
		b.site.Log.Info("the session store takes writes again", "live", tx.Live())
	})
}
