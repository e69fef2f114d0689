package booking

import (
	"cmp"

	"starling/node/data/shared"
	"starling/node/engine"
	"starling/scheduling"
)

// An executor that works in the shared directory is sick while that is unavailable, to itself or to the node.

const outageCause = "the shared directory is unavailable"

// NoteOutages brings the health of all executors up to date.
func (svc *Service) NoteOutages(tx *engine.Tx) {
	for _, e := range svc.Executors(tx) {
		svc.NoteOutageOf(tx, e)
	}
}

// NoteOutageOf does that for one.
func (svc *Service) NoteOutageOf(tx *engine.Tx, e *Executor) {
	outage := e.Registration.Outage
	if directory := e.Registration.Shared; directory != nil {
		outage = cmp.Or(directory.Outage, string(svc.SharedOutage()))
	}
	if e.Health.Suspended == (outage != "") {
		return
	}
	e.Health = scheduling.Health{Suspended: outage != ""} // the failures until then may have had this cause
	if e.Health.Suspended {
		e.Fault, e.excusedUntil = Fault{Cause: outageCause, Detail: outage}, tx.Now().Add(svc.executorTimeout())
	} else {
		e.Fault, e.excusedUntil = Fault{}, tx.Now().Add(scheduling.SpanOf(shared.RecoveryTime))
	}
	svc.HealthChanged(tx, e)
}

// IsExcused reports whether an executor, which may be nil, has an outage or has had one since some time. That keeps it from
// ending its attempts, or from starting at all, so they don't time out.
func (e *Executor) IsExcused(since scheduling.Instant) bool {
	return e != nil && since < e.excusedUntil
}

// hasRecoveredSince reports whether an outage of one of a pool's executors has ended since some time. p may be nil.
func (p *Pool) hasRecoveredSince(since scheduling.Instant) bool {
	if p == nil {
		return false
	}
	for _, e := range p.Executors {
		if !e.Health.Suspended && e.IsExcused(since.Add(scheduling.SpanOf(shared.RecoveryTime))) {
			return true
		}
	}
	return false
}
