package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// The store leads the record: what is recorded of this node's sessions was in its store
// before. So what the record knows and the store doesn't, the store has forgotten: it
// was restored from a backup, or it is a new one in place of one that was lost. What had
// ended isn't done again, and what nobody else would close is closed.

// endRecorded ends the sessions of the store whose end is on record: before the broker
// begins, so that none of them is despatched again.
func (b *Broker) endRecorded(ctx context.Context) (err error) {
	b.site.Engine.Decide(func(tx *engine.Tx) {
		ended, outcomes := map[identity.UUID]ivoa.SessionPhase{}, map[identity.UUID]*site.Ended{}
		var unsettled []accounting.Command
		err = b.site.Record.View(ctx, func(view accounting.View) error {
			suspects, err := mayHaveEnded(tx, view)
			if err != nil {
				return err
			}
			for _, s := range suspects {
				if !s.In(store.Active) {
					continue
				}
				var phase ivoa.SessionPhase
				outcome, err := readOutcome(view, s)
				if outcome != nil {
					phase, outcomes[s.ID] = outcome.Described.Phase, outcome
				} else if err == nil && !s.Times.Unpaid && s.Deferred == nil {
					phase, err = b.recordedPhase(view, s)
				}
				if err != nil {
					return err
				}
				if phase != "" {
					ended[s.ID] = phase
				}
				if outcome != nil {
					commands, err := settleStopping(view, s, accounting.Instant(tx.Now()))
					if err != nil {
						return err
					}
					unsettled = append(unsettled, commands...)
				}
			}
			return nil
		})
		if err != nil || len(ended) == 0 {
			return
		}
		tx.Record(unsettled...)
		for _, id := range slices.SortedFunc(maps.Keys(ended), store.CompareUUIDs) {
			if s := tx.Session(id); s.In(store.Active) { // an array and its runs end each other
				b.endAs(tx, s, ended[id], outcomes[id])
			}
		}
		b.site.Log.Warn("sessions had ended that this node has forgotten the end of: its store was restored from a backup", "sessions", len(ended))
	})
	return err
}

// restored is why a node's attempts are lost, for the history.
const restored = "its node was restored from a backup of before, or has lost its store"

// settleStopping returns the commands that close what an ended session has left open on record. A cancel is recorded at
// once, but its attempt and its holds end only when the executor has stopped, and the store may be lost in between.
func settleStopping(view accounting.View, s *store.Session, now accounting.Instant) (commands []accounting.Command, err error) {
	for _, id := range store.HoldsOf(s) {
		hold, _, err := settledHold(view, id)
		if err != nil {
			return nil, err
		}
		if hold.State == accounting.Pending {
			commands = append(commands, accounting.VoidHold{Hold: id, Time: now})
		}
	}
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Everyone(), Session: accounting.SessionID(s.ID.String())}, "", 1)
	if len(last) > 0 && string(last[0].HistoryRef) == s.Attempt.Ref.String() && !last[0].Phase.Terminal() && last[0].Phase != accounting.Stalled {
		commands = append(commands, stallAttempt(last[0].HistoryRef, restored, now)...) // runComparison finds any later attempt
	}
	return commands, err
}

// readOutcome returns a session's outcome, or nil. That of an array lists the runs that haven't ended, since a
// cancel may not have reached them.
func readOutcome(view accounting.View, s *store.Session) (*site.Ended, error) {
	outcome, err := site.ReadEnded(view, s.ID)
	if outcome == nil || err != nil || outcome.Described.Array == nil {
		return outcome, err
	}
	runs, err := ledger.Runs(view, outcome.Session)
	a := outcome.Described.Array
	for name, run := range runs {
		if id, err := identity.ParseUUID(string(run.Session)); err == nil && run.Phase == "" && (outcome.Described.Phase == ivoa.SessionCancelled || a.TooManyFailed()) {
			a.Running = append(a.Running, store.Run{ID: id, Name: name})
		}
	}
	return outcome, err
}

// dropAccepted hides the offers that were accepted after the backup, and returns the other sessions. Those offers
// would expire, and so contradict the record.
func (b *Broker) dropAccepted(tx *engine.Tx, sessions []*store.Session) []*store.Session {
	// A record that can't be read stops the node's start a moment later.
	_ = b.site.Record.View(context.Background(), func(view accounting.View) error {
		sessions = slices.DeleteFunc(sessions, func(s *store.Session) bool {
			if !s.In(store.StageOffered) || !ledger.WasKept(view, s.ID) {
				return false
			}
			tx.Rewrite(s, func(s *store.Session) {
				s.Custody.Gone = true
				store.Fire(s, store.EventExpire, tx.Now())
			})
			return true
		})
		return nil
	})
	return sessions
}

// mayHaveEnded returns the live sessions, without reading those that are paged out and have
// a pending hold and no outcome.
func mayHaveEnded(tx *engine.Tx, view accounting.View) (list []*store.Session, err error) {
	for _, s := range tx.Resident() {
		list = append(list, s)
	}
	for _, id := range tx.PagedOut() {
		_, settled, err := settledHold(view, accounting.HoldID(id.String()))
		if err != nil {
			return nil, err
		}
		outcome, err := ledger.FindOutcome(view, id)
		if err != nil {
			return nil, err
		}
		if !settled && outcome == nil {
			continue
		}
		if s := tx.Session(id); s != nil {
			list = append(list, s)
		}
	}
	return list, nil
}

