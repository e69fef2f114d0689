package sessions

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"slices"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

func changesRequest(update ivoa.Update) bool {
	return "/"+strings.TrimPrefix(update.UpdatePath(), "/") == wire.PathChange
}

func changeOf(update ivoa.Update) (c wire.Change, err error) {
	u, is := update.(*ivoa.StringValueUpdate)
	if !is {
		return c, &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: wire.PathChange + " is changed by a " + ivoa.KindStringValueUpdate}
	}
	if json.Unmarshal([]byte(u.Value), &c, json.RejectUnknownMembers(true)) != nil || c.IsZero() {
		err = errors.New(`the body must be JSON with cores, memory, storage, duration, sites or maxCost, such as {"memory": {"min": 8, "max": 8}}`)
	} else {
		err = c.Check()
	}
	if err != nil {
		return c, &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: err.Error()}
	}
	return c, nil
}

// changeRequest gives a job that waits another size, duration or site, if some site would take it so today. An array
// passes the change on to its runs that haven't started.
func (svc *Service) changeRequest(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) (*ivoa.Session, error) {
	c, err := changeOf(update)
	if err != nil {
		return nil, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	s, err := svc.tryChange(ctx, caller, id, c)
	// A job that was just despatched is still shown as WAITING, so its array would count a refusal as a missed run.
	if problem.Is(err, problem.CodeConflict) && svc.awaitFirstReport(ctx, caller, id) {
		s, err = svc.tryChange(ctx, caller, id, c)
	}
	if err != nil { // only now, since it waits until the report is stored
		return nil, svc.withSession(ctx, caller, id, err)
	}
	return svc.asDecided(caller, s)
}

func (svc *Service) awaitFirstReport(ctx context.Context, caller identity.Caller, id identity.UUID) (waited bool) {
	s, err := svc.latest(caller, toChange, id)
	return err == nil && svc.dispatch.AwaitFirstReport(ctx, s.ID)
}

func (svc *Service) tryChange(ctx context.Context, caller identity.Caller, id identity.UUID, c wire.Change) (*store.Session, error) {
	s, err := svc.latest(caller, toChange, id)
	if err != nil {
		return nil, err
	}
	did := audit.Event{Caller: caller, Action: toChange.action, Object: audit.Object("session", id), Rule: audit.RuleOwner}
	caller.Via = nil // what follows are this node's own requests
	a, err := svc.checkChange(caller, s, c)
	if err == nil {
		a.did = did
		s, err = svc.amend(ctx, s, a)
	}
	if err == nil && s.Array != nil {
		c.AsRequested = c.MaxCost > 0
		err = svc.changeRuns(ctx, caller, s.ID, c)
	}
	return s, err
}

// maxNews bounds the message about a change, in bytes: the record keeps it.
const maxNews = 300

func (svc *Service) mayChange(s *store.Session) error {
	switch why := store.WhyUnchangeable(s); {
	case s.In(store.StageOffered | store.StageDeclined):
		return problem.New(problem.CodeConflict, "an offer can't be changed; ask for new offers")
	case store.Terminal(s.Phase):
		return problem.New(problem.CodeConflict, "the job has ended; `starling rerun` takes the same options")
	case s.Absent != nil:
		return svc.errAbsent(s)
	case store.IsQuarantined(s):
		return problem.New(problem.CodeConflict, "%s", store.WhyQuarantined(s))
	case why != "":
		return problem.New(problem.CodeConflict, "the job can't be changed, since %s; cancel it, and give the options to `starling rerun`", why)
	case s.In(store.Executing) && s.Attempt.Running == 0:
		return problem.New(problem.CodeConflict, "the job is with its executor, and can't be taken back at present; try again, or cancel it and give the options to `starling rerun`")
	case !s.In(store.Waiting | store.Unplaced):
		return problem.New(problem.CodeConflict, "the job has started, and only a job that waits can be changed; `starling extend` gives it more time")
	}
	return svc.Require(feature.Changes, "changing a job")
}

// admitAgain returns the admission of a job that a caller extends or changes. Its payer stays the same. Its owner's groups
// may have changed, and an operator lends it her roles, so that the rules go on allowing what they allow her now.
func admitAgain(caller identity.Caller, s *store.Session) (*store.Admission, error) {
	if caller.Subject.GroupsUnknown {
		return nil, problem.GroupsUnknown()
	}
	proposal := string(s.Owners.Proposal.ID)
	if proposal != "" && !caller.IsMember(proposal) && !isOperator(caller) {
		return nil, problem.New(problem.CodeForbidden, "proposal %s pays for the job, and you are no longer a member", proposal)
	}
	caller.Charge(proposal)
	again, before := store.Admit(caller), store.AdmissionOf(s)
	if owner := string(s.Owners.User.ID); caller.User != owner {
		*again = *cmp.Or(before, &store.Admission{Subject: store.Subject{User: owner, Groups: s.Groups, Proposal: proposal}})
		again.Lent = caller.Roles
	}
	again.Urgent = s.Priority == scheduling.Urgent && (before == nil || before.Urgent || isOperator(caller))
	return again, nil
}

// checkChange returns the amendment for a change that a job's owner asks for.
func (svc *Service) checkChange(owner identity.Caller, s *store.Session, c wire.Change) (a amendment, err error) {
	if err := cmp.Or(svc.mayChange(withdrawn(s, svc.Now())), svc.offers.CheckSites(owner, c.Sites)); err != nil {
		return a, err
	}
	if c.MaxCost > 0 && s.Array != nil { // an older site would refuse it for its runs, after the array has changed
		if err := svc.Require(feature.NewCostLimits, "changing the --max-cost of an array"); err != nil {
			return a, err
		}
	}
	a.Change, a.Limit, err = svc.convertLimit(s, c)
	if err != nil {
		return a, err
	}
	a.News = text.Line("it was changed: "+describe(a.Amendment, s.Terms.Currency()), maxNews)
	if a.admitted, err = admitAgain(owner, s); err != nil {
		return a, err
	}
	a.origin, err = svc.originFor(a.admitted.Subject, owner.Subject.Email, s, c.Sites)
	return a, err
}

// originFor returns what the record needs to move a job that could so far run only here; nil if it needs nothing. The
// error says why the job can't get to any of the sites.
func (svc *Service) originFor(owner store.Subject, email identity.Email, s *store.Session, sites []identity.NodeName) (origin []byte, err error) {
	if len(sites) == 0 {
		return nil, nil
	}
	fixed := s.Custody.Fixed
	switch {
	case !s.Custody.Kept:
		fixed = "the federation's record doesn't have it"
	case store.WantsToken(s) || s.Lent || !s.TokensOf.IsZero():
		fixed = "it needs a token that only this site has"
	case fixed == site.OnlyAt(svc.Name):
		req, err := svc.SubmittedRequestOf(s)
		if err != nil {
			return nil, err
		}
		request.Unparse(req)
		o := store.Origin{Subject: owner, Options: s.Options, Grants: s.StoreAccess.Grants, Email: request.EmailFor(req.Notify, email)}
		if o.Request, err = ivoa.Encode(ivoa.JSON, req); err != nil {
			return nil, err
		}
		o.Sites = sites
		origin, fixed = svc.EncodeOrigin(o)
	}
	if fixed != "" && s.Array == nil && !slices.Contains(sites, svc.Name) {
		return nil, problem.New(problem.CodeConflict, "the job can't leave %s: %s; cancel it, and use `starling rerun --site`", svc.Name, fixed)
	}
	return origin, nil
}

func (svc *Service) changeRuns(ctx context.Context, caller identity.Caller, array identity.UUID, c wire.Change) error {
	err := svc.reachRuns(ctx, array, func(runs []store.Run) error {
		var changing worker.Group
		changing.SetLimit(fanout.CallsAtOnce)
		for _, run := range runs {
			changing.Try(func() error { return svc.reviseRun(ctx, caller, array, run.ID, c) })
		}
		return changing.Wait()
	})
	if err != nil {
		return problem.New(problem.CodeConflict, "the array was changed, but not all of its runs that are waiting: %s. Remove that cause, and try again", cmp.Or(problem.Reason(err), err.Error()))
	}
	return nil
}

// reachRuns passes a command on to an array's active runs, and to the runs that it was submitting when the command came.
func (svc *Service) reachRuns(ctx context.Context, array identity.UUID, passOn func([]store.Run) error) error {
	first, _ := svc.ActiveRuns(array)
	var reaching worker.Group
	reaching.Try(func() error { return passOn(first) })
	ctx, cancel := context.WithTimeout(ctx, takePatience)
	defer cancel()
	unconfirmed := svc.Submitter.ConfirmRuns(ctx, array)
	isReached := map[identity.UUID]bool{}
	for _, run := range first {
		isReached[run.ID] = true
	}
	all, _ := svc.ActiveRuns(array)
	missed := passOn(slices.DeleteFunc(all, func(run store.Run) bool { return isReached[run.ID] }))
	return cmp.Or(reaching.Wait(), missed, unconfirmed)
}

// reviseRun changes a run at any site, unless it has started.
func (svc *Service) reviseRun(ctx context.Context, caller identity.Caller, array, id identity.UUID, c wire.Change) error {
	err := svc.UpdateAnywhere(ctx, caller, id, c.Update())
	if err == nil || svc.isLostRun(ctx, array, id, err) {
		return nil
	}
	if run, unread := svc.Anywhere(ctx, caller, id); unread == nil && run.Phase != ivoa.SessionAccepted && run.Phase != ivoa.SessionWaiting {
		return nil
	}
	return err
}

// isLostRun reports whether a command has missed a run that is gone with its site. Its replacement is made from the array, which
// has the command.
func (svc *Service) isLostRun(ctx context.Context, array, run identity.UUID, missed error) bool {
	return problem.Is(missed, problem.CodeNotFound) && svc.Submitter.IsLost(ctx, array, run)
}
