package sessions

import (
	"cmp"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
)

// endQuarantine lifts the hold that a quarantine has put on a job, and no other. For an array it does so for its runs at this site, too.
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
	runs, _ := svc.Submitter.ActiveRuns(tx, s.ID)
	for _, run := range runs {
		if own := tx.Session(run.ID); store.IsQuarantined(own) {
			svc.endQuarantine(tx, own, c)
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
