package booking

import (
	"strconv"

	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// delayForData books a session for later whose data are still on their way.
func (svc *Service) delayForData(tx *engine.Tx, s *store.Session) *store.Session {
	now := tx.Now()
	at := store.Arrival(s, now)
	s = tx.Change(s, func(s *store.Session) { s.NotBefore = at })
	s = svc.Place(tx, s, at)
	if store.Terminal(s.Phase) {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		store.Retell(s, now, ivoa.LevelInfo, documents.Sentence(scheduling.NoData, documents.Usual), "start", startOf(s))
	})
}

// DataArrived lets a session begin as soon as there is room, since its data are here.
func (svc *Service) DataArrived(tx *engine.Tx, s *store.Session) {
	now := tx.Now()
	s = tx.Change(s, func(s *store.Session) { s.NotBefore = 0 })
	if !s.In(store.Waiting) {
		return
	}
	s = svc.Place(tx, s, now)
	if store.Terminal(s.Phase) {
		return
	}
	tx.Change(s, func(s *store.Session) {
		store.Tell(s, now, ivoa.LevelInfo, "the input data have arrived; the job is scheduled to start at {start}", "start", startOf(s))
	})
}

// DataProgress says how much has come of a session's data.
func (svc *Service) DataProgress(tx *engine.Tx, s *store.Session, from string, part float64, why string) {
	template, pairs := "{catalogue} is staging its data: {percent} % are here", []string{"catalogue", from, "percent", strconv.Itoa(int(part * 100))}
	if why != "" {
		template, pairs = template+"; {reason}", append(pairs, "reason", why)
	}
	tx.Change(s, func(s *store.Session) { store.Retell(s, tx.Now(), ivoa.LevelInfo, template, pairs...) })
}

// DataLost ends a session whose data don't come.
func (svc *Service) DataLost(tx *engine.Tx, s *store.Session, from, why string) {
	svc.abandon(tx, s, "{catalogue} can't stage the input data here: {reason}", "catalogue", from, "reason", why)
}
