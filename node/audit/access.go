package audit

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
)

// RuleOf says by which rule a caller may have what a user owns: it is hers, or she has
// a role.
func RuleOf(caller identity.Caller, owner string, changes bool) string {
	switch {
	case caller.User != "" && caller.User == owner:
		return RuleOwner
	case changes && len(caller.Managed) > 0 && !caller.Has(identity.RoleOperator):
		return RuleManager
	case changes || caller.Has(identity.RoleOperator):
		return RuleOfRole(identity.RoleOperator)
	case caller.Has(identity.RoleAuditor):
		return RuleOfRole(identity.RoleAuditor)
	}
	return RuleOfRole(identity.RoleAccountant)
}

// RuleOfRole is what the audit trail says where a role decides.
func RuleOfRole(role identity.Role) string { return "role " + string(role) }

// Drives reports whether the caller is the program that registered an executor.
func Drives(caller identity.Caller, owner string, builtIn bool) bool {
	if builtIn {
		return caller.Has(identity.RoleBuiltIn)
	}
	return caller.Has(identity.RoleExecutor) && caller.User != "" && caller.User == owner
}

// RequireRole returns the event of an action that needs one of some roles, or refuses a caller who has none.
func (svc *Service) RequireRole(caller identity.Caller, action Action, object string, roles ...identity.Role) (Event, error) {
	at := slices.IndexFunc(roles, caller.Has)
	if at < 0 || caller.User == "" {
		return Event{}, svc.RefuseRole(caller, Event{Action: action, Object: object}, roles...)
	}
	return Event{Caller: caller, Action: action, Object: object, Rule: RuleOfRole(roles[at])}, nil
}

// RefuseRole records that a caller has none of the roles that an action needs, and returns the refusal.
func (svc *Service) RefuseRole(caller identity.Caller, did Event, roles ...identity.Role) error {
	who := string(roles[0]) + "s"
	for i, role := range roles[1:] {
		separator := ", "
		if i == len(roles)-2 {
			separator = " and "
		}
		who += separator + string(role) + "s"
	}
	did.Caller, did.Rule = caller, RuleOfRole(roles[0])
	return svc.Refuse(did, problem.New(problem.CodeForbidden, "only %s may do this; the token has no role %q at %s", who, roles[0], svc.Name))
}

// Permit decides, for what this package has no part in, whether a caller may change
// who is in the federation, which is for the site's operators, and puts it on record before it is done; what is only
// read is for all who see everything, and recorded if it is refused. The object is
// its kind and name: "node:jpsrc".
func (svc *Service) Permit(ctx context.Context, caller identity.Caller, action Action, object string) error {
	if action == ActionReadAll {
		_, err := svc.RequireRole(caller, action, object, identity.RoleOperator, identity.RoleAccountant, identity.RoleAuditor)
		return err
	}
	did, err := svc.RequireRole(caller, action, object, identity.RoleOperator)
	if err != nil {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(svc.Allowed(did))
		return nil
	})
}

// Asker is a caller in the terms of the record, which looks after what is its own.
func Asker(caller identity.Caller) accounting.Caller {
	a := accounting.Caller{User: accounting.OwnerID(caller.User), All: caller.SeesAll() || caller.Has(identity.RoleBuiltIn)}
	for _, p := range caller.Managed {
		a.Managed = append(a.Managed, accounting.OwnerID(p))
	}
	for _, p := range slices.Concat(caller.Proposals, caller.Managed, []string{caller.Proposal}) {
		if id := accounting.OwnerID(p); id != "" && !slices.Contains(a.Proposals, id) {
			a.Proposals = append(a.Proposals, id)
		}
	}
	return a
}
