package api

import (
	"context"
	"os"

	"starling/accounting"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/record"
)

// What the fake was ordered, and what it knows of budgets.

func (f *fake) budget() accounting.Budget {
	return accounting.Budget{
		BudgetID: accounting.BudgetID{Owner: accounting.Proposal("P-7"), Period: "2026B", Resource: accounting.Monetary, Unit: "EUR"},
		Limit:    accounting.Hard, Start: accounting.At(noonUTC), End: accounting.At(noonUTC) + 1,
		Allocated: accounting.TotalOf(100_000_000), Charged: accounting.TotalOf(25_500_000),
	}
}

func (f *fake) Budgets(_ context.Context, caller identity.Caller, how *record.Look, filter accounting.BudgetFilter, cursor accounting.Cursor, limit int) ([]accounting.Budget, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.order, f.cursor, f.limit = filter, string(cursor), limit
	return []accounting.Budget{f.budget()}, accounting.Cursor(f.next), f.enter(caller)
}

func (f *fake) Allocations(_ context.Context, caller identity.Caller, how *record.Look, owner accounting.Owner, cursor accounting.Cursor, limit int) ([]accounting.Allocate, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.order, f.cursor, f.limit = owner, string(cursor), limit
	return []accounting.Allocate{f.complete(accounting.Allocate{
		Owner: owner, Period: "2026B", Limit: accounting.Hard, Reason: "TAC",
		Amount: accounting.Quantity{Name: accounting.Monetary, Amount: 100_000_000, Unit: "EUR"},
	})}, accounting.Cursor(f.next), f.enter(caller)
}

func (*fake) complete(order accounting.Allocate) accounting.Allocate {
	order.ID, order.Node, order.By, order.Time = accounting.AdjustmentID(attemptID.String()), "kth", "oscar", accounting.At(noonUTC)
	order.Start, order.End = order.Time, order.Time+1
	return order
}

func (f *fake) Allocate(_ context.Context, caller identity.Caller, order accounting.Allocate, key string) (record.AllocationAnswer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	again := f.key != "" && f.key == key
	f.order, f.key = order, key
	return record.AllocationAnswer{Allocate: f.complete(order), Budget: f.budget(), Duplicate: again}, f.enter(caller)
}

func (f *fake) AllocateTable(_ context.Context, caller identity.Caller, table wire.AllocationTable) (wire.AllocationChanges, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.order = table
	return wire.AllocationChanges{Changes: []wire.AllocationChange{{After: table.Rows[0]}}, Applied: true}, f.enter(caller)
}

func (*fake) BudgetSummary(context.Context, identity.Caller, *record.Look, accounting.BudgetFilter) (record.BudgetSummary, error) {
	return record.BudgetSummary{Answer: "Enough is left."}, nil
}

func (f *fake) Member(_ context.Context, caller identity.Caller, _ *record.Look, _ accounting.OwnerID, typed string) (accounting.NamedMember, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return accounting.NamedMember{Party: accounting.Party{ID: accounting.OwnerID(typed)}, Unseen: true}, f.enter(caller)
}

func (*fake) BudgetWarnings(context.Context, identity.Caller) []string { return nil }

func (*fake) NoteContact(identity.Caller) {}

func (f *fake) Revoke(_ context.Context, caller identity.Caller, order accounting.RevokeCertificate) error {
	f.order = order
	return f.err
}

func (f *fake) Pledge(_ context.Context, caller identity.Caller, order accounting.Pledge) (accounting.Pledge, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	order.Node, order.Speed, order.Time = "uksrc", 20, accounting.At(noonUTC)
	return order, f.enter(caller)
}

func (f *fake) UsageReport(_ context.Context, caller identity.Caller, _ *record.Look, filter accounting.ReportFilter) (accounting.Report, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	half, used := 0.5, []accounting.OwnerReport{{ID: "P-7", Name: "Deep field", Attempts: 1}}
	return accounting.Report{
		Period: filter.Period, Start: accounting.At(noonUTC), End: accounting.At(noonUTC), Reference: filter.Reference, Proposals: used, Users: used,
		Sites: []accounting.SiteReport{{Site: "uksrc", Speed: 20, Utilisation: accounting.Utilisation{Cores: &half, GPUs: &half, Storage: &half}}},
	}, f.enter(caller)
}

func (f *fake) Archives(_ context.Context, caller identity.Caller, _ accounting.Period) ([]wire.Archive, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := accounting.At(noonUTC)
	return []wire.Archive{{
		Closing: accounting.Closing{
			Period: "2026A", Part: 1, State: accounting.Signing, Began: now, Node: "uksrc", Sites: []accounting.NodeName{"jpsrc"}, Removed: 1,
			Seal: accounting.Seal{Attempts: 2, SHA256: "00"}, Signatures: []accounting.Signature{{Node: "uksrc", Time: now, Certificate: []byte("c"), Value: []byte("v")}},
		},
		Awaited: []accounting.NodeName{"jpsrc"}, Witness: true, Directory: "/archive/2026A", Writing: true, Written: 1, Error: "no room",
	}}, f.enter(caller)
}

func (f *fake) ClosePeriod(ctx context.Context, caller identity.Caller, order wire.ClosePeriod) (wire.Archive, error) {
	list, err := f.Archives(ctx, caller, order.Period)
	list[0].Duplicate = !order.Early
	return list[0], err
}

func (f *fake) CancelClosing(ctx context.Context, caller identity.Caller, period accounting.Period) error {
	_, err := f.Archives(ctx, caller, period)
	return err
}

func (f *fake) OpenArchive(ctx context.Context, caller identity.Caller, period accounting.Period, _ int, _ string) (*os.File, error) {
	if _, err := f.Archives(ctx, caller, period); err != nil {
		return nil, err
	}
	return os.Open("openapi.yaml")
}

func (f *fake) Finalise(_ context.Context, caller identity.Caller) (wire.Finalised, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return wire.Finalised{Version: accounting.Version}, f.enter(caller)
}

func (f *fake) Enrol(_ context.Context, caller identity.Caller, order accounting.EnrolOwner) (accounting.OwnerRecord, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.order = order
	return accounting.OwnerRecord{Owner: order.Owner, Name: order.Name, Parent: order.Parent}, f.enter(caller)
}

func (f *fake) Correct(ctx context.Context, caller identity.Caller, order accounting.Correct, key string) (record.CompletionAnswer, error) {
	return f.adjusted(ctx, caller, order, key)
}

func (f *fake) Credit(ctx context.Context, caller identity.Caller, order accounting.Credit, key string) (record.CompletionAnswer, error) {
	return f.adjusted(ctx, caller, order, key)
}

func (f *fake) adjusted(ctx context.Context, caller identity.Caller, order accounting.Command, key string) (record.CompletionAnswer, error) {
	f.mu.Lock()
	f.order, f.key = order, key
	f.mu.Unlock()
	entry, err := f.HistoryEntry(ctx, caller, nil, attemptID)
	return record.CompletionAnswer{HistoryEntry: entry}, err
}

func (f *fake) AssignName(_ context.Context, caller identity.Caller, order wire.AssignName) (wire.AssignedName, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return wire.AssignedName{Owner: order.User}, f.enter(caller)
}
