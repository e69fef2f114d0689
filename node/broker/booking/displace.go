package booking

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// displace books anew what no longer fits into a pool that has become smaller, or
// works at other times. What runs already goes on. Offers are withdrawn first, since
// accepted sessions come before them.
func (p *Pool) displace(tx *engine.Tx) {
	now := tx.Now()
	for _, id := range p.Timeline.OverCapacity(now) {
		if s := tx.Session(identity.UUID(id)); s.In(store.StageOffered) && !postponeOffer(p, tx, s) {
			p.svc.Withdraw(tx, p.svc.state(tx).sets[s.OfferSet], p, NoRoom)
		}
	}
	p.withdrawOversized(tx)
	p.svc.schedule(tx, scheduling.State{Shrunk: []*scheduling.Pool{p.Pool}}, nil)
}

// withdrawOversized ends the offers of a place in the queue that the pool has become too small for.
func (p *Pool) withdrawOversized(tx *engine.Tx) {
	for _, set := range p.svc.state(tx).sets {
		if slices.ContainsFunc(set.Offers, func(id identity.UUID) bool {
			s := tx.Session(id)
			return s != nil && s.Plan.Queued && s.Remote == nil && s.Plan.Pool == p.ID &&
				(!s.Plan.PerMachine().Fits(p.Timeline.Capacity()) || !p.Timeline.Machines.Hold(s.Plan.PerMachine()))
		}) {
			p.svc.Withdraw(tx, set, p, NoRoom)
		}
	}
}

// postponeOffer holds an offer of machines that others use too at a later time, since its start
// was never promised. It reports whether there is one.
func postponeOffer(p *Pool, tx *engine.Tx, s *store.Session) bool {
	if !p.Shared() {
		return false
	}
	_ = p.Timeline.DropAlternative(store.EntryID(s.ID))
	return p.holdLater(tx, s, "the machines are busy for longer than expected: this job now starts at {start}")
}

// NoRoom is why most offers are withdrawn.
const NoRoom = "{site} no longer has the capacity for this job"

// Withdraw ends an offer set's open offers at a pool and says why.
func (svc *Service) Withdraw(tx *engine.Tx, set *store.OfferSet, p *Pool, why string) {
	for _, id := range set.Offers {
		s := tx.Session(id)
		if !s.In(store.StageOffered) || s.Plan.Pool != p.ID {
			continue
		}
		svc.withdraw(tx, s, why)
	}
	if !svc.AnyOpen(tx, set) {
		svc.CloseSet(tx, set)
	}
}

// withdraw ends one open offer and says why.
func (svc *Service) withdraw(tx *engine.Tx, s *store.Session, why string) {
	now := tx.Now()
	_ = svc.state(tx).pools[s.Plan.Pool].Timeline.DropAlternative(store.EntryID(s.ID)) // after a restart it may not be held
	tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessagePhase,
			"withdrawn: "+why, "site", string(svc.Name)))
		store.Fire(s, store.EventExpire, now)
	})
}

// WithdrawSet withdraws a user's oldest offers, since there are too many to hold more.
func (svc *Service) WithdrawSet(tx *engine.Tx, set *store.OfferSet) {
	for _, p := range svc.state(tx).pools {
		svc.Withdraw(tx, set, p, tooMany)
	}
	svc.CloseSet(tx, set)
}
