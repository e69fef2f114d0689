package sessions

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// Place asks this site for a deferred job, and books the best offer under the job's own id. It does nothing if the job
// was held or has ended meanwhile. submitted is its request with the predecessors, and req is that without them.
func (svc *Service) Place(ctx context.Context, owner identity.Caller, s *store.Session, req *ivoa.ExecutionRequest, submitted []byte) error {
	d := s.Deferred
	how := offers.Asking{Options: s.Options, MayBeUrgent: d.ByOperator}
	q, set, offered, err := svc.askHere(ctx, owner, req, how, d.Bid)
	if err != nil {
		return err
	}
	defer svc.booking.Retract(set.ID)
	if len(offered) == 0 {
		return SaysNo(set, q.Request)
	}
	return svc.billing.Funded(ctx, q.Owners, func(f billing.Funds) error {
		return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			offer, was := tx.Session(offered[0].ID), tx.Session(s.ID)
			if offer == nil || !store.Placeable(was) {
				return nil
			}
			paid, err := svc.takeOffer(tx, offer, f)
			if err != nil {
				return err
			}
			own := *set
			own.ID, own.Offers, own.Submitted = was.OfferSet, []identity.UUID{was.ID}, submitted
			tx.Store(func(disk *store.Tx) error { return disk.PutOfferSet(&own) })
			svc.bookTaken(tx, tx.Change(was, func(s *store.Session) {
				*s = *svc.placed(offer, was)
				paid.apply(s, owner, tx.Now())
				store.Fire(s, store.EventPlace, tx.Now())
			}), paid, f)
			return nil
		})
	})
}

// placed returns a deferred job with the plan and the price of an offer.
func (svc *Service) placed(offer, was *store.Session) *store.Session {
	s := underIdentityOf(offer, was)
	store.Resume(s, was)
	s.OfferSet, s.Span, s.Times.Hold = was.OfferSet, was.Span, was.Times.Hold
	s.Waited, s.Notify, s.TokensOf = was.Waited, was.Notify, was.TokensOf
	s.Messages = slices.DeleteFunc(slices.Concat(offer.Messages, was.Messages), func(m ivoa.Message) bool { return m.Kind == store.MessageDeferred })
	switch {
	case !s.Custody.Kept || s.Custody.Fixed != "":
	case slices.Equal(s.Sites, []identity.NodeName{svc.Name}):
		s.Custody.Fixed = "it may run only at " + string(svc.Name)
	default:
		s.Custody.Fixed = offer.Custody.Fixed
	}
	return s
}

// errNotPlaced refuses a change that needs a site.
func errNotPlaced(verb string) error {
	return problem.New(problem.CodeConflict, "the job has no site until the jobs before it have ended, and can be %s only then", verb)
}
