package booking

import (
	"cmp"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// An open offer holds its slot only until offers.yieldAfter, so that asking for the price keeps nobody waiting (promise 10).

// automaticHold is longer than a node takes to accept an offer that it has asked for. After it, the job is likely gone: it
// may have been cancelled on its way.
const automaticHold = 30 * time.Second

// Yields is when the offers of a set stop holding their slots, if nobody answers.
func (svc *Service) Yields(set *store.OfferSet) scheduling.Instant {
	hold := svc.Offers.YieldAfter
	if set.Automatic {
		hold = min(cmp.Or(hold, automaticHold), automaticHold)
	}
	if hold == 0 {
		return set.Expires
	}
	return min(set.Expires, set.Created.Add(scheduling.SpanOf(hold)))
}

// yield turns the open offers of a set into offers of a place in the queue.
func (svc *Service) yield(tx *engine.Tx, id identity.UUID) {
	set, now := svc.state(tx).sets[id], tx.Now()
	if set == nil {
		return
	}
	for _, offer := range set.Offers {
		s := tx.Session(offer)
		if !s.In(store.StageOffered) || s.Plan.Queued {
			continue
		}
		svc.dropSlot(tx, s)
		tx.Change(s, func(s *store.Session) {
			s.Plan.Queued, s.Plan.Unreserved = true, true
			s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageExpected,
				"{site} no longer holds this offer's slot, so its start is an estimate", "site", string(svc.Name)))
		})
	}
}

// BehindOffers reports whether a job could start now but for other users' open offers, and when the last of those lets go.
func (p *Pool) BehindOffers(tx *engine.Tx, s *store.Session) (until scheduling.Instant, isBehind bool) {
	now, need := tx.Now(), s.Plan.PerMachine()
	soon, free := now.Add(scheduling.Soon), p.Timeline.Free(now)
	if s.Plan.Start <= soon || store.NotBefore(s) > soon || need.Fits(free) || !need.Fits(free.Add(p.Timeline.Offered(now))) {
		return 0, false
	}
	holdsNow := func(id identity.UUID) bool {
		slot, held := p.Timeline.Held(store.EntryID(id))
		return held && slot.Start <= soon
	}
	for _, set := range p.svc.state(tx).sets {
		if set.User != string(s.Owners.User.ID) && slices.ContainsFunc(set.Offers, holdsNow) {
			until = max(until, p.svc.Yields(set))
		}
	}
	return until, until != 0
}
