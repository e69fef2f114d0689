package arrays

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/documents"
	"starling/node/engine"
	"starling/node/offers"
	"starling/node/problem"
	"starling/node/sessions"
	"starling/node/site"
	"starling/node/store"
)

// Bounds of what a user may ask for.
const (
	mostAfter  = 100  // sessions for which one waits
	mostArrays = 1000 // that one user has at a time
)

// Wanted is the array that a request asks for; nil: it asks for one execution, or a series.
func Wanted(request *ivoa.ExecutionRequest) *ivoa.ArrayTiming {
	if request.Schedule == nil {
		return nil
	}
	timing, _ := request.Schedule.Timing.(*ivoa.ArrayTiming)
	return timing
}

// Direct accepts an array if its first run could be had now, which tells what each costs. That
// run's offers are given back: the runs are asked for one by one, the first at once.
func (svc *Service) Direct(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	return svc.sessions.Once(ctx, caller, key, func() (*ivoa.Session, error) {
		s, err := svc.newArray(ctx, caller, Wanted(request), how)
		if err != nil {
			return nil, err
		}
		notices = append(notices, svc.offers.Install(ctx, caller, request)...) // the same for all runs
		plain, err := ivoa.Encode(ivoa.JSON, request)
		if err != nil {
			return nil, err
		}
		set := &store.OfferSet{User: caller.User, Offers: []identity.UUID{s.ID}, Request: bytes.Clone(plain)}
		first := ivoa.Clone(request)
		index := ""
		if s.Array.Indices != "" {
			indices, _ := ivoa.ParseIndices(s.Array.Indices)
			index = strconv.Itoa(indices.At(0))
		}
		if err := runOf(first, s.ID, index); err != nil {
			return nil, err
		}
		how.AtOnce = true
		q, err := svc.offers.Inquire(ctx, caller, first, notices, how)
		if err != nil {
			return nil, err
		}
		if request.Executable != nil {
			s.Name = request.Executable.Base().Name()
		}
		for range documents.Walk(&request.Components) {
			s.Components = append(s.Components, svc.Mint.New(s.Created))
		}
		var origin []byte
		if s.Custody.NoRestart, s.Custody.Kept = how.NoRestart, svc.KeepsSessions(); s.Custody.Kept {
			origin, s.Custody.Fixed = site.EncodeOrigin(store.Origin{Request: set.Request, Sites: how.Sites}, svc.Name)
		}
		tokens, err := svc.acquire(ctx, caller, s, request, q)
		if err != nil {
			return nil, err
		}
		return svc.submit(ctx, caller, q, s, set, key, origin, tokens)
	})
}

// submit asks for offers for the first run, and stores the array in the decision that makes them.
func (svc *Service) submit(ctx context.Context, caller identity.Caller, q *offers.Inquiry, s *store.Session, set *store.OfferSet, key string, origin, tokens []byte) (*ivoa.Session, error) {
	svc.offers.AskOthers(ctx, caller, q)
	tried, _, err := svc.offers.Answer(ctx, caller, q, func(tx *engine.Tx, tried *store.OfferSet, sessions []*store.Session) {
		if !tried.Yes() {
			return
		}
		svc.fill(tx, s, q, tried)
		set.ID, set.Created, set.Expires = svc.Mint.New(s.Created), s.Created, s.Created
		s.OfferSet, s.AcceptKey = set.ID, key
		tx.Store(func(disk *store.Tx) error { return disk.PutOfferSet(set) })
		tx.Add(s)
		if tokens != nil {
			tx.Store(func(disk *store.Tx) error { return disk.PutCredentials(s.ID, tokens) })
		}
		if s.Custody.Kept {
			svc.Keep(tx, s, origin)
		}
		svc.sessions.Remember(tx, caller, key, s.ID)
		tx.Record(svc.audit.Allowed(audit.Event{Caller: caller, Action: audit.ActionDirect, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}))
		svc.booking.CloseOffers(tx, tried, identity.UUID{}, ivoa.SessionRejected)
		svc.offers.Notify(tx, offers.Traced(caller, svc.offers.Siblings(tried, identity.UUID{}))...)
	})
	if err != nil {
		return nil, err
	}
	svc.Counts.Asked(tried.Yes())
	if !tried.Yes() {
		return nil, sessions.SaysNo(tried, q.Request)
	}
	asked, err := site.DecodeRequest(set)
	if err != nil {
		return nil, err
	}
	return documents.ViewSession(s, asked), nil
}

