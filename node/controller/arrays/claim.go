package arrays

import (
	"context"
	"time"

	"starling/api/ivoa"
	"starling/node/broker/admission"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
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
	release := svc.claim(array, position)
	svc.countRecorded(ctx, array.ID, position)
	if err := svc.countUnconfirmed(ctx, array, position, name); err != nil {
		release()
		return nil, nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
			Detail: "run " + name + " was sent to a site that hasn't confirmed it; try again: " + problem.VerdictOf(err).Reason}
	}
	return request, release, nil
}

// countUnconfirmed counts a run that a site has accepted, although its answer was lost or this node has crashed since.
func (svc *Service) countUnconfirmed(ctx context.Context, array *store.Session, position int, name string) error {
	_, offer, err := svc.usableKey(ctx, array, store.RunKey(array, position))
	if err != nil || offer.IsZero() {
		return err
	}
	there, err := svc.sessions.Anywhere(ctx, svc.AbsentOwner(array), offer)
	if problem.Is(err, problem.CodeNotFound) {
		return nil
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
