package offers

import (
	"cmp"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/dispatch"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling/placement"
)

// admit decides what is decided once for a job: who its user is, and whether she may have its options.
func (svc *Service) admit(caller identity.Caller, q *Inquiry) (err error) {
	if q.Admitted == nil {
		if err := svc.mayAsk(caller); err != nil {
			return err
		}
		if caller.Subject.GroupsUnknown {
			return problem.GroupsUnknown()
		}
		if err := dispatch.Recordable(audit.Owners(caller), ""); err != nil {
			return problem.New(problem.CodeForbidden, "the names in your token can't be recorded, so nothing could be charged: %v", err)
		}
		q.Admitted = store.Admit(caller)
	}
	if q.policy, q.Asked, err = svc.asking(caller, q.Asking); err != nil {
		return err
	}
	if q.isAccepted() {
		q.Sites = svc.RemainingSites(caller, q.Sites)
		return cmp.Or(svc.CheckSites(caller, q.Sites), svc.Engine.Writable())
	}
	return cmp.Or(svc.CheckOptions(caller, q.Options), svc.Engine.Writable())
}

// admitProgram refuses a new job that would run without its packages after a rollback.
func (svc *Service) admitProgram(req *ivoa.ExecutionRequest, how Asking) error {
	switch p, is := req.Executable.(*ivoa.Process); {
	case !is || how.isAccepted():
	case p.Installation != nil:
		return svc.Require(feature.Installations, "--reinstall, or --requirements with paths, constraints, uv.lock or environment.yml")
	case p.Requirements != "":
		return svc.Require(feature.Requirements, "--requirements")
	}
	return nil
}

// CheckOptions checks the options of a new job.
func (svc *Service) CheckOptions(caller identity.Caller, o submit.Options) error {
	if o.Shared && caller.Proposal == "" {
		return &problem.Problem{Code: problem.CodeInvalid, Field: submit.ShareHeader,
			Detail: "a job is shared with the proposal that pays for it, but no proposal pays for this job: add --proposal NAME (`starling whoami` lists yours)"}
	}
	return cmp.Or(submit.Require(o, svc.Require), svc.CheckSites(caller, o.Sites))
}

// asking reads how a question is to be answered.
func (svc *Service) asking(caller identity.Caller, how Asking) (placement.Policy, store.For, error) {
	policy, err := placement.ByName(cmp.Or(how.Placement, svc.Placement.Policy))
	if err != nil {
		return nil, store.For{}, &problem.Problem{Code: problem.CodeInvalid, Field: submit.PlacementHeader, Detail: err.Error()}
	}
	if how.For.IsZero() {
		return policy, store.For{}, nil
	}
	if len(caller.Via) == 0 || how.For.Owner() != caller.Via[len(caller.Via)-1].Tag() {
		return nil, store.For{}, &problem.Problem{Code: problem.CodeInvalid, Field: "Starling-Offer-Set", Detail: "only a node may specify an offer set, and the set must belong to that node"}
	}
	return policy, store.For{Node: caller.Via[len(caller.Via)-1], Set: how.For}, nil
}
