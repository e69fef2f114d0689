package steps

import (
	"context"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// readPause paces the reads of the record for the ends of engines at other nodes.
const readPause = time.Second

// Changed knows which steps are live, and ends those of an engine of this node's in the
// decision that ends it.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if !is.Part.During.IsZero() {
		svc.note(tx, is)
	}
	if is.For == nil || was == nil || !store.InProgress(was) {
		return
	}
	if !is.In(store.Executing) {
		svc.end(tx, was.Attempt.Ref)
	}
}

// note keeps a step among the live ones, as long as it is one.
func (svc *Service) note(tx *engine.Tx, s *store.Session) {
	live, during := *svc.memory.In(tx), s.Part.During
	at := slices.Index(live[during], s.ID)
	switch wanted := s.In(store.Active); {
	case wanted && at < 0:
		live[during] = append(live[during], s.ID)
		svc.worker.Add(struct{}{}) // its engine may have ended already
	case !wanted && at >= 0:
		if live[during] = slices.Delete(live[during], at, at+1); len(live[during]) == 0 {
			delete(live, during)
		}
	}
}

// end cancels the steps that an engine has left behind.
func (svc *Service) end(tx *engine.Tx, attempt identity.UUID) {
	for _, id := range slices.Clone((*svc.memory.In(tx))[attempt]) {
		if s := tx.Session(id); s.In(store.Active) {
			svc.sessions.CancelPart(tx, s)
		}
	}
}

// Run ends the steps of engines that have ended at other nodes, until ctx ends.
func (svc *Service) Run(ctx context.Context) { svc.FollowRecord(ctx, svc.worker) }

func (svc *Service) endOrphans(ctx context.Context, _ struct{}) error {
	var engines []identity.UUID
	svc.Engine.Decide(func(tx *engine.Tx) { engines = slices.Collect(maps.Keys(*svc.memory.In(tx))) })
	if len(engines) == 0 {
		return nil
	}
	ended, err := svc.ended(ctx, engines)
	if err != nil && ctx.Err() == nil {
		svc.Log.Warn("the record can't tell which engines of workflows have ended", "error", err)
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, attempt := range ended {
			svc.end(tx, attempt)
		}
	})
	return err
}

// ended are those attempts that have, as far as the record knows. A stalled one is lost to its
// node, which makes another.
func (svc *Service) ended(ctx context.Context, attempts []identity.UUID) (ended []identity.UUID, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) error {
		ended = ended[:0]
		for _, attempt := range attempts {
			phase, err := ledger.PhaseOf(view, accounting.Ref(attempt.String()))
			if err != nil {
				return err
			}
			if phase.Terminal() || phase == accounting.Stalled {
				ended = append(ended, attempt)
			}
		}
		return nil
	})
	return ended, err
}
