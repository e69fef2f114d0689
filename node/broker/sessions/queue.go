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

// waitingReasons says why sessions wait, in the words of the queue.
func (svc *Service) waitingReasons(page []*store.Session) map[identity.UUID]string {
	reasons := map[identity.UUID]string{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range page {
			reasons[s.ID] = svc.booking.WaitOf(tx, s).Reason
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
