package offers

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Bid is a site's offer for a session that is to move.
type Bid struct {
	Node identity.NodeName
	// Set is the offer set for which the site holds the offer.
	Set   identity.UUID
	Move  placement.Move // without Here
	Costs []store.Amount
	// Silent says that the site wouldn't send all of the session's notifications.
	Silent bool
	// Sick says that its executor is sick, and Trial that it is ready for a trial job.
	Sick, Trial bool

	offer identity.UUID
}

// BestBid asks the sites of how.Sites, which may include this one, and returns the best offer that a function accepts.
// All other offers are given back. If there is none, the verdict has the reasons of all sites.
func (svc *Service) BestBid(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, how Asking, refuse func(Bid) (why string)) (best *Bid, v verdict.Verdict, err error) {
	how.Purpose = ToPlace
	q, err := svc.Inquire(ctx, caller, req, nil, how)
	if err != nil {
		return nil, v, err
	}
	svc.AskOthers(ctx, caller, q)
	q.askBatchSystems(ctx)
	svc.Engine.Decide(func(tx *engine.Tx) {
		now := tx.Now()
		set := &store.OfferSet{ID: q.set, User: caller.User, Automatic: true, Created: now, Expires: now.Add(scheduling.SpanOf(svc.Offers.HoldTime))}
		var bids []Bid
		var options []placement.Option
		var reasons []string
		consider := func(node identity.NodeName, id identity.UUID, o placement.Option, reserved, silent bool, messages []ivoa.Message) {
			bid := Bid{Node: node, Set: q.set, Silent: silent, Move: placement.Move{Slot: o.Start.Add(-o.Transfer), There: o.Start, Reserved: reserved}}
			bid.offer, bid.Trial = id, hasMessage(messages, messageTrial)
			bid.Sick = bid.Trial || hasMessage(messages, messageSick)
			for _, c := range o.Quote.Costs {
				bid.Costs = append(bid.Costs, store.Amount(c))
			}
			if why := refuse(bid); why != "" {
				reasons = append(reasons, why)
				return
			}
			bids, options = append(bids, bid), append(options, o)
		}
		if !q.mayOffer(svc.Name) && !q.Hopeless {
			q.Here = verdict.Verdict{}
		} else {
			own := svc.prospects(tx, caller, q, set)
			q.Here = own.verdict
			for _, s := range own.sessions {
				consider(svc.Name, s.ID, q.optionOf(s, now), !s.Plan.Unreserved, store.IsSilent(s.Notify), s.Messages)
			}
			if len(own.sessions) == 0 {
				reasons = append(reasons, FirstError(own.reasons))
			}
		}
		for _, a := range q.Others.answers {
			for _, s := range a.Offers {
				id, _ := identity.ParseUUID(s.UUID()) // package fanout has read it
				consider(a.Node, id, byOwnClock(foreignOption(q, a.Node, s, now), s, now), s.Waiting != nil && s.Waiting.Start == ivoa.StartReserved, !q.notifiesAll(s), s.Meta.Messages)
			}
			if len(a.Offers) == 0 {
				reasons = append(reasons, withoutOffers(a, ivoa.LevelError, now.Time()).Text)
			}
		}
		for _, l := range q.Others.left {
			if q.mayOffer(l.node) {
				reasons = append(reasons, string(l.node)+": "+l.reason.String())
			}
		}
		if len(bids) == 0 {
			v = q.verdictOn(nil)
			if v.Outcome != verdict.Never {
				v.Reason = strings.Join(slices.Compact(reasons), "; ")
			}
		} else {
			bids, options = withoutSick(bids, options, func(b Bid) bool { return b.Sick })
			i := placement.Rank(q.policy, options, rand.IntN)[0].Option
			best, set.Elsewhere = &bids[i], []store.Foreign{{ID: bids[i].offer, Node: bids[i].Node}}
		}
		svc.Notify(tx, q.Others.unwanted(set)...)
	})
	return best, v, nil
}

// FirstError returns the text of the first message that is an error, or else of the first.
func FirstError(messages []ivoa.Message) string {
	if len(messages) == 0 {
		return "there is no offer"
	}
	return messages[max(0, slices.IndexFunc(messages, func(m ivoa.Message) bool { return m.Level == ivoa.LevelError }))].Text
}

// prepareForOthers encodes the request for the peers and brokers that are to be asked, and for the record's custody.
func (q *Inquiry) prepareForOthers(caller identity.Caller, req *ivoa.ExecutionRequest, in inputs) error {
	svc := q.svc
	q.keeper, q.custody = in.keeper, store.Custody{Kept: svc.KeepsSessions(), Auto: q.Purpose != ToChoose}
	asksPeers, asksBrokers := svc.AsksOthers(caller) && !in.onlyHere, svc.asksBrokers(caller, q.Asking)
	if !asksPeers && !asksBrokers && !q.custody.Kept {
		return nil
	}
	encoded, err := ivoa.Encode(ivoa.JSON, req)
	if err != nil {
		return err
	}
	if asksPeers {
		q.plain = encoded
	}
	if asksBrokers {
		q.forBrokers = encoded
	}
	if q.custody.Kept && q.Purpose != ToPlace { // else the record has the request already
		q.origin, q.custody.Fixed = svc.EncodeOrigin(store.Origin{
			Request: encoded, Subject: q.Admitted.Subject, Options: q.Options, Grants: in.stores.grants,
			Email: request.EmailFor(req.Notify, caller.Subject.Email),
		})
	}
	return nil
}

// custodyOf returns the custody of an offer.
func (q *Inquiry) custodyOf(s *store.Session) store.Custody {
	c := q.custody
	switch {
	case !c.Kept || c.Fixed != "":
	case store.WantsToken(s) || s.Lent:
		c.Fixed = "it needs its user's token, which only " + string(q.svc.Name) + " has"
	case !s.Pinned.IsZero() || q.keeper != identity.Tag{}:
		c.Fixed = "it uses storage at " + string(q.svc.Name)
	case store.Repeats(s):
		c.Fixed = "it is a series, whose progress only " + string(q.svc.Name) + " knows"
	}
	return c
}

// byOwnClock corrects an offer of a site whose clock is ahead of this one, or a start at once would seem to be a later one.
func byOwnClock(o placement.Option, offer *ivoa.Session, now scheduling.Instant) placement.Option {
	ahead := max(0, scheduling.InstantOf(offer.Meta.Created.Time).Sub(now))
	o.Start, o.End = o.Start.Add(-ahead), o.End.Add(-ahead)
	return o
}
