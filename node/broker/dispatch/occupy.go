package dispatch

import (
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// inUse is what an attempt really takes of each of its pools.
func inUse(s *store.Session) scheduling.Resources {
	if s.Attempt.Queued != 0 || s.Attempt.Vacated != 0 {
		return scheduling.Resources{}
	}
	return store.PerPool(s)
}

// occupy counts what an attempt takes, in place of what it took before.
func (a *Attempt) occupy(tx *engine.Tx, s *store.Session, takes scheduling.Resources) {
	for _, p := range a.svc.booking.PoolsOf(tx, s) {
		p.Running = p.Running.Add(takes).Sub(a.takes)
	}
	a.takes = takes
}

// canVacate reports whether a job needs its machine only to send its results. An attempt whose program never started may
// begin again.
func canVacate(s *store.Session) bool {
	return store.ProgramEnded(s) && s.Attempt.Running != 0 && s.Plan.Machines <= 1
}

// vacatesAtOnce reports whether a job gives up its cores as soon as its results lack room: a full share must stop only its
// owner. A job that has asked for storage, or is in a batch system, keeps its booking.
func (a *Attempt) vacatesAtOnce(tx *engine.Tx, s *store.Session) bool {
	hasStorage := s.Plan.Storage > s.Room.Unasked+s.Room.Inputs
	return canVacate(s) && !hasStorage && !a.svc.booking.Pools(tx)[s.Plan.Pool].Shared()
}

// vacate ends the booking of a job, and lets it go on sending its results.
func (a *Attempt) vacate(tx *engine.Tx, s *store.Session) {
	if s.Attempt.Vacated != 0 {
		return
	}
	s = tx.Change(s, func(s *store.Session) { s.Attempt.Vacated = tx.Now() })
	a.occupy(tx, s, inUse(s))
	a.svc.booking.Release(tx, s)
	a.svc.serve(tx, a.svc.booking.Pools(tx)[s.Plan.Pool])
}
