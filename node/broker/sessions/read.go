package sessions

import (
	"context"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/documents"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Session returns a session that the caller may see, as it is stored: nothing
// is shown that a crash could take back.
func (svc *Service) Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	return svc.show(ctx, caller, ToRead, id)
}

func (svc *Service) show(ctx context.Context, caller identity.Caller, p permission, id identity.UUID) (*ivoa.Session, error) {
	s, err := svc.Stored(caller, p, id)
	if err != nil {
		return nil, err
	}
	request, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	view := documents.ViewSession(svc.Current(s), request)
	view.AddMessages(svc.SupersededInputs(ctx, caller, s, request)...)
	if view.Array != nil {
		view.Array.Active = svc.activeIndices(s)
		if waits := svc.WaitsOfRuns(s.ID); waits.Stalled && s.Phase == ivoa.SessionRunning {
			view.Array.Stalled = string(waits.Obstacle.Cause)
		}
	}
	documents.TellUser(view, s, caller)
	return view, nil
}

// Current is AsOfNow with today's estimate if the session is queued, its usage if it runs, and the expiry of its results.
// It takes the engine's lock.
func (svc *Service) Current(s *store.Session) *store.Session {
	one := []*store.Session{svc.AsOfNow(s)}
	svc.booking.WithEstimates(one)
	svc.dispatch.WithUsage(one)
	svc.noteExpiry(one)
	return one[0]
}

// AsOfNow shows storage whose time is up as released, even before that is written. An offer is EXPIRED
// only once that is stored, since an accept may be on its way to the disk.
func (svc *Service) AsOfNow(s *store.Session) *store.Session {
	return booking.Released(s, svc.Now())
}

// OfferSet returns an offer set that the caller may see. Other nodes are asked how
// their offers stand; of one that doesn't answer it shows what it had offered.
func (svc *Service) OfferSet(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error) {
	set, sessions, err := svc.offerSet(caller, id)
	if err != nil {
		return nil, err
	}
	for i, s := range sessions {
		sessions[i] = svc.AsOfNow(s)
	}
	svc.booking.WithEstimates(sessions)
	request, err := site.DecodeRequest(set)
	if err != nil {
		return nil, err
	}
	view := documents.ViewOfferSet(set, request, sessions, svc.offers.Standing(ctx, caller, set, request))
	documents.HideSignatures(view, set.User, caller)
	return view, nil
}

// SessionPage is a part of a list of sessions, newest first.
type SessionPage struct {
	Sessions []*ivoa.Session
	// Cursor is where the list goes on; "" at its end.
	Cursor string
	// Messages name the sites whose sessions are missing, and why.
	Messages []ivoa.Message
}

// Bounds of a list.
const (
	defaultPage = 100
	maxPage     = 1000
	// maxLooked is how many sessions one call looks at: a page may be short
	// and still have a cursor.
	maxLooked = 20_000
	// skew is how far the clocks of two nodes may differ: parts are newer than the whole.
	skew = time.Minute
)

// Sessions lists sessions that the caller may see, wherever they are, newest first,
// from a cursor that an earlier page gave; "" is the newest. Other nodes are asked as
// for offers; each lists what the caller may see there.
func (svc *Service) Sessions(ctx context.Context, caller identity.Caller, filter SessionFilter, cursor string, limit int) (SessionPage, error) {
	if filter.Key != "" {
		return svc.withKey(ctx, caller, filter.Key)
	}
	filter = svc.scopeToWhole(ctx, caller, filter)
	if earlier, replaced := svc.earlierArrays(ctx, caller, filter); len(earlier) > 0 {
		return svc.withEarlierRuns(ctx, caller, filter, earlier, replaced, cursor, limit)
	}
	scope, err := svc.scopeOf(caller, filter)
	if err != nil {
		return SessionPage{}, err
	}
	if !caller.Run.IsZero() {
		filter.PartOf = caller.Run.Session
	}
	var before identity.UUID
	if cursor != "" {
		if before, err = identity.ParseUUID(cursor); err != nil {
			return SessionPage{}, &problem.Problem{Code: problem.CodeInvalid, Field: "cursor", Detail: "this is not a cursor from a previous page of the list"}
		}
	}
	if made := store.MadeAt(filter.PartOf).Time(); !filter.PartOf.IsZero() && filter.Since.Before(made) {
		filter.Since = made.Add(-skew)
	}
	if limit <= 0 {
		limit = defaultPage
	}
	limit = min(limit, maxPage)
	own, err := svc.localSessions(ctx, caller, scope, filter, before, limit)
	if err != nil {
		return SessionPage{}, err
	}
	forgotten, err := svc.forgottenSessions(ctx, caller, scope, filter, before, limit)
	if err != nil {
		return SessionPage{}, err
	}
	leaving, err := svc.leavingSessions(ctx, caller, scope, filter, before, limit)
	if err != nil {
		return SessionPage{}, err
	}
	own = Merge([]Stretch{own, forgotten, leaving}, limit)
	if filter.Here || !svc.offers.AsksOthers(caller) {
		return svc.withOwnRun(ctx, caller, filter, cursor, own.page(nil)), nil
	}
	others, messages := svc.othersSessions(ctx, caller, scope, filter, before, limit)
	return svc.withOwnRun(ctx, caller, filter, cursor, Merge(append([]Stretch{own}, others...), limit).page(messages)), nil
}

