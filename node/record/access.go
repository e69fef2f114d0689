package record

import (
	"cmp"
	"context"
	"errors"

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

// payerOf is who reads the attempts of an owner for their sums: a proposal's members get all that it has paid for.
func payerOf(caller identity.Caller, owner accounting.Owner) accounting.Caller {
	asker := audit.Asker(caller)
	if owner.Kind == accounting.KindProposal && asker.SeesAccount(owner) {
		return accounting.Everyone()
	}
	return asker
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
