package booking

import (
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// HoldOffers takes an offer set's slots off the timelines, one group at each, and
// returns the offers that it could hold, in their order. No more than a share of each
// pool is held for all; 0: as much as there is.
func (svc *Service) HoldOffers(tx *engine.Tx, set *store.OfferSet, share float64, pools []*Pool, sessions []*store.Session) (held []*store.Session) {
	for _, p := range pools {
		alternatives := alternativesIn(p, sessions, tx.Now())
		if len(alternatives) == 0 {
			continue
		}
		if err := p.hold(tx, set, share, alternatives); err != nil {
			// Propose found these slots on the same timeline under the same lock.
			svc.Log.Error("a proposal could not be held", "offerset", set.ID.String(), "error", err)
			sessions = slices.DeleteFunc(slices.Clone(sessions), func(s *store.Session) bool { return s.Plan.Pool == p.ID })
			continue
		}
		p.tidy(tx)
	}
	for _, s := range sessions {
		set.Offers = append(set.Offers, s.ID)
		tx.Add(s)
	}
	return sessions
}

// KeepEstimates stores offers that hold nothing, as expired, so that their set can be read.
func (svc *Service) KeepEstimates(tx *engine.Tx, set *store.OfferSet, sessions []*store.Session) {
	for _, s := range sessions {
		set.Offers = append(set.Offers, s.ID)
		tx.Add(s)
		svc.DropOffer(tx, s, store.EventExpire)
	}
}

// ReopenSet holds the slots of a set again after a restart, beside those of other sets of its user
// with which they may share room. It returns the pools that have none for them any more.
func (svc *Service) ReopenSet(tx *engine.Tx, set *store.OfferSet) (full []*Pool) {
	var offered []*store.Session
	for _, id := range set.Offers {
		if s := tx.Session(id); s.In(store.StageOffered) {
			offered = append(offered, s)
		}
	}
	for _, p := range svc.PoolsInOrder(tx) {
		// The share that holds may take was checked when they were made.
		alternatives := alternativesIn(p, offered, tx.Now())
		if len(alternatives) == 0 || p.hold(tx, set, 0, alternatives) == nil {
			continue
		}
		// The store doesn't say which offers shared room, so older ones may have taken more than they had.
		p.packHolds(tx)
		if p.hold(tx, set, 0, alternatives) != nil {
			full = append(full, p)
		}
	}
	return full
}

// packHolds makes each user's offers share room, in as few groups as their size allows.
func (p *Pool) packHolds(tx *engine.Tx) {
	for _, user := range slices.Sorted(maps.Keys(p.svc.state(tx).open)) {
		var packed []ownGroup
		for _, own := range p.ownGroups(tx, user) {
			_ = p.Timeline.DropGroup(own.id)
			if last := len(packed) - 1; last >= 0 && len(packed[last].alternatives)+len(own.alternatives) <= scheduling.MaxAlternatives {
				packed[last].alternatives = append(packed[last].alternatives, own.alternatives...)
			} else {
				packed = append(packed, own)
			}
		}
		for _, own := range packed {
			_ = p.Timeline.Hold(own.id, 0, own.alternatives...) // no more than was just dropped
		}
	}
}

func alternativesIn(p *Pool, sessions []*store.Session, now scheduling.Instant) (list []scheduling.Alternative) {
	for _, s := range sessions {
		if s.Plan.Pool == p.ID && !s.Plan.Queued {
			list = append(list, alternative(s, now))
		}
	}
	return list
}

// alternative is what is left to be held of an offer.
func alternative(s *store.Session, now scheduling.Instant) scheduling.Alternative {
	slot := store.SlotOf(s.Plan)
	slot.Start = max(slot.Start, now)
	return scheduling.Alternative{ID: store.EntryID(s.ID), Slot: slot}
}

// tooMany is why a user's oldest offers are withdrawn.
const tooMany = "you have too many open offers, so the oldest were withdrawn"

// hold holds alternatives in a pool. Where there is no room beside other offers that their
// user hasn't answered, they share the room of those, the oldest first: nobody is in her own
// way. When she accepts one, HoldRest sees which of the others still fit.
func (p *Pool) hold(tx *engine.Tx, set *store.OfferSet, share float64, alternatives []scheduling.Alternative) error {
	group := store.EntryID(set.ID)
	err := p.Timeline.Hold(group, share, alternatives...)
	if err == nil {
		return nil
	}
	var lifted []ownGroup
	for _, own := range p.ownGroups(tx, set.User) {
		if !own.overlaps(alternatives) {
			continue
		}
		_ = p.Timeline.DropGroup(own.id)
		lifted = append(lifted, own)
		if err = p.Timeline.Hold(group, share, alternatives...); err == nil {
			_ = p.Timeline.DropGroup(group)
			return p.holdTogether(tx, set, alternatives, lifted)
		}
	}
	for _, own := range lifted {
		_ = p.Timeline.Hold(own.id, 0, own.alternatives...)
	}
	return err
}

// holdTogether holds alternatives as one group with others of their user: the newest, where
// there are more than a group has. Automatic offers push out only their own kind.
func (p *Pool) holdTogether(tx *engine.Tx, set *store.OfferSet, all []scheduling.Alternative, others []ownGroup) error {
	for _, own := range slices.Backward(others) {
		if len(all)+len(own.alternatives) <= scheduling.MaxAlternatives {
			all = append(all, own.alternatives...)
			continue
		}
		for _, a := range own.alternatives {
			s := tx.Session(identity.UUID(a.ID))
			if s == nil { // it went with another of its set
				continue
			}
			if older := p.svc.state(tx).sets[s.OfferSet]; set.Automatic && !older.Automatic && len(all) < scheduling.MaxAlternatives {
				all = append(all, a)
			} else {
				p.svc.Withdraw(tx, older, p, tooMany)
			}
		}
	}
	return p.Timeline.Hold(store.EntryID(set.ID), 0, all...)
}

// overlaps reports whether a group takes anything at a time at which alternatives do.
func (g ownGroup) overlaps(alternatives []scheduling.Alternative) bool {
	for _, a := range g.alternatives {
		for _, b := range alternatives {
			if a.Slot.Overlaps(b.Slot.Window) {
				return true
			}
		}
	}
	return false
}

// ownGroup is offers of one user that share room in a pool.
type ownGroup struct {
	id           scheduling.EntryID
	alternatives []scheduling.Alternative
}

// ownGroups lists what is held in a pool for a user, the oldest first.
func (p *Pool) ownGroups(tx *engine.Tx, user string) (groups []ownGroup) {
	for _, set := range p.svc.state(tx).open[user] {
		for _, id := range set.Offers {
			s := tx.Session(id)
			if s == nil || s.Plan.Pool != p.ID {
				continue
			}
			group, _, held := p.Timeline.Group(store.EntryID(id))
			if !held {
				continue
			}
			i := slices.IndexFunc(groups, func(g ownGroup) bool { return g.id == group })
			if i < 0 {
				i, groups = len(groups), append(groups, ownGroup{id: group})
			}
			groups[i].alternatives = append(groups[i].alternatives, alternative(s, tx.Now()))
		}
	}
	return groups
}

// OwnGroups names what is held for a user, in all pools.
func (svc *Service) OwnGroups(tx *engine.Tx, user string) (groups []scheduling.EntryID) {
	named := map[scheduling.EntryID]bool{}
	for _, set := range svc.state(tx).open[user] {
		for _, id := range set.Offers {
			s := tx.Session(id)
			if s == nil {
				continue
			}
			if group, _, held := svc.state(tx).pools[s.Plan.Pool].Timeline.Group(store.EntryID(id)); held && !named[group] {
				named[group] = true
				groups = append(groups, group)
			}
		}
	}
	return groups
}

// SharesRoom reports whether an offer is held together with some of another set.
func (p *Pool) SharesRoom(set *store.OfferSet, s *store.Session) bool {
	group, size, _ := p.Timeline.Group(store.EntryID(s.ID))
	for _, id := range set.Offers {
		if of, _, held := p.Timeline.Group(store.EntryID(id)); held && of == group {
			size--
		}
	}
	return size > 0
}

// HoldRest holds again what shared its room in a pool with an offer that was accepted, the
// newest first. What has no room any more at its time gives way: it begins later, or ends.
func (p *Pool) HoldRest(tx *engine.Tx, user string, accepted *store.OfferSet) {
	for _, set := range slices.Backward(slices.Clone(p.svc.state(tx).open[user])) {
		if set == accepted {
			continue
		}
		var lost []*store.Session
		for _, id := range set.Offers {
			if s := tx.Session(id); s.In(store.StageOffered) && s.Plan.Pool == p.ID && !s.Plan.Queued {
				if _, _, held := p.Timeline.Group(store.EntryID(id)); !held {
					lost = append(lost, s)
				}
			}
		}
		if len(lost) == 0 || p.hold(tx, set, 0, alternativesIn(p, lost, tx.Now())) == nil {
			continue
		}
		for _, s := range lost {
			// A run that was to start at once may still do so at another site.
			elsewhere := set.Automatic && s.Plan.Start <= tx.Now().Add(scheduling.Soon)
			if elsewhere || !p.holdLater(tx, s, "you have accepted another offer first: this one now starts at {start}") {
				p.svc.withdraw(tx, s, "you have accepted another offer, and there is no room for both; ask again")
			}
		}
		if !p.svc.AnyOpen(tx, set) {
			p.svc.CloseSet(tx, set)
		}
	}
}

// holdLater holds an offer at the next time at which there is room for it, at the same price, and
// says why. One beyond its owner's share becomes an offer of a place in the queue.
func (p *Pool) holdLater(tx *engine.Tx, s *store.Session, why string) bool {
	now := tx.Now()
	slot, found := p.Timeline.EarliestFit(scheduling.Query{
		Need: s.Plan.Resources, Duration: store.SpanOf(s), HeldUntil: s.Expires,
		NotBefore: max(now, s.Plan.Start), NotAfter: store.LatestStart(s),
	})
	start := slot.Start
	if !found || s.Times.Timing.Kind != "" || !p.svc.keepsPrice(tx, s, start) ||
		!s.Plan.Unreserved && p.Timeline.Hold(store.EntryID(s.ID), 0, scheduling.Alternative{ID: store.EntryID(s.ID), Slot: slot}) != nil {
		return false
	}
	tx.Change(s, func(s *store.Session) {
		s.Plan.Start, s.Plan.End, s.Plan.Queued = start, slot.End, s.Plan.Unreserved
		s.Plan.Latest = s.Plan.End.Add(-store.SpanOf(s))
		s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessageOffer,
			why, "start", ivoa.FormatInstant(start.Add(s.Plan.Preparing).Time())))
	})
	return true
}

