package dispatch

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/store"
)

// noteUnsent takes an executor's reason why results can't reach the node; "" if they can. The job's cores are free
// meanwhile, as when its results lack room.
func (a *Attempt) noteUnsent(tx *engine.Tx, reason string) {
	reason = text.Line(reason, maxTrouble)
	isNew := reason != a.unsent
	a.unsent = reason
	if reason == "" {
		return
	}
	s := tx.Session(a.Session)
	if a.Stop != nil && a.awaitsResults() && s.Attempt.Stop == despatch.StopCancelled { // the first order ends no wait
		a.Stop = &despatch.Stop{Reason: despatch.StopCancelled, Message: "the job was cancelled", Deadline: a.Stop.Deadline}
	}
	if s.Attempt.Stop == despatch.StopCancelled {
		return
	}
	if a.vacatesAtOnce(tx, s) {
		a.vacate(tx, s)
	}
	if isNew {
		tx.Change(tx.Session(a.Session), func(s *store.Session) {
			store.Retell(s, tx.Now(), ivoa.LevelWarn, "its results wait at the executor: {reason}", "reason", reason)
		})
	}
}

// awaitsResults reports whether an attempt outlasts its time limit because its results can't be sent.
func (a *Attempt) awaitsResults() bool {
	return a.unsent != "" && a.Stop.Reason == despatch.StopWalltime
}

// Unsent returns, for each job whose results can't reach the node, its executor's reason, sorted.
func (svc *Service) Unsent(tx *engine.Tx) (reasons []string) {
	for _, a := range svc.state(tx).attempts {
		if a.unsent != "" {
			reasons = append(reasons, a.unsent)
		}
	}
	slices.Sort(reasons)
	return reasons
}
