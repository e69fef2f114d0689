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

// RowHasPlace reports whether a row has the size and the start of a session, for the table of all users' jobs.
func RowHasPlace(phase ivoa.SessionPhase, caller identity.Caller) bool {
	return caller.SeesAll() && !store.Terminal(phase)
}

// RowNeedsRequest reports whether ViewWholeRow needs the session's request. Otherwise an empty one will do.
func RowNeedsRequest(s *store.Session, caller identity.Caller) bool {
	return s.Summary == "" || s.Array != nil || store.Repeats(s) || !caller.MayRead(string(s.Owners.User.ID))
}

// ViewWholeRow is that of a session of which the index doesn't say enough.
func ViewWholeRow(s *store.Session, request *ivoa.ExecutionRequest, caller identity.Caller, withSize bool) *ivoa.Session {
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
	if RowHasPlace(s.Phase, caller) {
		row.Schedule, withSize = whole.Schedule, true
	}
	if withSize {
		row.Compute = viewSize(s)
	}
	row.Meta.Options = nil
	return row
}

// viewSize is what a session has booked, and nothing that its owner has written.
func viewSize(s *store.Session) *ivoa.SimpleComputeResource {
	size := s.Plan.PerMachine()
	compute := &ivoa.SimpleComputeResource{
		Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}, Cores: ivoa.Exactly(size.Cores), Memory: ivoa.Exactly(size.Memory), Machines: int32(s.Plan.Machines),
	}
	if size.GPUs > 0 {
		compute.Extras = []ivoa.Extra{&ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: ivoa.Exactly(size.GPUs)}}
	}
	return compute
}