// Sooner is when an offer would begin in its pool if it were accepted now, where that is before
// the start that can be held for it.
func (svc *Service) Sooner(tx *engine.Tx, s *store.Session) (start scheduling.Instant, found bool) {
	if s.Plan.Queued {
		return 0, false
	}
	slot, found := svc.state(tx).pools[s.Plan.Pool].Timeline.EarliestFit(scheduling.Query{
		Need: s.Plan.Resources, Duration: store.SpanOf(s),
		NotBefore: max(tx.Now(), store.NotBefore(s)), NotAfter: s.Plan.Start.Add(-scheduling.Soon),
	})
	return slot.Start, found
}

// OpenSet notes that a set's offers are open, and when they expire.
func (svc *Service) OpenSet(tx *engine.Tx, set *store.OfferSet) {
	svc.state(tx).sets[set.ID] = set
	if !set.For.Set.IsZero() {
		svc.state(tx).made[set.For.Set] = set.ID
	}
	svc.state(tx).open[set.User] = append(svc.state(tx).open[set.User], set)
	id := set.ID // the timer mustn't keep the set: most are closed long before they would expire
	tx.At(set.Expires, func(tx *engine.Tx) { svc.ExpireSet(tx, id) })
	if yields := svc.Yields(set); yields < set.Expires {
		tx.At(yields, func(tx *engine.Tx) { svc.yield(tx, id) })
	}
	for _, id := range set.Offers {
		if s := tx.Session(id); s != nil && s.Expires < set.Expires {
			tx.At(s.Expires, func(tx *engine.Tx) { svc.ExpireOffer(tx, id) })
		}
	}
}

