package documents

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
)

// ViewListed is what the index of sessions says of one, as the API shows it.
func ViewListed(l store.Listed) *ivoa.Session {
	view := &ivoa.Session{Phase: l.Phase}
	view.Kind = ivoa.KindScheduledSession
	meta := view.NeedMeta()
	meta.UUID, meta.Name, meta.URL = l.ID.String(), l.Name, site.SessionPath(l.ID)
	if l.ExitCode != nil {
		code := int64(*l.ExitCode)
		view.ExitCode = &code
	}
	return view
}

// ViewRow is the same with all that a table shows, of a session at a site.
func ViewRow(l store.Listed, at identity.NodeName, caller identity.Caller) *ivoa.Session {
	view := ViewListed(l)
	view.Summary = l.Summary
	view.Meta.Created = ivoa.At(store.MadeAt(l.ID).Time())
	tell := func(kind, name, value string) {
		view.Meta.Messages = append(view.Meta.Messages, ivoa.Message{
			Kind: kind, Time: view.Meta.Created, Level: ivoa.LevelInfo, Template: "{" + name + "}", Text: value, Values: map[string]string{name: value},
		})
	}
	if anothers(caller, l.User) {
		tell(store.MessageUser, "user", l.User)
	}
	if l.Simulated {
		tell(store.MessageSimulated, "site", string(at))
	} else {
		tell(store.MessageOffer, "site", string(at))
	}
	return view
}

// ViewWholeRow is that of a session of which the index doesn't say enough.
func ViewWholeRow(s *store.Session, request *ivoa.ExecutionRequest, caller identity.Caller) *ivoa.Session {
	whole := ViewSession(s, ivoa.Clone(request))
	TellUser(whole, s, caller)
	row := &ivoa.Session{Component: whole.Component, Phase: whole.Phase, ExitCode: whole.ExitCode, Repeats: whole.Repeats, Array: whole.Array, Summary: s.Summary}
	row.SharedWith = whole.SharedWith
	if row.Summary == "" || !caller.MayRead(string(s.Owners.User.ID)) { // the stored one isn't redacted
		row.Summary = store.Summary(whole.Executable)
	}
	if whole.PartOf != "" {
		row.Membership, row.Started, row.Ended = whole.Membership, whole.Started, whole.Ended
	}
	row.Meta.Options = nil
	return row
}
