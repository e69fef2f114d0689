package arrays

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

// orphansPause is the time between two looks at runs that are stopping.
const orphansPause = 5 * time.Second

// cancelOrphans is the work of site.Node.CancelOrphans.
func (svc *Service) cancelOrphans(ctx context.Context, id identity.UUID) error {
	s, err := svc.SessionOf(id)
	if problem.Is(err, problem.CodeNotFound) { // it has expired or was erased
		return nil
	}
	if err != nil {
		return err
	}
	runs, err := svc.unfinishedRuns(ctx, id)
	var cancelling worker.Group
	var anyStopping atomic.Bool
	cancelling.SetLimit(fanout.CallsAtOnce)
	for _, run := range runs {
		cancelling.Try(func() error {
			stopping, err := svc.cancel(ctx, s, run)
			svc.Engine.Decide(func(tx *engine.Tx) {
				if stopping || isHere(tx, run) {
					anyStopping.Store(true)
				}
			})
			return err
		})
	}
	if err := errors.Join(err, cancelling.Wait()); err != nil {
		return err
	}
	if anyStopping.Load() {
		svc.orphans.AddAfter(id, orphansPause)
	} else {
		svc.closeIfStruckOut(id)
	}
	return nil
}

// closeIfStruckOut leaves nothing to do for an ended array whose runs have stopped, since its own work would never count them.
func (svc *Service) closeIfStruckOut(id identity.UUID) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := arrayOf(tx, id)
		if !s.In(store.StageEnded) || !svc.IsStruckOut(engine.SuspectOf(s)) {
			return
		}
		svc.ForgetRuns(tx, s)
		tx.Change(s, func(s *store.Session) {
			store.EndQuarantine(s)
			store.GiveUpRuns(s)
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "its runs have stopped, but a bug in Starling has kept it from counting them all")
		})
	})
}

// unfinishedRuns returns the runs that an array counts as active, and those that only the record has.
func (svc *Service) unfinishedRuns(ctx context.Context, array identity.UUID) (runSet, error) {
	runs := runSet{}
	active, _ := svc.sessions.ActiveRuns(array)
	for _, run := range active {
		runs[run.ID] = run
	}
	return runs, svc.Record.View(ctx, func(view accounting.View) error {
		recorded, err := ledger.Runs(view, accounting.SessionID(array.String()))
		for name, run := range recorded {
			if id, err := identity.ParseUUID(string(run.Session)); err == nil && run.Phase == "" {
				runs[id] = store.Run{ID: id, Name: name}
			}
		}
		return err
	})
}
