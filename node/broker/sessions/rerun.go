package sessions

import (
	"context"
	"encoding/json/jsontext"
	"maps"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Submission is all that it takes to submit a session again.
type Submission struct {
	Request  jsontext.Value    `json:"request"`
	Phase    ivoa.SessionPhase `json:"phase"`
	Proposal string            `json:"proposal,omitempty"`
	submit.Options
	// ExtendedTo is the time limit to which a user has extended it, if any. Request has the one before that.
	ExtendedTo string `json:"extendedTo,omitempty"`
	// NeverSubmitted says that it is a run which was cancelled before its turn, so nothing has been looked up for it.
	NeverSubmitted bool `json:"neverSubmitted,omitzero"`
	// UploadsAt is a node that has had a copy of its uploads.
	UploadsAt identity.NodeName `json:"uploadsAt,omitempty"`
}

// Submission returns how a session was submitted, to its owner only: a request may have signed URLs.
func (svc *Service) Submission(ctx context.Context, caller identity.Caller, id identity.UUID) (*Submission, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, err
	}
	if string(s.Owners.User.ID) != caller.User {
		return nil, problem.New(problem.CodeForbidden, "only its owner can get the request of job %s, or run it again", id)
	}
	if !site.HasRequest(s) {
		origin, err := svc.copiedOrigin(ctx, s)
		if err != nil {
			return nil, err
		}
		s.Absent = &store.Absence{Request: origin.Request}
		origin.RestoreOptions(s)
	}
	req, err := svc.SubmittedRequestOf(s)
	if err == nil {
		err = svc.RestoreItems(s, req)
	}
	if err != nil {
		return nil, err
	}
	request.Unparse(req)
	request.MarkExisting(req, s.Places)
	request.Apply(req, store.Terms{Change: s.Terms.Change}, store.Spent{}, time.Time{})
	sub := &Submission{Phase: s.Phase, Options: s.Options, Proposal: string(s.Owners.Proposal.ID), UploadsAt: svc.uploadsAt(ctx, s)}
	sub.NeverSubmitted = s.Custody.Fixed == cancelledBeforeTurn
	if s.Terms.Extended {
		sub.ExtendedTo = store.Duration(s.Plan.Duration)
	}
	sub.Request, err = ivoa.Encode(ivoa.JSON, req)
	return sub, err
}

// uploadsAt returns a living node that has had a copy of a session's uploads.
func (svc *Service) uploadsAt(ctx context.Context, s *store.Session) identity.NodeName {
	if e, _ := svc.Ended(ctx, s.ID); e != nil && s.Absent != nil && svc.Network != nil { // without the record, this node is the best guess
		for _, keeper := range e.Keepers {
			if keeper != e.Node && svc.Peer(identity.NodeName(keeper)).Alive {
				return identity.NodeName(keeper)
			}
		}
	}
	return svc.Name
}

// CompletedRuns returns the runs of an array that have completed at this node and still have their results, with their
// indices: the reader's own, or else those that one colleague has shared with her.
func (svc *Service) CompletedRuns(reader identity.Caller, array identity.UUID) (map[identity.UUID]string, error) {
	runs, owners, oldest := map[identity.UUID]string{}, map[string]bool{}, store.MadeAt(array).Time().Add(-skew)
	if reader.User == "" { // who stands for everybody
		return runs, nil
	}
	err := svc.Store.View(func(tx *store.Tx) error {
		collect := func(l store.Listed) (bool, error) {
			if !l.Part || l.Phase != ivoa.SessionCompleted {
				return store.MadeAt(l.ID).Time().After(oldest), nil
			}
			s, err := tx.Session(l.ID)
			if s != nil && s.Part.Of == array && resultsDeleted(s) == nil {
				runs[s.ID], owners[l.User] = s.Part.Name, true
			}
			return store.MadeAt(l.ID).Time().After(oldest), err
		}
		err := tx.SessionsOf(reader.User, identity.UUID{}, collect)
		for _, proposal := range append([]string{reader.Proposal}, reader.Proposals...) {
			if err == nil && len(runs) == 0 && proposal != "" {
				err = tx.SessionsSharedWith(proposal, identity.UUID{}, collect)
			}
		}
		return err
	})
	if len(owners) > 1 {
		return nil, problem.New(problem.CodeConflict, "jobs of several users claim to be runs of array %s", array)
	}
	for _, id := range svc.expiredAmong(slices.Collect(maps.Keys(runs))) {
		delete(runs, id)
	}
	return runs, err
}

// earlierArrays returns the arrays whose completed runs count as those of the array that a filter names, and
// the runs that are excepted.
func (svc *Service) earlierArrays(ctx context.Context, caller identity.Caller, filter SessionFilter) (earlier []identity.UUID, replaced []string) {
	if filter.PartOf.IsZero() || filter.ownRuns || len(caller.Via) > 0 || !caller.Run.IsZero() ||
		len(filter.Phases) > 0 && !slices.Contains(filter.Phases, ivoa.SessionCompleted) {
		return nil, nil
	}
	whole, err := svc.Anywhere(ctx, caller, filter.PartOf)
	if err != nil || whole.Array == nil { // the list says so if that site doesn't answer
		return nil, nil
	}
	for _, text := range whole.Array.Earlier[:min(len(whole.Array.Earlier), ivoa.MaxEarlier)] {
		if id, err := identity.ParseUUID(text); err == nil {
			earlier = append(earlier, id)
		}
	}
	return earlier, whole.Array.Replaced
}

// withEarlierRuns lists the runs of an array together with the completed runs of earlier ones.
func (svc *Service) withEarlierRuns(ctx context.Context, caller identity.Caller, filter SessionFilter, earlier []identity.UUID, replaced []string, cursor string, limit int) (SessionPage, error) {
	var lists []Stretch
	var messages []ivoa.Message
	filter.ownRuns = true
	for _, filter.PartOf = range slices.Insert(earlier, 0, filter.PartOf) {
		page, err := svc.Sessions(ctx, caller, filter, cursor, limit)
		if err != nil {
			return page, err
		}
		var one Stretch
		isReplaced := ivoa.AmongRuns(replaced, filter.PartOf.String())
		one.Rest, _ = identity.ParseUUID(page.Cursor) // zero at the end
		for _, s := range page.Sessions {
			id, _ := identity.ParseUUID(s.UUID()) // it was listed by that
			if len(replaced) == 0 || !isReplaced(string(svc.Locate(ctx, id).Node), s.Part) {
				one.Sessions = append(one.Sessions, listed(id, s))
			}
		}
		for _, m := range page.Messages {
			if !slices.ContainsFunc(messages, func(other ivoa.Message) bool { return other.Text == m.Text }) {
				messages = append(messages, m)
			}
		}
		lists, filter.Phases = append(lists, one), []ivoa.SessionPhase{ivoa.SessionCompleted}
	}
	if limit <= 0 {
		limit = defaultPage
	}
	return Merge(lists, min(limit, maxPage)).page(messages), nil
}
