package sessions

import (
	"cmp"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// bookedReason says why a session with a slot hasn't started.
func bookedReason(s *store.Session, now scheduling.Instant) string {
	switch {
	case s.Plan.Start <= now:
		return "due"
	case len(s.Waited) == 0:
		return string(scheduling.NoCapacity)
	}
	return documents.Brief(s.Waited[len(s.Waited)-1].Cause)
}

// waitingReasons says why sessions that have a place in the schedule wait, in the words of the queue.
func (svc *Service) waitingReasons(page []*store.Session) map[identity.UUID]string {
	reasons := map[identity.UUID]string{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range page {
			switch {
			case s.Outlook != nil:
				reasons[s.ID] = svc.whyWaiting(tx, s, s.Outlook.Reason)
			case svc.booking.Scheduler(tx).Unschedulable(store.EntryID(s.ID)):
				reasons[s.ID] = svc.whyWaiting(tx, s, scheduling.NoExecutor)
			default:
				reasons[s.ID] = bookedReason(s, tx.Now())
			}
		}
	})
	return reasons
}

// tellPlace says whose a session is and, until it has ended, where it is and why it waits.
func tellPlace(view *ivoa.Session, s *store.Session, names, reasons map[identity.UUID]string, now scheduling.Instant) {
	if names == nil || s.In(store.StageOffered|store.StageDeclined) {
		return
	}
	executor, reason := names[s.Plan.Pool], ""
	template := "{user} has it at {executor}; {reason}"
	switch {
	case !s.In(store.Active):
		executor, template = "", "it belongs to {user}"
	case s.In(store.StageRemote):
		executor = s.Remote.Reporter()
	case s.In(store.Unplaced): // the runs of an array wait each for reasons of its own
		if len(store.DeferredOf(s).After) > 0 {
			reason = ivoa.ReasonDependency
		} else if o := store.ObstacleOf(s); o != nil {
			reason = string(o.Cause)
		}
	case s.In(store.Executing):
		executor = names[s.Attempt.Executor]
		if s.Attempt.Queued != 0 {
			reason = cmp.Or(s.Attempt.Why, documents.Brief(store.Queued))
		}
	default:
		reason = reasons[s.ID]
	}
	values := []string{"user", string(s.Owners.User.ID), "executor", executor, "reason", reason}
	if s.Owners.User.Name != "" {
		values = append(values, "userName", s.Owners.User.Name)
	}
	view.AddMessages(ivoa.NewMessage(now.Time(), ivoa.LevelDebug, store.MessageQueue, template, values...))
}
