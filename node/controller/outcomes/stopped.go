package outcomes

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
)

// A cancelled job has its final phase at once, but its program may take minutes to stop and save its files. Until then
// nothing starts after it, and its array counts it as active. Nobody waits for a program at a site that is lost.

// PredecessorHasStopped asks the node of a job that has ended, since only that knows whether all runs of an array have stopped.
func (svc *Service) PredecessorHasStopped(ctx context.Context, s *store.Session, id identity.JobID) bool {
	ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
	defer cancel()
	before, err := svc.sessions.Job(ctx, svc.AbsentOwner(s), id)
	if err != nil {
		return ctx.Err() == nil && !problem.Is(err, problem.CodeUnavailable) || !svc.isAtLivingSite(ctx, id.Session)
	}
	// A job that is to fail needn't wait. But its end releases others, which may work in the predecessor's directory.
	matters := slices.Contains(store.DeferredOf(s).AfterAny, id) || request.WorksInPlace(before)
	return !before.Stopping || !matters
}

func (svc *Service) isAtLivingSite(ctx context.Context, id identity.UUID) bool {
	at := svc.Locate(ctx, id)
	return at.Node == svc.Name || at.Node != "" && !at.Lost && svc.Network != nil && svc.Peer(at.Node).Alive
}

// RunHasStopped reports whether a run that has ended has no open attempt.
func (svc *Service) RunHasStopped(ctx context.Context, id identity.UUID) bool {
	if own, err := svc.SessionOf(id); err == nil && !own.Custody.Gone {
		return !store.StillStopping(own)
	}
	var last []accounting.HistoryEntry
	_ = svc.Record.View(ctx, func(view accounting.View) (err error) { // ends logs the same error
		last, err = lastAttempt(view, id)
		return err
	})
	return len(last) == 0 || last[0].Phase.Terminal() || last[0].Phase == accounting.Stalled || !svc.isAtLivingSite(ctx, id)
}
