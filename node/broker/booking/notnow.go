package booking

import (
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// logDelay lets the scheduler deal with a job first, and one forecast serve many jobs.
	logDelay = 100 * scheduling.Millisecond
	// maxLogged jobs at the head of the queue are looked at again, since their causes change with the jobs around them.
	maxLogged = 1000
)

// trackWait has the cause logged for which a job waits after a change.
func (svc *Service) trackWait(tx *engine.Tx, s *store.Session) {
	if !svc.LogsWaits() {
		return
	}
	if !s.In(store.Waiting) {
		svc.NoLongerWaits(site.Booking, s.ID)
		return
	}
	state := svc.state(tx)
	state.unlogged = append(state.unlogged, s.ID)
	if len(state.unlogged) == 1 {
		tx.At(tx.Now().Add(logDelay), svc.logUnlogged)
	}
}

// LogWaits logs the causes that have changed although their jobs haven't.
func (svc *Service) LogWaits(tx *engine.Tx) {
	if !svc.LogsWaits() {
		return
	}
	state := svc.state(tx)
	for id, s := range tx.Resident() {
		if s.In(store.Waiting) {
			state.unlogged = append(state.unlogged, id)
		}
	}
	for _, e := range state.site.Forecast(tx.Now()).First(maxLogged) {
		state.unlogged = append(state.unlogged, identity.UUID(e.Job.ID))
	}
	svc.logUnlogged(tx)
}

func (svc *Service) logUnlogged(tx *engine.Tx) {
	state := svc.state(tx)
	forecast := state.site.Forecast(tx.Now())
	for _, id := range state.unlogged {
		if s := tx.Session(id); s.In(store.Waiting) {
			svc.NotNow(site.Booking, id, svc.causeOfWait(tx, Forecasted(s, forecast)))
		}
	}
	state.unlogged = nil
}

func (svc *Service) causeOfWait(tx *engine.Tx, s *store.Session) string {
	switch w := svc.WaitOf(tx, s); {
	case w.Cause >= Parked && s.Times.AwaitsFunds():
		return "its funds are being checked"
	case w.Cause == AwaitsData:
		return "its data are on their way"
	case w.Cause == Paused:
		return "pause before its next attempt"
	case w.Cause != AwaitsTurn || !w.HasSlot:
		return w.Reason
	case s.Plan.Start > tx.Now():
		return "booked for later"
	}
	return "due, but no executor has taken it"
}
