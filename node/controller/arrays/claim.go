package arrays

import (
	"context"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

// claim excludes the submission of a run and a user's change to it from each other.
func (svc *Service) claim(array *store.Session, position int) (release func()) {
	return svc.submitting.Claim("", store.RunKey(array, position))
}

// ClaimRun implements sessions.Submitter.
func (svc *Service) ClaimRun(ctx context.Context, array *store.Session, position int, name string) (*ivoa.ExecutionRequest, func(), error) {
	request, err := svc.requestWithItems(ctx, array)
	if err != nil {
		return nil, nil, err
	}
	if err := admission.RunOf(request, array.ID, name); err != nil {
		return nil, nil, err
	}
	release, err := svc.claimConfirmed(ctx, array, position, name)
	return request, release, err
}

// ConfirmRuns implements sessions.Submitter.
func (svc *Service) ConfirmRuns(ctx context.Context, id identity.UUID) error {
	var array *store.Session
	names := map[int]string{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		array = arrayOf(tx, id)
		if array == nil || array.Array.Unlisted {
			return
		}
		pending := array.Array.Pending()
		tried := pending.And(svc.stateOf(tx, array).tried)
		// The first pending runs may have been tried before the node's restart.
		for _, position := range slices.Concat(tried.First(tried.Count()), pending.First(maxSubmitting)) {
			names[position] = svc.nameOf(tx, array, position)
		}
	})
	var confirming worker.Group
	confirming.SetLimit(fanout.CallsAtOnce)
	for position, name := range names {
		confirming.Try(func() error {
			release, err := svc.claimConfirmed(ctx, array, position, name)
			if err == nil {
				release()
			}
			return err
		})
	}
	return confirming.Wait()
}

// claimConfirmed claims a run once it is certain whether a site has accepted it.
func (svc *Service) claimConfirmed(ctx context.Context, array *store.Session, position int, name string) (release func(), err error) {
	claim, err := svc.submitting.ClaimWithin(ctx, "", store.RunKey(array, position))
	if err != nil {
		return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: "run " + name + " is still being submitted"}
	}
	defer func() {
		if release == nil { // also after a panic
			claim()
		}
	}()
	svc.countRecorded(ctx, array.ID, position)
	if err := svc.countUnconfirmed(ctx, array, position, name); err != nil {
		return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
			Detail: "run " + name + " was sent to a site that hasn't confirmed it; try again: " + problem.VerdictOf(err).Reason}
	}
	return claim, nil
}

// countUnconfirmed counts a run that a site has accepted, although its answer was lost or this node has crashed since.
func (svc *Service) countUnconfirmed(ctx context.Context, array *store.Session, position int, name string) error {
	isPending := false
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := arrayOf(tx, array.ID)
		isPending = s != nil && s.Array.Pending().Has(position)
	})
	if !isPending {
		return nil
	}
	_, offer, err := svc.usableKey(ctx, array, store.RunKey(array, position))
	if err != nil || offer.IsZero() {
		return err
	}
	there, err := svc.sessions.Anywhere(ctx, svc.AbsentOwner(array), offer)
	if problem.Is(err, problem.CodeNotFound) {
		return nil
	}
	if err == nil && there.Phase == ivoa.SessionOffered { // a late acceptance would start the run as it was before
		return svc.sessions.UpdateAnywhere(ctx, svc.AbsentOwner(array), offer, ivoa.SetPhase(ivoa.SessionRejected))
	}
	if err != nil || outcomes.IsOffer(there.Phase) {
		return err
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, array.ID); s != nil {
			svc.taken(tx, s, store.Run{ID: offer, Name: name, Made: tx.Now()}, position)
			svc.worker.Add(s.ID)
		}
	})
	return nil
}
