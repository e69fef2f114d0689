package sessions

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Place asks this site for a deferred job, and books the best offer under the job's own id. It does nothing if the job
// was held or changed, or has ended meanwhile. If it gets new terms, it is asked for again. submitted is its request with the predecessors, and req is that without them.
func (svc *Service) Place(ctx context.Context, owner identity.Caller, s *store.Session, req *ivoa.ExecutionRequest, submitted []byte) error {
	q, set, offered, err := svc.askHere(ctx, owner, req, offers.Again(s, offers.ToPlace), s.Deferred.Bid)
	if err != nil {
		return err
	}
	defer svc.booking.Retract(set.ID)
	if len(offered) == 0 {
		return svc.noteOutgrown(ctx, s, SaysNo(set, q.Request))
	}
	if store.KeptTariff(s) == "" && s.Deferred.Bid.IsZero() { // else its own tariff prices it, or its last site has judged the price
		why := booking.TooDear(s, svc.Name, offered[0].Costs)
		offered = slices.DeleteFunc(offered, func(offer *store.Session) bool { return !store.Affordable(s, offer.Costs) })
		if len(offered) == 0 {
			return verdict.Because(verdict.Funds, why)
		}
	}
	return svc.billing.Funded(ctx, q.Owners, func(f billing.Funds) error {
		return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			offer, was := tx.Session(offered[0].ID), tx.Session(s.ID)
			if offer == nil || !store.Placeable(was) || was.Terms.Number != s.Terms.Number {
				return nil
			}
			paid, err := svc.takeOffer(tx, offer, f)
			if err != nil {
				return err
			}
			own := *set
			own.ID, own.Offers, own.Submitted = was.OfferSet, []identity.UUID{was.ID}, submitted
			tx.Store(func(disk *store.Tx) error {
				if earlier, _ := disk.OfferSet(own.ID); earlier != nil { // a job that was placed before has siblings
					own.Offers = earlier.Offers
				}
				return disk.PutOfferSet(&own)
			})
			svc.bookTaken(tx, tx.Change(was, func(s *store.Session) {
				*s = *svc.placed(offer, was)
				takePlan(s, paid.plan, owner, tx.Now())
				paid.Apply(s, tx.Now())
				if store.AwaitsMore(was) && !was.Terms.LimitsMoney() && was.Terms.IsDearer(s.Costs) {
					svc.tellDearer(s, tx.Now())
				}
				takeUnits(s, q.Rates, tx.Now())
				store.Agree(s)
				store.Fire(s, store.EventPlace, tx.Now())
			}), paid)
			return nil
		})
	})
}

// noteOutgrown frees a job that awaits more from its price if its own site refuses it as too large, and otherwise returns
// the refusal. Only the first answer counts, and the last before the job would fail: the others may lack an executor that is away.
func (svc *Service) noteOutgrown(ctx context.Context, s *store.Session, refusal error) error {
	o := store.ObstacleOf(s)
	counts := store.KeptTariff(s) != "" && (o == nil || o.Cause == verdict.Unfit && svc.Now() >= o.Until)
	if !store.AwaitsMore(s) || s.Terms.Outgrown || s.Terms.LimitsMoney() || !counts || problem.VerdictOf(refusal).Cause != verdict.Unfit {
		return refusal
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		if was := tx.Session(s.ID); store.Placeable(was) && was.Terms.Number == s.Terms.Number {
			tx.Change(was, func(s *store.Session) { s.Terms.Outgrown, s.Terms.Number = true, s.Terms.Number+1 })
		}
		return nil
	})
}

// tellDearer warns that a job which ran out of something has a higher price than its last executor would have asked.
func (svc *Service) tellDearer(s *store.Session, now scheduling.Instant) {
	price, agreed := store.Price(s.Costs), s.Terms.Price
	store.Tell(s, now, ivoa.LevelWarn, "with more {resource} the job costs up to {price} at {site}, not {agreed}; --max-cost can prevent that",
		"resource", s.Terms.RanOutOf, "site", string(svc.Name),
		"price", booking.PriceOf(price.Value)+" "+price.Unit, "agreed", booking.PriceOf(agreed.Value())+" "+string(agreed.Unit))
}

// placed returns a deferred job with the plan and the price of an offer.
func (svc *Service) placed(offer, was *store.Session) *store.Session {
	was = new(*was)
	store.ClearObstacle(was)
	s := store.PlacedAt(offer, was)
	news := slices.DeleteFunc(slices.Clone(offer.Messages), func(m ivoa.Message) bool {
		return (m.Kind == store.MessageToken || m.Kind == ivoa.MessageDuplicateResource) &&
			slices.ContainsFunc(was.Messages, func(old ivoa.Message) bool { return old.Text == m.Text })
	})
	s.Messages = slices.DeleteFunc(slices.Concat(news, was.Messages), func(m ivoa.Message) bool {
		return m.Kind == store.MessageDeferred || m.Kind == ivoa.MessageDelegation // which were for the ask
	})
	switch {
	case !s.Custody.Kept || s.Custody.Fixed != "":
	case slices.Equal(s.Sites, []identity.NodeName{svc.Name}):
		s.Custody.Fixed = site.OnlyAt(svc.Name)
	default:
		s.Custody.Fixed = offer.Custody.Fixed
	}
	return s
}

// frontDeferred has a job go to the front of this site's queue when it is placed. An operator has no say at other sites.
func (svc *Service) frontDeferred(tx *engine.Tx, s *store.Session, by string) *store.Session {
	if s.Front {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		s.Front = true
		store.Tell(s, tx.Now(), ivoa.LevelInfo, "moved to the front of the queue by {user}, if it can run at {node}", "user", by, "node", string(svc.Name))
	})
}