// settledHold reads a hold, and reports whether the record has it and it is no longer pending.
func settledHold(view accounting.View, id accounting.HoldID) (hold accounting.Hold, settled bool, err error) {
	hold, err = ledger.FindHold(view, accounting.Everyone(), id)
	if errors.Is(err, accounting.ErrNotFound) {
		return hold, false, nil
	}
	return hold, err == nil && hold.State != accounting.Pending, err
}

// recordedPhase is in which phase a session has ended; "": it has not. Its end settles its
// hold. But others may have given that back, where this node was taken out of the federation
// and is there again: then it has ended only if it was cancelled, too.
func (b *Broker) recordedPhase(view accounting.View, s *store.Session) (ivoa.SessionPhase, error) {
	hold, settled, err := settledHold(view, store.HoldOf(s))
	if !settled {
		return "", err
	}
	if cancelled, err := b.cancelledSince(view, s, hold.Settled); cancelled || err != nil {
		return ivoa.SessionCancelled, err
	}
	if hold.State == accounting.Voided && s.Delivery == nil {
		return "", nil
	}
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{
		Caller: accounting.Everyone(), Session: accounting.SessionID(s.ID.String()),
	}, "", 1)
	if len(last) == 0 || err != nil {
		return ivoa.SessionFailed, err
	}
	phase, err := record.EndOf(view, accounting.Everyone(), store.ExecutionOf(s), last[0])
	if phase == "" && s.Delivery == nil { // which files were on their way is forgotten
		phase = ivoa.SessionFailed
	}
	return phase, err
}

// cancelledSince reports whether a session was cancelled after the store knew of it last,
// and until its hold was settled: a cancel is recorded when it is asked for, and settled when
// the executor has stopped.
func (b *Broker) cancelledSince(view accounting.View, s *store.Session, settled accounting.Instant) (bool, error) {
	filter := accounting.AuditFilter{
		Caller: accounting.Everyone(), Node: accounting.NodeName(b.site.Name), Action: string(audit.ActionCancel), Object: audit.Object("session", s.ID),
		Decision: accounting.Allowed, Since: accounting.Instant(s.Modified), Until: settled + accounting.Instant(scheduling.Second),
	}
	for cursor := accounting.Cursor(""); ; {
		cancels, rest, err := ledger.AuditTrail(view, filter, cursor, 1)
		if len(cancels) > 0 || rest == "" || err != nil {
			return len(cancels) > 0, err
		}
		cursor = rest
	}
}

// endAs ends a session's execution without charging it. With an outcome, it ends the whole session.
func (b *Broker) endAs(tx *engine.Tx, s *store.Session, phase ivoa.SessionPhase, outcome *site.Ended) {
	now := tx.Now()
	a := b.Dispatch.Attempts(tx)[s.Attempt.Ref]
	s = tx.Change(s, func(s *store.Session) {
		if (outcome != nil || !store.Repeats(s)) && s.Array == nil && s.Delivery == nil && phase != ivoa.SessionCancelled {
			s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, ivoa.MessageResultsLost, "its results {reason}",
				"reason", "were lost when "+string(b.site.Name)+" was restored from a backup", "site", string(b.site.Name)))
		}
		s.Attempt.Ended, s.Delivery = true, nil
		store.Tell(s, now, ivoa.LevelWarn, "this had ended before {site} was restored from a backup; its history says how", "site", string(b.site.Name))
		if outcome != nil {
			b.arrays.ForgetRuns(tx, s)
			s.Shared, s.Array = outcome.Described.Shared, outcome.Described.Array
		}
		if phase != ivoa.SessionCancelled && outcome == nil { // a series may go on
			phase = booking.CloseExecution(s, phase, now)
		}
		store.Overrule(s, phase, now)
	})
	if a != nil {
		a.Finish(tx, s)
	} else {
		b.booking.Release(tx, s)
	}
	b.booking.ContinueSeries(tx, s, 0)
}

// compareAgain is when the record is asked again that couldn't be.
const compareAgain = 10 * time.Second

// runComparison compares the record with the store from a time on, and closes what is
// open there and forgotten here. If the record was set back, it may also have open what had ended here.
func (b *Broker) runComparison(ctx context.Context, since scheduling.Instant) {
	started := b.site.Now()
	hadEnded := func(s *store.Session) bool {
		return s == nil || s.In(store.Final) && !store.InProgress(s) && s.Modified < started
	}
	if !b.close(ctx, leftovers{
		node: b.site.Name, since: since, why: restored,
		ownAttempt: func(tx *store.Tx, ref identity.UUID) (bool, error) {
			kept, known, err := tx.Attempt(ref)
			if !known || err != nil {
				return false, err
			}
			s, err := tx.Session(kept.Session)
			return !hadEnded(s), err
		},
		// Nor may the store know that a session was accepted, or executed again.
		ownHold: func(tx *store.Tx, session identity.UUID, hold accounting.HoldID) (bool, error) {
			s, err := tx.Session(session)
			return !hadEnded(s) && store.Accepted(s) && slices.Contains(store.HoldsOf(s), hold), err
		},
	}) {
		return
	}
	for b.Billing.ReturnMiscounted(ctx) != nil { // as on a full disk
		if !backoff.Sleep(ctx, compareAgain) {
			return
		}
	}
	b.site.Engine.Decide(func(tx *engine.Tx) { tx.Store((*store.Tx).Compared) })
}
