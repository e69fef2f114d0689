package booking

import (
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// trackQuarantine has a quarantined job held once it waits. That takes a transaction of its own, since the one that has
// made it wait goes on to place it.
func (svc *Service) trackQuarantine(tx *engine.Tx, s *store.Session) {
	if store.AwaitsQuarantineHold(s) {
		tx.At(tx.Now(), func(tx *engine.Tx) { svc.holdIfQuarantined(tx, s.ID) })
	}
}

func (svc *Service) holdIfQuarantined(tx *engine.Tx, id identity.UUID) {
	s := tx.Session(id)
	if !store.AwaitsQuarantineHold(s) {
		return
	}
	if s.In(store.Waiting) {
		svc.Unbook(tx, s)
		svc.state(tx).pools[s.Plan.Pool].Free(tx)
	}
	s = tx.Change(s, func(s *store.Session) { store.HoldQuarantined(s, tx.Now()) })
	if s.In(store.Waiting) {
		svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	}
}
