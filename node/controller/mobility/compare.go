package mobility

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/consensus/outbox"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// The record with the outbox on top has every change that the store has made. So where the two differ, the store is
// from a backup.

// recorded is the record's state of a session that is live in the store.
type recorded struct {
	kept     *site.Kept // nil: no node has it
	attempts int
	charged  bool
	archived bool // it has ended, and the closing of its period has deleted its outcome
}

// Compare updates the sessions from the record. It is called before the node starts work.
func (svc *Service) Compare(ctx context.Context) error {
	if svc.Network == nil {
		return nil
	}
	var ids []identity.UUID
	svc.Engine.Decide(func(tx *engine.Tx) { ids = liveIDs(tx) })
	for ids := range slices.Chunk(ids, page) {
		var live []*store.Session
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, id := range ids {
				if s := tx.Session(id); s.In(store.Active) && s.Custody.Kept {
					live = append(live, s)
				}
			}
		})
		if svc.Engine.Settle(ctx) != nil { // a node must start on a full disk, and then does no work
			return ctx.Err()
		}
		found, complete := make([]recorded, len(live)), false
		if err := svc.Record.Overlaid(ctx, func(view accounting.View, overlay outbox.Overlay) (err error) {
			complete = overlay.Omitted == 0
			for i := 0; i < len(live) && err == nil; i++ {
				found[i], err = readRecorded(view, live[i])
			}
			return err
		}); err != nil || !complete { // with so much in its outbox, the store is the newer
			return err
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			for i, s := range live {
				if found[i].differs(s) {
					svc.update(tx, tx.Session(s.ID), found[i])
				}
			}
		})
	}
	return svc.unshareEnded(ctx)
}

// unshareEnded keeps a restore from showing colleagues the ended sessions that their owners have unshared since.
func (svc *Service) unshareEnded(ctx context.Context) error {
	var shared, unshared []identity.UUID
	if err := svc.Store.View(func(disk *store.Tx) error {
		shared = disk.SharedSessions()
		return nil
	}); err != nil || len(shared) == 0 {
		return err
	}
	err := svc.Record.Overlaid(ctx, func(view accounting.View, overlay outbox.Overlay) error {
		for _, id := range shared {
			if e, err := site.ReadEnded(view, id); err == nil && e != nil && !e.Described.Shared && overlay.Omitted == 0 {
				unshared = append(unshared, id)
			}
		}
		return nil
	})
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, id := range unshared {
			svc.sessions.Unshare(tx, id)
		}
	})
	return err
}

func liveIDs(tx *engine.Tx) []identity.UUID {
	ids := tx.PagedOut()
	for id := range tx.Resident() {
		ids = append(ids, id)
	}
	return ids
}

func readRecorded(view accounting.View, s *store.Session) (r recorded, err error) {
	if r.kept, err = site.ReadKept(view, s.ID); err != nil {
		return r, err
	}
	if r.kept == nil {
		closings, err := ledger.Closings(view, cmp.Or(s.Period, accounting.PeriodAt(s.Modified.Time())))
		r.archived = slices.ContainsFunc(closings, func(c accounting.Closing) bool {
			return c.State != accounting.Signing && c.Began > accounting.Instant(s.Modified)
		})
		return r, err
	}
	if r.attempts, err = attemptsOf(view, r.kept); err == nil && r.attempts > 0 {
		r.charged, err = isCharged(view, r.kept)
	}
	return r, err
}

// attemptsOf returns the number of a session's last attempt on record.
func attemptsOf(view accounting.View, k *site.Kept) (int, error) {
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Everyone(), Session: k.Session}, "", 1)
	if len(last) == 0 {
		return 0, err
	}
	return last[0].Attempt, err
}

func isCharged(view accounting.View, k *site.Kept) (bool, error) {
	hold, err := ledger.FindHold(view, accounting.Everyone(), k.Hold)
	if k.Hold == "" || errors.Is(err, accounting.ErrNotFound) {
		return false, nil
	}
	return hold.State == accounting.Posted, err
}

func (r recorded) differs(s *store.Session) bool {
	if r.kept == nil || r.kept.Epoch != s.Custody.Epoch { // a notice follows each new epoch
		return r.archived
	}
	d := r.kept.Described
	return r.started(s) || r.replanned(s) || store.HoldsDiffer(d, s) || d.Shared != s.Shared
}

// started reports whether the session has an attempt that the store lacks.
func (r recorded) started(s *store.Session) bool {
	return r.attempts > s.Attempt.Number && r.kept.Described.Deferred == nil && !store.Repeats(s)
}

// replanned reports whether the session has been placed, changed or extended, or has saved a checkpoint.
func (r recorded) replanned(s *store.Session) bool {
	d := r.kept.Described
	return s.Deferred != nil && d.Deferred == nil || d.Checkpoint != s.Checkpoint || d.Plan.Duration != s.Plan.Duration || r.changed(s)
}

// changed reports whether the session has been changed. Earlier releases don't count extensions, so those may differ in number.
func (r recorded) changed(s *store.Session) bool {
	d := r.kept.Described
	return d.Terms.News != "" && d.Terms.Number != s.Terms.Number
}

// update makes a session of a restored store agree with the record.
func (svc *Service) update(tx *engine.Tx, s *store.Session, r recorded) {
	switch {
	case !s.In(store.Active):
	case r.archived:
		svc.sessions.GiveUp(tx, s, "it had ended, and its accounting period is closed")
	case r.started(s) && r.charged:
		tx.Record(svc.fail(r.kept, resultsLost))
		svc.supersede(tx, s, true)
	case r.started(s) && s.NoRestart:
		tx.Record(svc.fail(r.kept, noRestart))
		svc.supersede(tx, s, true)
	case r.replanned(s) && r.kept.Origin != nil && !r.charged && !(s.NoRestart && r.attempts > 0):
		tx.Record(svc.move(r.kept, svc.Name, identity.UUID{}, svc.storeLost()))
		svc.supersede(tx, s, true)
	default:
		svc.sessions.RestoreHold(tx, tx.Change(s, func(s *store.Session) { svc.updateInPlace(tx, s, r) }), r.kept.Described)
	}
}

func (svc *Service) updateInPlace(tx *engine.Tx, s *store.Session, r recorded) {
	if r.started(s) {
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "it starts again: {reason}", "reason", svc.storeLost())
		s.Attempt.Number = r.attempts
	}
	isReplanned, isChanged := r.replanned(s), r.changed(s)
	store.TakeRecorded(s, r.kept.Described)
	s.Shared = r.kept.Described.Shared
	switch {
	case !isReplanned, store.DeferredOf(s) != nil && store.DeferredOf(r.kept.Described) != nil:
	case s.Deferred != nil: // it is placed again, perhaps at another price
		tx.Record(accounting.VoidHold{Hold: r.kept.Hold, Time: accounting.Instant(tx.Now())})
		s.Times.Hold = svc.Mint.New(tx.Now())
	case isChanged:
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "its last change is lost: {reason}", "reason", svc.storeLost())
	default:
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "its last checkpoint or extension is lost: {reason}", "reason", svc.storeLost())
	}
}
