package admission

import (
	"context"

	"starling/federation/identity"
	"starling/node/broker/documents"
	asked "starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Adopt takes a deferred job or an array that has moved here. All runs of an array are pending until it has counted them again.
func (svc *Service) Adopt(ctx context.Context, described *store.Session, request []byte, news string) error {
	s := new(*described)
	set := &store.OfferSet{User: string(s.Owners.User.ID), Offers: []identity.UUID{s.ID}, Request: request}
	decoded, err := site.DecodeRequest(set)
	if err != nil {
		return err
	}
	if len(s.Places) == 0 { // an older release describes none
		s.Needs = asked.NeedsOf(decoded).WithReads(s.Reads)
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		now := tx.Now()
		if tx.Session(s.ID) != nil {
			return problem.New(problem.CodeUnavailable, "an earlier copy of the job at this site hasn't ended yet")
		}
		set.ID, set.Created, set.Expires = svc.Mint.New(now), now, now
		s.OfferSet, s.Plan = set.ID, s.Plan.StartingAt(now)
		for range documents.Walk(&decoded.Components) {
			s.Components = append(s.Components, svc.Mint.New(now))
		}
		if s.Deferred != nil {
			s.Messages = append(s.Messages, store.NotPlacedYet(s, now))
		}
		sessions.Arrive(s, news, tx)
		tx.PutOfferSet(set)
		tx.Add(s)
		svc.Keep(tx, s, nil)
		return nil
	})
}