// ExpireOffer ends an offer that can't begin any more as its user wants.
func (svc *Service) ExpireOffer(tx *engine.Tx, id identity.UUID) {
	s := tx.Session(id)
	if !s.In(store.StageOffered) {
		return
	}
	svc.DropOffer(tx, s, store.EventExpire)
	if set := svc.state(tx).sets[s.OfferSet]; set != nil && !svc.AnyOpen(tx, set) {
		svc.CloseSet(tx, set)
	}
}

// CloseSet notes that none of a set's offers is open any more.
func (svc *Service) CloseSet(tx *engine.Tx, set *store.OfferSet) {
	if _, open := svc.state(tx).sets[set.ID]; !open {
		return
	}
	delete(svc.state(tx).sets, set.ID)
	delete(svc.state(tx).made, set.For.Set)
	left := slices.DeleteFunc(svc.state(tx).open[set.User], func(other *store.OfferSet) bool { return other == set })
	if len(left) == 0 {
		delete(svc.state(tx).open, set.User)
		return
	}
	svc.state(tx).open[set.User] = left
}

// ExpireSet ends what is still open of an offer set.
func (svc *Service) ExpireSet(tx *engine.Tx, id identity.UUID) {
	if set := svc.state(tx).sets[id]; set != nil {
		svc.CloseOffers(tx, set, identity.UUID{}, store.EventExpire)
	}
}

