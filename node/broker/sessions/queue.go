package sessions

import (
	"cmp"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

// whyWaits is a session's reason for waiting in a word or two, for a column.
var whyWaits = map[store.Cause]string{
	store.Wanted: "as asked", store.Chosen: "as chosen", store.Taken: "resources", store.Closed: "executor closed",
	store.Offered: "resources", store.Gave: "behind a late one", store.Moved: "moved", store.Nobody: "no executor",
	store.Crowded: "resources", store.Unpaid: "funds", store.Queued: "in a queue", store.Behind: "resources",
}

// bookedReason says why a session with a slot hasn't started.
func bookedReason(s *store.Session, now scheduling.Instant) string {
	switch {
	case s.Plan.Start <= now:
		return "due"
	case len(s.Waited) == 0:
		return "resources"
	}
	return cmp.Or(whyWaits[s.Waited[len(s.Waited)-1].Cause], "resources")
}

// tellPlace says where a session that hasn't ended is, and why it waits.
func tellPlace(view *ivoa.Session, s *store.Session, names map[identity.UUID]string, now scheduling.Instant) {
	if names == nil || !s.In(store.Active) {
		return
	}
	executor, reason := names[s.Plan.Pool], ""
	if s.Remote != nil {
		executor = s.Remote.Reporter()
	} else if d := store.DeferredOf(s); d != nil { // the runs of an array wait each for reasons of its own
		if len(d.After) > 0 {
			reason = ivoa.ReasonDependency
		}
	} else if store.InProgress(s) {
		executor = names[s.Attempt.Executor]
		if s.Attempt.Queued != 0 {
			reason = cmp.Or(s.Attempt.Why, "in a queue")
		}
	} else if s.Outlook != nil {
		reason = string(s.Outlook.Reason)
	} else {
		reason = bookedReason(s, now)
	}
	values := []string{"user", string(s.Owners.User.ID), "executor", executor, "reason", reason}
	if s.Owners.User.Name != "" {
		values = append(values, "userName", s.Owners.User.Name)
	}
	view.AddMessages(ivoa.NewMessage(now.Time(), ivoa.LevelDebug, store.MessageQueue, "{user} has it at {executor}; {reason}", values...))
}
