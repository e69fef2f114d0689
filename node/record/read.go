package record

import (
	"cmp"
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/audit"
)

// What callers read of the record, each as the Look says; nil: locally.

// HistoryEntry returns the record of one attempt, with all that was reported.
func (svc *Service) HistoryEntry(ctx context.Context, caller identity.Caller, how *Look, ref identity.UUID) (entry accounting.HistoryEntry, err error) {
	wanted := accounting.Ref(ref.String())
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		entry, err = ledger.History(view, audit.Asker(caller), wanted)
		return svc.missed(view, caller, wanted, err)
	})
	return entry, err
}

// History lists attempts, and the cursor of the rest.
func (svc *Service) History(ctx context.Context, caller identity.Caller, how *Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) (page []accounting.HistoryEntry, next accounting.Cursor, err error) {
	filter.Caller = audit.Asker(caller)
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Histories(view, filter, cursor, limit)
		return err
	})
	return page, next, err
}

// HistoryRows is History for a table.
func (svc *Service) HistoryRows(ctx context.Context, caller identity.Caller, how *Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) (page []accounting.HistoryRow, next accounting.Cursor, err error) {
	filter.Caller = audit.Asker(caller)
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.HistoryRows(view, filter, cursor, limit)
		return err
	})
	return page, next, err
}

// Updates lists what was reported of one attempt, in order, and the cursor of the
// rest.
func (svc *Service) Updates(ctx context.Context, caller identity.Caller, how *Look, ref identity.UUID, cursor accounting.Cursor, limit int) (page []accounting.Update, next accounting.Cursor, err error) {
	wanted := accounting.Ref(ref.String())
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Updates(view, audit.Asker(caller), wanted, cursor, limit)
		return svc.missed(view, caller, wanted, err)
	})
	return page, next, err
}

// Accounts lists accounts, and the cursor of the rest.
func (svc *Service) Accounts(ctx context.Context, caller identity.Caller, how *Look, filter accounting.AccountFilter, cursor accounting.Cursor, limit int) (page []accounting.Account, next accounting.Cursor, err error) {
	filter.Caller = audit.Asker(caller)
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Accounts(view, filter, cursor, limit)
		return err
	})
	return page, next, err
}

// Entries lists what moved an account's balance, newest first.
func (svc *Service) Entries(ctx context.Context, caller identity.Caller, how *Look, id accounting.AccountID, cursor accounting.Cursor, limit int) (page []accounting.Entry, next accounting.Cursor, err error) {
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Entries(view, audit.Asker(caller), id, cursor, limit)
		return err
	})
	return page, next, err
}

// Statement says what an owner estimated, used and was charged in a period.
// The empty filter is the caller's own, of the present period.
func (svc *Service) Statement(ctx context.Context, caller identity.Caller, how *Look, filter accounting.StatementFilter, cursor accounting.Cursor, limit int) (statement accounting.Statement, err error) {
	filter.Caller = audit.Asker(caller)
	if filter.Owner.IsZero() {
		filter.Owner = accounting.User(accounting.OwnerID(caller.User))
	}
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		if filter.Period == "" {
			filter.Period, err = ledger.PresentPeriod(view, filter, accounting.Instant(svc.Now()))
		}
		if err != nil {
			return err
		}
		statement, err = ledger.MakeStatement(view, filter, cursor, limit)
		return err
	})
	if err == nil {
		err = svc.hideNames(ctx, filter.Caller, statement.Sessions)
	}
	if err == nil && filter.Parents {
		err = svc.describeJobs(ctx, filter.Caller, statement.Sessions)
	}
	return statement, err
}

// Budgets lists where owners stand, and the cursor of the rest.
func (svc *Service) Budgets(ctx context.Context, caller identity.Caller, how *Look, filter accounting.BudgetFilter, cursor accounting.Cursor, limit int) (page []accounting.Budget, next accounting.Cursor, err error) {
	filter.Caller = audit.Asker(caller)
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		if page, next, err = svc.budgetsIn(view, filter, cursor, limit); err != nil {
			return err
		}
		if filter.Daily {
			err = addDays(view, page, accounting.Instant(svc.Now()))
		}
		return cmp.Or(err, ledger.Explain(view, page))
	})
	if err == nil && filter.BySite {
		err = svc.addUse(ctx, how, filter.Caller, page)
	}
	return page, next, err
}

// addDays gives budgets the course of their use, and its forecast.
func addDays(view accounting.View, budgets []accounting.Budget, now accounting.Instant) (err error) {
	for i := range budgets {
		b := &budgets[i]
		b.Days, err = ledger.Days(view, *b)
		if err == nil && b.Contains(now) {
			b.RunsOut, err = ledger.RunsOut(view, *b, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (svc *Service) budgetsIn(view accounting.View, filter accounting.BudgetFilter, cursor accounting.Cursor, limit int) ([]accounting.Budget, accounting.Cursor, error) {
	page, next, err := ledger.Budgets(view, filter, cursor, limit)
	if err != nil {
		return nil, "", err
	}
	page, err = svc.billing.WithInherited(view, filter, page, cursor == "")
	return page, next, err
}

// Allocations lists what was allocated to an owner, newest first, and the cursor
// of the rest.
func (svc *Service) Allocations(ctx context.Context, caller identity.Caller, how *Look, owner accounting.Owner, cursor accounting.Cursor, limit int) (page []accounting.Allocate, next accounting.Cursor, err error) {
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.Allocations(view, audit.Asker(caller), owner, cursor, limit)
		return err
	})
	return page, next, err
}

// Audit lists who did what, and who was refused, and the cursor of the rest.
func (svc *Service) Audit(ctx context.Context, caller identity.Caller, how *Look, filter accounting.AuditFilter, cursor accounting.Cursor, limit int) (page []accounting.AuditEntry, next accounting.Cursor, err error) {
	filter.Caller = audit.Asker(caller)
	err = svc.Look(ctx, how, func(view accounting.View) (err error) {
		page, next, err = ledger.AuditTrail(view, filter, cursor, limit)
		return err
	})
	return page, next, err
}
