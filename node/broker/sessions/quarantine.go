package sessions

import (
	"cmp"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
)

// endQuarantine lifts the hold that a quarantine has put on a job, and no other. It does so for its runs or steps at this site, too.
func (svc *Service) endQuarantine(tx *engine.Tx, s *store.Session, c queueChange) *store.Session {
	staysHeld := s.Quarantine != nil && s.Quarantine.Held
	s = tx.Change(s, func(s *store.Session) {
		store.EndQuarantine(s)
		store.Tell(s, tx.Now(), ivoa.LevelInfo, "{user} has ended its quarantine", "user", c.user)
	})
	switch {
	case staysHeld || !s.Held:
	case s.In(store.Unplaced):
		holdDeferred(tx, s, c, "")
	default:
		markHolder(tx, svc.booking.Unhold(tx, s, c.user), c)
	}
	for _, id := range svc.Quarantined() {
		if part := tx.Session(id); store.IsQuarantined(part) && store.IsPartOf(part, s) {
			svc.endQuarantine(tx, part, c)
		}
	}
	return cmp.Or(tx.Session(s.ID), s)
}

// holdBeyondQuarantine notes a hold that is to outlast a job's quarantine.
func holdBeyondQuarantine(tx *engine.Tx, s *store.Session, c queueChange) *store.Session {
	q := *s.Quarantine
	locked := max(c.lockOn(s), lockFor(q.HeldByOperator, q.HeldByManager))
	q.Held = true
	q.HeldByOperator = locked != noLock
	q.HeldByManager = locked == managersLock
	if q == *s.Quarantine {
		return s
	}
	return tx.Change(s, func(s *store.Session) { s.Quarantine = &q })
}

// liftHoldBeyondQuarantine undoes holdBeyondQuarantine, if the caller has the power.
func liftHoldBeyondQuarantine(tx *engine.Tx, s *store.Session, c queueChange) *store.Session {
	q := s.Quarantine
	if !q.Held || c.power < lockFor(q.HeldByOperator, q.HeldByManager) {
		return s
	}
	return tx.Change(s, func(s *store.Session) { s.Quarantine = &store.Quarantine{Site: q.Site, Since: q.Since} })
}
