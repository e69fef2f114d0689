package documents

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// A manager sees whose a job is, where it is, how large, how far and how dear. All that its owner has written stays private.

// IsOnlyManaged reports whether the caller manages a session's proposal, and may not read the session.
func IsOnlyManaged(s *store.Session, caller identity.Caller) bool {
	isShared := store.Accepted(s) && store.SharedWith(s) != ""
	return caller.Manages(string(s.Owners.Proposal.ID)) && !caller.MayRead(string(s.Owners.User.ID)) && !isShared
}

// ListedFor is what the index says of a session, as far as the caller may know it.
func ListedFor(s *store.Session, caller identity.Caller) store.Listed {
	if IsOnlyManaged(s, caller) {
		return store.Listed{ID: s.ID, Phase: s.Phase, User: string(s.Owners.User.ID)}
	}
	return store.List(s)
}

// viewManaged copies the little that a manager may see, so that a field which is added later stays private.
func viewManaged(whole *ivoa.Session, s *store.Session) *ivoa.Session {
	view := ViewListed(store.Listed{ID: s.ID, Phase: whole.Phase})
	view.Meta.Created = whole.Meta.Created
	view.Meta.Modified = whole.Meta.Modified
	view.PartOf = whole.PartOf
	view.Started = whole.Started
	view.Ended = whole.Ended
	view.Priority = whole.Priority
	view.Costs = whole.Costs
	view.Waiting = whole.Waiting
	if a := whole.Array; a != nil {
		view.Array = &ivoa.Array{Runs: a.Runs, Running: a.Running, Completed: a.Completed, Failed: a.Failed, Cancelled: a.Cancelled, Single: a.Single, Unlisted: a.Unlisted}
	}
	view.Compute = viewSize(s)
	if site := whole.Row().Site; site != "" {
		view.AddMessages(ivoa.NewMessage(s.Created.Time(), ivoa.LevelInfo, store.MessageOffer, "{site}", "site", site))
	}
	for _, m := range whole.Meta.Messages {
		if m.Kind == ivoa.MessageIntervention && m.Values["managed"] != "" { // only what managers have written
			view.AddMessages(m)
		}
	}
	return view
}
