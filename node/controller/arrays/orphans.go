package arrays

import (
	"context"
	"errors"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

// CancelOrphans has the runs of a cancelled array cancelled without the array's own work, which a bug may stop (promises 7 and 31).
func (svc *Service) CancelOrphans(array identity.UUID) { svc.orphans.Add(array) }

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
	cancelling.SetLimit(fanout.CallsAtOnce)
	for _, run := range runs {
		cancelling.Try(func() error {
			_, err := svc.cancel(ctx, s, run)
			return err
		})
	}
	return errors.Join(err, cancelling.Wait())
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
