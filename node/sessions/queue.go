package sessions

import (
	"cmp"
	"slices"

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

// tellPlace says where a session that hasn't ended is, and why it waits.
func tellPlace(view *ivoa.Session, s *store.Session, names map[identity.UUID]string, now scheduling.Instant) {
	if names == nil || store.Terminal(s.Phase) || s.Phase == ivoa.SessionOffered {
		return
	}
	executor, reason := names[s.Plan.Pool], ""
	if store.InProgress(s) {
		executor = names[s.Attempt.Executor]
		if s.Attempt.Queued != 0 {
			reason = cmp.Or(s.Attempt.Why, "in a queue")
		}
	} else if s.Outlook != nil {
		reason = string(s.Outlook.Reason)
	} else if reason = "due"; s.Plan.Start > now {
		reason = "resources"
		for _, w := range slices.Backward(s.Waited) {
			reason = whyWaits[w.Cause]
			break
		}
	}
	view.AddMessages(ivoa.NewMessage(now.Time(), ivoa.LevelDebug, store.MessageQueue, "{user} has it at {executor}; {reason}",
		"user", string(s.Owners.User.ID), "executor", executor, "reason", reason))
}
