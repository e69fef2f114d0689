package booking

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// displace books anew what no longer fits into a pool that has become smaller, or
// works at other times. What runs already goes on. Offers are withdrawn first, since
// accepted sessions come before them.
func (p *Pool) displace(tx *engine.Tx) {
	now := tx.Now()
	for _, id := range p.Timeline.OverCapacity(now) {
		if s := tx.Session(identity.UUID(id)); s != nil && s.Phase == ivoa.SessionOffered && !postponeOffer(p, tx, s) {
			p.svc.Holds.Withdraw(tx, p.svc.state(tx).sets[s.OfferSet], p, NoRoom)
		}
	}
	var displaced []*store.Session
	for _, id := range p.Timeline.OverCapacity(now) {
		if s := tx.Session(identity.UUID(id)); s != nil && store.Despatchable(s) {
			displaced = append(displaced, s)
		}
	}
	// All make room first, so that those that come first keep their places.
	for _, s := range displaced {
		p.svc.Unbook(tx, s)
	}
	for _, s := range displaced {
		planned := s.Plan.Start
		s = p.svc.Place(tx, s, max(now, planned))
		if s.Live() && s.Plan.Start > max(now, planned) {
			why := "the executor has less than was booked, or works at other times: the start moves to {start}"
			if p.Shared() {
				why = "others use the machines for longer than was expected: the start moves to {start}"
			}
			tx.Change(s, func(s *store.Session) {
				store.Retell(s, now, ivoa.LevelWarn, why, "start", ivoa.FormatInstant(s.Plan.RunStart().Time()))
			})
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
	return p.holdLater(tx, s, "others use the machines for longer than was expected: this one begins at {start} now")
}

// NoRoom is why most offers are withdrawn.
const NoRoom = "{site} has no room for this any more"

// Withdraw ends an offer set's open offers at a pool and says why.
func (svc *Holds) Withdraw(tx *engine.Tx, set *store.OfferSet, p *Pool, why string) {
	for _, id := range set.Offers {
		s := tx.Session(id)
		if s == nil || s.Phase != ivoa.SessionOffered || s.Plan.Pool != p.ID {
			continue
		}
		svc.withdraw(tx, s, why)
	}
	if !svc.AnyOpen(tx, set) {
		svc.CloseSet(tx, set)
	}
}

// withdraw ends one open offer and says why.
func (svc *Holds) withdraw(tx *engine.Tx, s *store.Session, why string) {
	now := tx.Now()
	_ = svc.state(tx).pools[s.Plan.Pool].Timeline.DropAlternative(store.EntryID(s.ID)) // after a restart it may not be held
	tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessagePhase,
			"withdrawn: "+why, "site", string(svc.Name)))
		store.Enter(s, ivoa.SessionExpired, now)
	})
}

// GiveWay withdraws a user's oldest offers, since there are too many to hold more.
func (svc *Holds) GiveWay(tx *engine.Tx, set *store.OfferSet) {
	for _, p := range svc.state(tx).pools {
		svc.Withdraw(tx, set, p, tooMany)
	}
	svc.CloseSet(tx, set)
}

// maxWay bounds how many bookings make way for one that is late.
const maxWay = 256

// MakeWay lets a session that is late begin now all the same: the bookings that
// follow it in its pool begin later, in their order. Without it a late session
// would go behind those that follow it, which would be late in turn, and none
// would ever run. What runs or is offered makes no way.
func (p *Pool) MakeWay(tx *engine.Tx, s *store.Session) (*store.Session, bool) {
	now := tx.Now()
	length := s.Plan.End.Sub(s.Plan.Start)
	others := p.following(tx, s)
	for _, o := range append(others[:len(others):len(others)], s) {
		p.svc.Unbook(tx, o)
	}
	started := *s
	started.Plan.Start, started.Plan.Latest, started.Plan.End = now, now, now.Add(length)
	begins := p.svc.Book(tx, &started) == nil
	if begins {
		s = tx.Change(s, func(s *store.Session) { s.Plan = started.Plan })
	}
	for _, o := range others {
		if again := p.svc.Place(tx, o, max(now, o.Plan.Start)); again.Plan.Start > o.Plan.Start {
			tx.Change(again, func(s *store.Session) {
				s.Waited = slices.DeleteFunc(slices.Clone(s.Waited), func(w store.Wait) bool { return w.At == now }) // for want of room, but for whom is known
				s.Waits(store.Wait{At: now, From: o.Plan.Start, Until: s.Plan.RunStart(), Cause: store.Gave})
			})
		}
	}
	return s, begins
}

// following lists the bookings of a pool that follow a late session, the next
// first.
func (p *Pool) following(tx *engine.Tx, s *store.Session) []*store.Session {
	now := tx.Now()
	var list []*store.Session
	for _, o := range tx.Sessions() {
		// Who must begin in time makes no way: it would fail for another's lateness.
		if o.ID != s.ID && o.Plan.Pool == p.ID && store.Despatchable(o) && o.Plan.End > now && o.Plan.NotAfter == 0 {
			list = append(list, o)
		}
	}
	slices.SortFunc(list, func(x, y *store.Session) int {
		return cmp.Or(cmp.Compare(x.Plan.Start, y.Plan.Start), store.CompareUUIDs(x.ID, y.ID))
	})
	return list[:min(len(list), maxWay)]
}
