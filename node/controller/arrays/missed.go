package arrays

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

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

// reportMissed tells an array's user that a command of hers, which has returned, has missed a run.
func (svc *Service) reportMissed(array *store.Session, run, state string, why error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, array.ID); s != nil {
			tx.Change(s, func(s *store.Session) {
				store.Tell(s, tx.Now(), ivoa.LevelWarn, "run {run} was being submitted, and is not {state}; repeat the command ({reason})",
					"run", run, "state", state, "reason", problem.VerdictOf(why).Reason)
			})
		}
	})
}
