package offers

import (
	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// openEnd is on whose behalf the node gives a session more time when its time is nearly up; nil:
// it doesn't. Clients that send tasks and workflows can't say how long these take, and a notebook
// lasts as long as it is used. Whoever limits the costs hasn't agreed to more.
func openEnd(caller identity.Caller, r *request.Parsed) *store.Subject {
	named := r.Request.Schedule != nil && r.Request.Schedule.Requested != nil && r.Request.Schedule.Requested.Duration != ""
	_, notebook := r.Request.Executable.(*ivoa.JupyterNotebook)
	if r.Kind != ivoa.KindTask && r.Kind != ivoa.KindWorkflow && !notebook || named || r.Times.Repeats() || len(r.Constraints.AtMost) > 0 {
		return nil
	}
	subject := store.SubjectOf(caller)
	return &subject
}

// MayLast says why an accepted session may not have the longer plan that it is given with;
// nil: it may. The policy judges it as if it were asked for now.
func (svc *Service) MayLast(tx *engine.Tx, caller identity.Caller, longer *store.Session, asked *ivoa.ExecutionRequest) error {
	length := longer.Plan.Duration.Duration()
	if length > svc.Offers.MaxDuration {
		return problem.New(problem.CodeConflict, "%s runs nothing for longer than %s", svc.Name, text.Duration(svc.Offers.MaxDuration))
	}
	size := longer.Plan.Resources
	others := svc.booking.Tally(tx).Sessions(string(longer.Owners.User.ID)) - 1
	r := policy.Request{Caller: caller, Min: size, Max: size, Duration: length, Sessions: others, Priority: longer.Priority}
	r.Executable, r.Data = policy.Describe(asked)
	decision := svc.Policy().Decide(r)
	svc.noteFailed(decision.Failed)
	rule, why := decision.Rule, decision.Message
	if decision.Allowed && decision.Judged() {
		start := longer.Plan.RunStart().Time()
		v := decision.Offer(policy.Offer{
			Start: start, End: start.Add(length), Size: size, Price: PricesOf(svc.Costs(), scheduling.Quote{Costs: quoted(longer.Costs)}),
		})
		svc.noteFailed(v.Failed)
		rule, why = v.Rule, v.Message
	}
	if why == nil {
		return nil
	}
	no := policyMessage(svc.Name, *why, tx.Now(), ivoa.LevelError)
	svc.Counts.Denied(rule)
	svc.audit.Note(against(caller, rule, no), accounting.Denied)
	return problem.New(problem.CodeConflict, "%s", no.Text)
}
