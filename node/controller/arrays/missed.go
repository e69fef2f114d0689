package arrays

import (
	"context"
	"errors"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// A round is the runs that an array submits at once.
type round struct {
	done   chan struct{}
	missed error // why a change of the array hasn't reached one of the runs
}

// Submitting implements sessions.Submitter.
func (svc *Service) Submitting(tx *engine.Tx, array identity.UUID) (await func(context.Context) error) {
	var current *round
	if s := arrayOf(tx, array); s != nil {
		current = svc.stateOf(tx, s).round
	}
	return func(ctx context.Context) error {
		if current == nil {
			return nil
		}
		select {
		case <-current.done:
			return current.missed
		case <-ctx.Done():
			return errors.New("a run is still being submitted")
		}
	}
}

// passOnRevision changes a run that was being submitted while its array was changed.
func (svc *Service) passOnRevision(ctx context.Context, was *store.Session, run identity.UUID, name string) {
	var is *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { is = arrayOf(tx, was.ID) })
	if is == nil || is.Revision.Number == was.Revision.Number {
		return
	}
	c := is.Revision.Change
	c.Sites = is.Sites
	if err := svc.sessions.ChangeRun(ctx, svc.AbsentOwner(is), run, c); err != nil {
		svc.reportMissed(is, name, "changed", err)
	}
}

// reportMissed tells an array's user that a command of hers, which may have returned, has missed a run.
func (svc *Service) reportMissed(array *store.Session, run, state string, why error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, array.ID); s != nil {
			if current := svc.stateOf(tx, s).round; current != nil {
				current.missed = why
			}
			tx.Change(s, func(s *store.Session) {
				store.Tell(s, tx.Now(), ivoa.LevelWarn, "run {run} was being submitted, and is not {state}; repeat the command ({reason})",
					"run", run, "state", state, "reason", problem.VerdictOf(why).Reason)
			})
		}
	})
}
