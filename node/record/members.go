package record

import (
	"context"
	"errors"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// Member returns whom a text means within a proposal. A caller who may not see its members learns nothing of others.
func (svc *Service) Member(ctx context.Context, caller identity.Caller, how *Look, proposal accounting.OwnerID, typed string) (member accounting.NamedMember, err error) {
	asker := audit.Asker(caller)
	seesMembers := asker.All || caller.Manages(string(proposal))
	err = svc.Look(ctx, how, func(view accounting.View) error {
		members, err := ledger.MembersWhoRan(view, asker, proposal)
		if err != nil {
			return err
		}
		member, err = accounting.NameMember(typed, members, func(id accounting.OwnerID) bool { return seesMembers && ledger.HasRun(view, id) })
		switch {
		case errors.Is(err, accounting.ErrEmptyMember):
			return &problem.Problem{Code: problem.CodeInvalid, Field: "member", Detail: err.Error()}
		case err != nil:
			return problem.New(problem.CodeConflict, "%v", err)
		}
		return nil
	})
	member.Unseen = member.Unseen && seesMembers
	return member, err
}