// CloseOffers ends an offer set: its open offers but the one given are rejected or
// expire, and their slots are freed.
func (svc *Service) CloseOffers(tx *engine.Tx, set *store.OfferSet, but identity.UUID, end store.Event) {
	for _, id := range set.Offers {
		if s := tx.Session(id); id != but && s.In(store.StageOffered) {
			svc.DropOffer(tx, s, end)
		}
	}
	svc.CloseSet(tx, set)
}

// Retract rejects what is still open of an offer set.
func (svc *Service) Retract(id identity.UUID) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if set := svc.state(tx).sets[id]; set != nil {
			svc.CloseOffers(tx, set, identity.UUID{}, store.EventReject)
		}
	})
}

// DropOffer ends an open offer, and frees its slot.
func (svc *Service) DropOffer(tx *engine.Tx, s *store.Session, end store.Event) *store.Session {
	svc.dropSlot(tx, s)
	return tx.Change(s, func(s *store.Session) { store.Fire(s, end, tx.Now()) })
}

func (svc *Service) dropSlot(tx *engine.Tx, offer *store.Session) {
	p := svc.state(tx).pools[offer.Plan.Pool]
	// Where a sibling was accepted, the timeline has dropped it already.
	if err := p.Timeline.DropAlternative(store.EntryID(offer.ID)); err == nil {
		p.Free(tx)
	}
}

// AnyOpen reports whether an offer of a set can still be accepted.
func (svc *Service) AnyOpen(tx *engine.Tx, set *store.OfferSet) bool {
	return slices.ContainsFunc(set.Offers, func(id identity.UUID) bool { return tx.Session(id).In(store.StageOffered) })
}
