package node

import (
	"context"
	"fmt"
	"strings"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/record"
	"starling/node/store"
	"starling/node/strikes"
)

// containStruck quarantines or fails the stored jobs that have the strikes for it (promise 31). It comes before they are
// restored, and is durable by then, since their restoring may be what ends the process.
func (b *Broker) containStruck(ctx context.Context) error {
	now := b.site.Now()
	struck, err := b.readStruck()
	if err != nil || len(struck) == 0 {
		return err
	}
	err = b.site.Engine.Do(ctx, func(tx *engine.Tx) error {
		for _, s := range struck {
			switch {
			case s.In(store.StageOffered):
				tx.Rewrite(s, func(s *store.Session) { store.Fire(s, store.EventExpire, now) })
			case b.site.Strikes.Penalty(engine.SuspectOf(s), now) == strikes.Fail:
				b.failStored(tx, s)
			case s.In(store.Active) && s.Quarantine == nil || store.AwaitsQuarantineHold(s):
				b.quarantineStored(tx, s)
			}
		}
		return nil
	})
	if err != nil { // a node must start on a full disk, and then does no work
		b.site.Log.Error("jobs that have ended the process can't be quarantined", "error", err)
	}
	return nil
}

// readStruck returns the live sessions that have a penalty, and the open offers that may stand for one of them.
func (b *Broker) readStruck() (struck []*store.Session, err error) {
	if !b.site.Strikes.AnyPenalty(b.site.Now()) {
		return nil, nil
	}
	err = b.site.Store.View(func(disk *store.Tx) error {
		return disk.LiveSessions(func(s *store.Session) error {
			if b.site.IsStruckOut(engine.SuspectOf(s)) || s.In(store.StageOffered) && b.site.IsStruckOut(strikes.Suspect{Job: store.ArrayOf(s)}) {
				struck = append(struck, s)
			}
			return nil
		})
	})
	return struck, err
}

func (b *Broker) quarantineStored(tx *engine.Tx, s *store.Session) {
	s = tx.Rewrite(s, func(s *store.Session) {
		s.Modified = tx.Now()
		if s.Quarantine == nil {
			b.site.BeginQuarantine(tx, s)
		}
		if store.AwaitsQuarantineHold(s) {
			store.HoldQuarantined(s, tx.Now())
		}
	})
	if s.Custody.Kept {
		b.site.Keep(tx, s, nil)
	}
}

// failStored ends a job without the code that follows its changes, and closes what it has open in the record.
func (b *Broker) failStored(tx *engine.Tx, s *store.Session) {
	now, why := tx.Now(), store.WhyFailedByBug(b.site.Name)
	b.site.Log.Error("job failed, since it has ended the process in quarantine", "session", s.ID.String(), "user", string(s.Owners.User.ID))
	if !s.Attempt.Ref.IsZero() && !s.Attempt.Ended {
		tx.Record(stallAttempt(accounting.Ref(s.Attempt.Ref.String()), why, accounting.Instant(now))...)
	}
	if s.Delivery != nil {
		tx.Record(record.ResultsLost(s, now, why))
	}
	if store.DeferredOf(s) == nil && s.In(store.Active|store.StageAborting) || s.Delivery != nil {
		tx.Record(b.Billing.VoidHold(s, now)...)
	}
	if s.Array != nil {
		tx.Store(func(disk *store.Tx) error { return disk.DeleteRuns(s.ID) })
	}
	if s.Array != nil && s.In(store.StageEnded) {
		b.site.CancelOrphans(s.ID)
	}
	failed := tx.Rewrite(s, func(s *store.Session) { store.FailByBug(s, b.site.Name, now) })
	if s.In(store.Active) && s.Custody.Kept {
		b.site.End(tx, failed)
	}
}

// maxNamed quarantined jobs are named in a warning.
const maxNamed = 5

// panicWarnings say what panics have left for an operator to do.
func (b *Broker) panicWarnings() (list []string) {
	if b.site.Strikes.BlamesNode(b.site.Now()) {
		list = append(list, fmt.Sprintf("the work for more than %d jobs has panicked within an hour, so the fault is the node's: "+
			"report the stacks in its log, and roll back if it was just upgraded", strikes.MaxJobs))
	}
	jobs := b.site.Quarantined()
	if len(jobs) == 0 {
		return list
	}
	var named []string
	b.site.Engine.Decide(func(tx *engine.Tx) {
		for _, id := range jobs {
			if len(named) < maxNamed && !isReleasedWithParent(tx, id) {
				named = append(named, id.String())
			}
		}
	})
	return append(list, number(len(jobs), "job is", "jobs are")+" quarantined after panics: report the stacks in the node's log; "+
		"once the bug is mended, run: starling release "+strings.Join(named, " "))
}

// isReleasedWithParent is true for a job whose own release would come second, and lift a hold that somebody has put on it.
func isReleasedWithParent(tx *engine.Tx, id identity.UUID) bool {
	s := tx.Session(id)
	return s != nil && store.IsQuarantined(tx.Session(s.Part.Of)) && store.IsPartOf(s, tx.Session(s.Part.Of))
}
