package record

import (
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/problem"
)

// Dispute objects to an attempt's charge. It is for the session's user, the members of the proposal that paid,
// accountants and operators, at any site.
func (svc *Service) Dispute(ctx context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error) {
	entry, did, err := svc.mayDispute(ctx, caller, ref)
	if err != nil {
		return accounting.Dispute{}, err
	}
	return svc.remark(ctx, did, entry.HistoryRef, accounting.OpenDispute{Ref: entry.HistoryRef, Remark: svc.remarkOf(caller, reason)})
}

// AnswerDispute closes a dispute without changing the charge. It is for the site that ran the attempt.
func (svc *Service) AnswerDispute(ctx context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error) {
	order := accounting.AnswerDispute{Ref: accounting.Ref(ref.String()), Remark: svc.remarkOf(caller, reason)}
	did, err := svc.mayJudge(ctx, caller, audit.ActionDispute, "attempt:"+ref.String(), order)
	if err != nil {
		return accounting.Dispute{}, err
	}
	return svc.remark(ctx, did, order.Ref, order)
}

func (svc *Service) remarkOf(caller identity.Caller, reason string) accounting.Remark {
	return accounting.Remark{Reason: reason, By: accounting.OwnerID(caller.User), Time: accounting.Instant(svc.Now())}
}

// remark records a command about a dispute, and returns the dispute.
func (svc *Service) remark(ctx context.Context, did audit.Event, ref accounting.Ref, c accounting.Command) (dispute accounting.Dispute, err error) {
	if err := svc.Require(feature.Disputes, "a dispute"); err != nil {
		return dispute, err
	}
	var result accounting.Result
	if err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		result, err = ledger.Try(view, c)
		return err
	}); err != nil {
		return dispute, err
	}
	if !result.Duplicate {
		if err := svc.record(ctx, did, c, "starling disputes shows what came of it"); err != nil {
			return dispute, err
		}
	}
	err = svc.Record.View(ctx, func(view accounting.View) error {
		found, err := ledger.FindDispute(view, ref)
		if err == nil && found == nil {
			return problem.New(problem.CodeConflict, "another order came first; try again")
		}
		if err == nil {
			dispute = *found
		}
		return err
	})
	return dispute, err
}

// Disputes lists the open disputes that a caller may see, or all of them, and the cursor of the rest.
func (svc *Service) Disputes(ctx context.Context, caller identity.Caller, how *Look, answered bool, cursor accounting.Cursor, limit int) (page []accounting.Dispute, next accounting.Cursor, err error) {
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Disputes(view, audit.Asker(caller), answered, cursor, limit)
		return err
	})
	return page, next, err
}