// fill says of an array whose it is, and what its runs take and cost.
func (svc *Service) fill(tx *engine.Tx, s *store.Session, q *offers.Inquiry, tried *store.OfferSet) {
	now, d := tx.Now(), q.Demand
	s.Owners, s.Groups, s.Kind, s.Created, s.Modified = q.Owners, q.Groups, q.Kind, now, now
	s.Staging = q.Staging // so that files which the user has sent are kept until the last run
	s.Plan = store.Plan{
		Resources: d.Min, Start: now, Latest: now, End: now.Add(d.Total()),
		Preparing: d.Preparing, Duration: d.Duration, Releasing: d.Releasing,
	}
	template, pairs := "{runs} runs, each of which is charged by itself", []string{"runs", strconv.Itoa(s.Array.Total)}
	costs := ": about {price} {unit} for one, {total} {unit} for all"
	if s.Array.Total == 1 {
		template, pairs, costs = "one run, which is asked for when it can begin", nil, ": about {price} {unit}, as things are"
	}
	for _, c := range q.CostsOfBest(tx, tried) {
		all := c.Value * float64(s.Array.Total)
		if c.Type == ivoa.CostMonetary {
			template += costs
			pairs = append(pairs, "price", strconv.FormatFloat(c.Value, 'g', 3, 64), "total", strconv.FormatFloat(all, 'g', 3, 64), "unit", c.Unit)
		}
		c.Value = all
		s.Costs = append(s.Costs, c)
	}
	s.Messages = slices.Insert(s.Messages, 0, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageRepeats, template, pairs...))
	store.Enter(s, ivoa.SessionAccepted, now)
	store.Enter(s, ivoa.SessionWaiting, now)
}

// newArray reads what a timing asks for.
func (svc *Service) newArray(ctx context.Context, caller identity.Caller, timing *ivoa.ArrayTiming, how offers.Asking) (*store.Session, error) {
	wrong := func(member string, err error) error {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/timing/" + member, Detail: err.Error()}
	}
	now := svc.Now()
	a := &store.Array{Indices: timing.Indices, For: store.SubjectOf(caller), Placement: how.Placement, ByOperator: caller.Has(identity.RoleOperator), Total: 1}
	if timing.Indices != "" {
		indices, err := ivoa.ParseIndices(timing.Indices)
		if err != nil {
			return nil, wrong("indices", err)
		}
		a.Total = indices.Count
	} else if len(timing.After) == 0 {
		return nil, wrong("indices", errors.New("say which runs there are, or after which sessions this begins"))
	}
	if len(timing.After) > mostAfter {
		return nil, wrong("after", fmt.Errorf("a session waits for at most %d others", mostAfter))
	}
	for _, text := range timing.After {
		id, err := identity.ParseUUID(text)
		if err != nil {
			return nil, wrong("after", err)
		}
		if err := svc.mayWaitFor(ctx, caller, id); err != nil {
			return nil, err
		}
		if !slices.Contains(a.After, id) {
			a.After = append(a.After, id)
		}
	}
	if err := svc.mayHaveMore(caller); err != nil {
		return nil, err
	}
	return &store.Session{
		ID: svc.Mint.New(now), Created: now, Asked: caller.Trace, Accepted: caller.Trace, Span: caller.Span, Array: a,
		Priority: how.Priority, Sites: how.Sites,
	}, nil
}

// mayHaveMore bounds how many arrays a user has.
func (svc *Service) mayHaveMore(caller identity.Caller) (err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		n := 0
		for _, s := range tx.Resident() {
			if s.Array != nil && string(s.Owners.User.ID) == caller.User {
				n++
			}
		}
		if n >= mostArrays {
			err = problem.New(problem.CodeConflict, "you have %d arrays that haven't ended, which is as many as one user may have here", n)
		}
	})
	return err
}

// mayWaitFor looks on behalf of the caller whether a session is one whose end can be waited for.
func (svc *Service) mayWaitFor(ctx context.Context, caller identity.Caller, id identity.UUID) error {
	before, err := svc.find(ctx, caller, id)
	if err != nil {
		return err
	}
	refuse := func(why string) error {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/timing/after", Detail: "session " + id.String() + " " + why}
	}
	switch before.Phase {
	case ivoa.SessionOffered, ivoa.SessionRejected, ivoa.SessionExpired:
		return refuse("was not accepted, so that nothing can begin after it")
	case ivoa.SessionFailed, ivoa.SessionCancelled:
		return refuse("is " + string(before.Phase) + ", and what begins after it would never begin")
	}
	if _, elsewhere := svc.nodeOf(id); elsewhere && (before.Array != nil || before.Repeats != nil) {
		return refuse("has several runs and is another site's: only a node of that site can wait for all of them")
	}
	return nil
}

// find reads a session on behalf of the caller, wherever it is.
func (svc *Service) find(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	node, known := svc.nodeOf(id)
	if !known || svc.Locate(ctx, id).Lost {
		return svc.sessions.Session(ctx, caller, id)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	s, err := svc.Network.Session(ctx, caller, node, id)
	switch {
	case fanout.HasNone(err):
		return nil, problem.Missing("session", id)
	case err != nil:
		return nil, problem.New(problem.CodeUnavailable, "%s, which has session %s, doesn't say how that stands: %v", node, id, err)
	}
	return s, nil
}
