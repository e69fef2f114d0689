package localnames

import (
	"starling/federation/identity"
	"starling/node/audit"
)

// mayAssign returns the audit event of an assignment, which is for operators.
func (svc *Service) mayAssign(caller identity.Caller, name string) (audit.Event, error) {
	did := audit.Event{Caller: caller, Action: audit.ActionAssign, Object: "user:" + name, Rule: audit.RuleOfRole(identity.RoleOperator)}
	if caller.User == "" || !caller.Has(identity.RoleOperator) {
		return did, svc.audit.RefuseRole(caller, did.Action, did.Object, identity.RoleOperator, "only operators assign a name")
	}
	return did, nil
}
