package check

import (
	"slices"

	"starling/deploy/test/faults/load"
)

// A site that is cut off or dies may have told of what the log then decides otherwise. The other checks leave out the
// sessions that were taken from a site; these hold for them.

// taken lists the sessions that were taken from a site.
func (e *evidence) taken() map[string]bool {
	taken := map[string]bool{}
	for _, a := range e.sites[0].history {
		taken[a.Session] = taken[a.Session] || a.Superseded
	}
	for id, s := range e.sites[0].sessions {
		taken[id] = taken[id] || slices.ContainsFunc(s.Meta.Messages, func(m message) bool { return m.Kind == "urn:starling:message:moved" })
	}
	return taken
}

// superseded: such an attempt isn't charged (16).
func superseded(e *evidence, r *Report) {
	for _, a := range e.sites[0].history {
		if !a.Superseded {
			continue
		}
		r.Looked["superseded attempts"]++
		if len(a.Charges) > 0 || a.Phase == "COMPLETED" {
			r.broken(16, "attempt %s is superseded, and is %s with %d charges", a.HistoryRef, a.Phase, len(a.Charges))
		}
	}
}

// endedAtLostSite reports whether a session that no site lists has a reason: only its own site lists a session that has
// ended, and what that site did in its last moments may never have reached the log.
func (e *evidence) endedAtLostSite(id string) bool {
	loss := e.record.Loss
	if loss.Site == "" {
		return false
	}
	if loss.Ended[id] || slices.ContainsFunc(e.sites[0].history, func(a attempt) bool {
		return a.Session == id && a.Node == loss.Site && !a.Superseded && terminalAttempt(a.Phase)
	}) {
		return true
	}
	return loss.Made(id) && slices.ContainsFunc(e.record.Ops, func(o *load.Op) bool {
		return o.Object == id && (o.Kind == load.Cancel || (o.Kind == load.Accept || o.Kind == load.Direct) && o.Return > loss.At-load.Unreplicated)
	})
}

func terminalAttempt(phase string) bool {
	return slices.Contains([]string{"COMPLETED", "PARTIAL", "FAILED", "ABANDONED"}, phase)
}

// cutOff reports whether a site that was without a majority gave an answer.
func (e *evidence) cutOff(o *load.Op) bool {
	return slices.ContainsFunc(e.cuts, func(c Cut) bool { return c.Site == o.Site && o.Return > c.From && o.Call < c.To+load.Unreplicated })
}
