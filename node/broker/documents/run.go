package documents

import (
	"cmp"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// ViewSurplusRun shows a run that was submitted after its array was cancelled. It doesn't count, so it is like a pending one.
func ViewSurplusRun(array *ivoa.Session, id identity.JobID, site identity.NodeName) *ivoa.Session {
	before := *array
	before.Array = new(*array.Array)
	before.Array.Pending = id.Run
	return ViewPendingRun(&before, id, site)
}

// ViewPendingRun shows a run that has no session, from the document of its array at a site. It returns nil for any other run.
func ViewPendingRun(array *ivoa.Session, id identity.JobID, site identity.NodeName) *ivoa.Session {
	among := func(text string) bool {
		indices, err := ivoa.ParseOwnIndices(text)
		return err == nil && store.PositionOf(indices, id.Run) >= 0
	}
	run := &ivoa.Session{
		Priority: array.Priority, NoRestart: array.NoRestart, Requeue: array.Requeue, Crate: array.Crate, SharedWith: array.SharedWith,
		RetryWithMore: array.RetryWithMore, Retries: array.Retries, RetryOn: array.RetryOn, MaxCost: array.MaxCost,
	}
	run.Kind, run.Compute, run.PartOf, run.Part = array.Kind, array.Compute, array.UUID(), id.Run
	meta := run.NeedMeta()
	meta.UUID, meta.URL, meta.Created = id.String(), "/sessions/"+id.String(), array.Meta.Created
	if array.Name() != "" {
		meta.Name = array.Name() + "_" + id.Run
	}
	level, state := ivoa.LevelInfo, "waits for its turn"
	switch pending := among(array.Array.Pending); {
	case !pending && !among(array.Array.GivenUp):
		return nil
	case pending && array.Phase == ivoa.SessionCancelled:
		run.Phase, state = ivoa.SessionCancelled, "was cancelled with the array"
	case !pending || store.Terminal(array.Phase):
		run.Phase, level, state = ivoa.SessionFailed, ivoa.LevelError, "couldn't start"+adviseExplain
	case among(array.Array.Held) || array.Waiting != nil && array.Waiting.Reason == ivoa.ReasonHeld:
		run.Phase, run.Waiting, state = ivoa.SessionWaiting, &ivoa.Waiting{Start: ivoa.StartEstimated, Reason: ivoa.ReasonHeld}, "is held"
		if array.Waiting != nil && array.Waiting.Reason == ivoa.ReasonHeld { // it is then blocked only by a quarantine
			run.Blocked = array.Blocked
		}
	default:
		run.Phase, run.Waiting = ivoa.SessionWaiting, &ivoa.Waiting{Start: ivoa.StartEstimated, Reason: ivoa.ReasonDependency}
	}
	meta.Options = optionsIn(run.Phase)
	run.AddMessages(ivoa.NewMessage(array.Meta.Modified.Time, level, store.MessageDeferred, "run {run} of array {array} at {site} "+state,
		WithRemedyOf(state, []string{"run", id.Run, "array", array.UUID(), "site", string(site)})...))
	for _, m := range array.Meta.Messages {
		wasStopped := m.Kind == ivoa.MessageIntervention && cmp.Or(m.Values["run"], id.Run) == id.Run
		if m.Kind == store.MessageUser || m.Kind == store.MessageAbsent || wasStopped {
			run.AddMessages(m)
		}
	}
	return run
}
