package arrays

import (
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/broker/refusals"
	"starling/node/engine"
	"starling/node/store"
)

// Where each run has inputs of its own, one may exceed every site's limits while the others fit. It is then put off until
// they have been submitted. It isn't given up at once, since the site that has room for it may only be down.

// oversized are the pending runs that an array has put off.
type oversized struct {
	runs store.Ranges
	// streak counts those since the last run that was accepted, or the last pause.
	streak int
}

// maxStreak refusals in a row may have a common cause, such as maintenance at all sites, so the array pauses after them.
const maxStreak = 32

// next returns the runs that are to be submitted first.
func (o *oversized) next(ready store.Ranges) store.Ranges {
	if others := ready.Without(o.runs); len(others) > 0 {
		return others
	}
	o.runs = nil
	return ready
}

// add puts a run off, and reports whether another can be tried at once.
func (o *oversized) add(position int, ready store.Ranges) (goOn bool) {
	o.runs, o.streak = o.runs.Set(position, position+1, true), (o.streak+1)%maxStreak
	return o.streak > 0 && len(ready.Without(o.runs)) > 0
}

// putOff is oversized.add for a run that may have been refused for its own inputs.
func (svc *Service) putOff(tx *engine.Tx, s *store.Session, position int, why error) (goOn bool) {
	t, objections := svc.stateOf(tx, s), refusals.Objections(why)
	limit := slices.IndexFunc(objections, func(m ivoa.Message) bool { return m.Kind == ivoa.MessageResourceLimit })
	hasOwnInputs := t.timing != nil && (t.timing.Each != nil || len(t.timing.Inputs) > 0)
	if limit < 0 || !hasOwnInputs || len(s.Array.AfterEach) > 0 || // see turns
		!svc.Enabled(feature.PendingRuns) { // earlier releases can't read gaps
		return false
	}
	if len(t.oversized.runs) == 0 {
		change(tx, s, func(s *store.Session, _ *store.Array) {
			store.Retell(s, tx.Now(), ivoa.LevelWarn, "run {run} can't start at present: {reason}", "run", t.label(svc.nameOf(tx, s, position)), "reason", objections[limit].Text)
		})
	}
	return t.oversized.add(position, s.Array.Ready())
}
