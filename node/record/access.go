package record

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// mayOrder: money is for operators and accountants. It returns what is to be recorded
// of the order.
func (svc *Service) mayOrder(caller identity.Caller, action audit.Action, object string) (audit.Event, error) {
	return svc.audit.RequireRole(caller, action, object, identity.RoleAccountant, identity.RoleOperator)
}

// mayJudge is mayOrder for an order that may be another site's to judge: the error is an *Elsewhere then, whatever the
// caller is here.
func (svc *Service) mayJudge(ctx context.Context, caller identity.Caller, action audit.Action, object string, order accounting.Command) (audit.Event, error) {
	routed := svc.route(ctx, order)
	if elsewhere := new(Elsewhere); errors.As(routed, &elsewhere) {
		return audit.Event{}, routed
	}
	did, err := svc.mayOrder(caller, action, object)
	return did, cmp.Or(err, routed)
}

// mayAllocate is mayJudge for an allocation. A proposal's managers give its members their limits, and nothing else.
func (svc *Service) mayAllocate(ctx context.Context, caller identity.Caller, order accounting.Allocate) (audit.Event, error) {
	did := audit.Event{Caller: caller, Action: audit.ActionAllocate, Object: "budget:" + order.Budget().String(), Rule: audit.RuleManager}
	proposal, _, isMember := order.Owner.SplitMember()
	if !isMember || caller.Has(identity.RoleAccountant) || caller.Has(identity.RoleOperator) {
		return svc.mayJudge(ctx, caller, did.Action, did.Object, order)
	}
	routed := svc.route(ctx, order)
	if _, isElsewhere := errors.AsType[*Elsewhere](routed); isElsewhere || caller.Manages(string(proposal)) {
		return did, routed
	}
	did.Object = "budget:" + order.Budget().Allocation().String() // an erasure finds only those members who have a budget
	return did, svc.audit.Refuse(did, problem.New(problem.CodeForbidden,
		"only the managers of %s, accountants and operators may limit its members; %s doesn't know you as one (auth.managers)", proposal, svc.Name))
}

// mayDispute returns an attempt whose charge the caller may dispute.
func (svc *Service) mayDispute(ctx context.Context, caller identity.Caller, ref identity.UUID) (accounting.HistoryEntry, audit.Event, error) {
	did := audit.Event{Caller: caller, Action: audit.ActionDispute, Object: "attempt:" + ref.String(), Rule: audit.RuleOwner}
	svc.refresh(ctx)
	entry, err := svc.entryOnRecord(ctx, ref)
	if err != nil {
		return entry, did, err
	}
	payer := audit.Asker(caller)
	payer.All = false
	switch {
	case payer.SeesDispute(accounting.Dispute{Payer: entry.Owners.Payer(), User: entry.Owners.User.ID}):
	case caller.SeesAll():
		did, err = svc.mayOrder(caller, did.Action, did.Object)
	default:
		did.Concealed = true
		err = svc.audit.Refuse(did, problem.New(problem.CodeNotFound, "%v", accounting.NotFound("attempt "+ref.String())))
	}
	return entry, did, err
}

// concernsOf are the proposal that pays for a caller, and those that she manages.
func concernsOf(caller identity.Caller) []string {
	if caller.Proposal == "" || caller.Outsider || caller.Manages(caller.Proposal) {
		return caller.Managed
	}
	return append([]string{caller.Proposal}, caller.Managed...)
}

// proposalsOf are those, and all others of which the caller is a member.
func proposalsOf(caller identity.Caller) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(concernsOf(caller), caller.Proposals))))
}

// memberOf is who reads the budgets of one of those proposals.
func memberOf(proposal, user string) accounting.Caller {
	return accounting.Caller{User: accounting.OwnerID(user), Proposals: []accounting.OwnerID{accounting.OwnerID(proposal)}}
}

// limitsForOrder returns an owner's allocations, to complete an order before it is known which site judges it.
// Nothing of them may reach a caller whom mayJudge refuses.
func limitsForOrder(view accounting.View, owner accounting.Owner) ([]accounting.Budget, error) {
	limits, _, err := ledger.Budgets(view, accounting.BudgetFilter{Caller: accounting.Everyone(), Owner: owner, Limited: true}, "", accounting.MaxLimit)
	return limits, err
}

// mayOperate is mayOrder for what only operators may order.
func (svc *Service) mayOperate(caller identity.Caller, action audit.Action, object string) (audit.Event, error) {
	return svc.audit.RequireRole(caller, action, object, identity.RoleOperator)
}

// missed notes that a caller was told that there is no such attempt, where there is
// one: err, as it came from the record.
func (svc *Service) missed(view accounting.View, caller identity.Caller, ref accounting.Ref, err error) error {
	if errors.Is(err, accounting.ErrNotFound) && ledger.HasAttempt(view, ref) {
		svc.audit.Note(audit.Event{Caller: caller, Action: audit.ActionRead, Object: "attempt:" + string(ref), Rule: audit.RuleOwner, Reason: err.Error(), Concealed: true}, accounting.Denied)
	}
	return err
}

// PendingHold returns a hold, if it shows that a node has a session that has not ended.
func (svc *Service) PendingHold(ctx context.Context, peer identity.NodeName, hold string) (accounting.Hold, error) {
	var h accounting.Hold
	if err := svc.Look(ctx, &Look{Strong: true}, func(view accounting.View) (err error) {
		h, err = ledger.FindHold(view, accounting.Everyone(), accounting.HoldID(hold))
		return err
	}); err != nil {
		return accounting.Hold{}, err
	}
	if peer == "" || h.Node != accounting.NodeName(peer) || h.State != accounting.Pending {
		return accounting.Hold{}, problem.New(problem.CodeForbidden, "node %s has no such job at present", peer)
	}
	return h, nil
}