// localSessions lists what this node has.
func (svc *Service) localSessions(ctx context.Context, caller identity.Caller, scope listScope, filter SessionFilter, before identity.UUID, limit int) (Stretch, error) {
	var own, shared Stretch
	var err error
	if scope.own {
		own, err = svc.indexedSessions(ctx, caller, (*store.Tx).SessionsOf, scope.owner, filter, before, limit)
	}
	if scope.shared == "" || err != nil {
		return own, err
	}
	shared, err = svc.indexedSessions(ctx, caller, (*store.Tx).SessionsSharedWith, scope.shared, filter, before, limit)
	return Merge([]Stretch{own, shared}, limit), err
}

// index visits the sessions of a user or of a proposal, newest first.
type index func(tx *store.Tx, key string, before identity.UUID, visit func(store.Listed) (more bool, err error)) error

// indexedSessions lists what an index has under a key.
func (svc *Service) indexedSessions(ctx context.Context, caller identity.Caller, each index, key string, filter SessionFilter, before identity.UUID, limit int) (Stretch, error) {
	var fromIndex Stretch
	var page []*store.Session
	var requests []*ivoa.ExecutionRequest
	before = filter.startOf(before)
	looked, room := 0, pageRoom{limit: limit}
	addIndexed := func(l store.Listed) {
		one := listed(l.ID, svc.viewIndexed(l, filter, caller))
		fromIndex.Sessions = append(fromIndex.Sessions, one)
		room.add(one.size)
	}
	if err := svc.Store.View(func(tx *store.Tx) error {
		sets := map[identity.UUID]*ivoa.ExecutionRequest{}
		return each(tx, key, before, func(l store.Listed) (bool, error) {
			if looked++; looked > maxLooked || room.full() {
				fromIndex.Rest = before
				return false, ctx.Err()
			}
			if before = l.ID; filter.tooOld(l.ID) {
				return false, nil
			}
			if !filter.mayWant(l) {
				return true, nil
			}
			if indexSuffices(l, filter, caller) {
				addIndexed(l)
				return true, nil
			}
			s, err := tx.Session(l.ID)
			if err != nil || s == nil {
				return false, err
			}
			if s = svc.AsOfNow(s); !filter.wants(s, caller) {
				return true, nil
			}
			if filter.Brief {
				addIndexed(documents.ListedFor(s, caller))
				return true, nil
			}
			request := new(ivoa.ExecutionRequest)
			if !filter.Rows || documents.RowNeedsRequest(s, caller) {
				request, err = requestIn(tx, s, sets)
			}
			page, requests = append(page, s), append(requests, request)
			room.add(documents.Size(request) + documents.Size(s.Messages))
			return err == nil, err
		})
	}); err != nil {
		return Stretch{}, err
	}
	return Merge([]Stretch{fromIndex, svc.viewAll(page, requests, filter, caller)}, limit), nil
}

// indexSuffices reports whether a session can be listed without being read.
func indexSuffices(l store.Listed, filter SessionFilter, caller identity.Caller) bool {
	if l.Phase == ivoa.SessionOffered || !filter.PartOf.IsZero() || filter.Part != "" || filter.Proposal != "" {
		return false
	}
	return filter.Brief && l.Told || filter.Rows && l.Row && !documents.RowHasPlace(l.Phase, caller)
}

func (svc *Service) viewIndexed(l store.Listed, filter SessionFilter, caller identity.Caller) *ivoa.Session {
	if filter.Brief {
		return documents.ViewListed(l)
	}
	return documents.ViewRow(l, svc.Name, caller)
}

// viewAll shows sessions with their requests, whole or as rows.
func (svc *Service) viewAll(page []*store.Session, requests []*ivoa.ExecutionRequest, filter SessionFilter, caller identity.Caller) (all Stretch) {
	if len(page) == 0 {
		return all
	}
	names := executorNames(svc, caller)
	if !filter.Rows || names != nil { // tellPlace needs them
		svc.booking.WithEstimates(page)
		svc.dispatch.WithUsage(page)
	}
	if !filter.Rows {
		svc.noteExpiry(page)
	}
	var reasons map[identity.UUID]string
	if names != nil {
		reasons = svc.waitingReasons(page)
	}
	for i, s := range page {
		view := viewInList(s, requests[i], filter, caller)
		tellPlace(view, s, names, reasons, svc.Now())
		all.Sessions = append(all.Sessions, listed(s.ID, view))
	}
	return all
}

func viewInList(s *store.Session, request *ivoa.ExecutionRequest, filter SessionFilter, caller identity.Caller) *ivoa.Session {
	switch {
	case filter.Brief:
		return documents.ViewListed(documents.ListedFor(s, caller))
	case filter.Rows:
		return documents.ViewWholeRow(s, request, caller, filter.Proposal != "")
	}
	view := documents.ViewSession(s, ivoa.Clone(request))
	documents.TellUser(view, s, caller)
	return view
}

// requestIn reads a session's request once for all of its siblings.
func requestIn(tx *store.Tx, s *store.Session, read map[identity.UUID]*ivoa.ExecutionRequest) (*ivoa.ExecutionRequest, error) {
	if request := read[s.OfferSet]; request != nil {
		return request, nil
	}
	set, err := tx.OfferSet(s.OfferSet)
	if err != nil {
		return nil, err
	}
	if set == nil {
		return &ivoa.ExecutionRequest{}, nil
	}
	request, err := site.DecodeRequest(set)
	read[s.OfferSet] = request
	return request, err
}
