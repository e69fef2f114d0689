package api

import (
	"context"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/record"
)

// What the fake knows of approvals and disputes.

func (f *fake) TakesApprovals() bool { return false }

func (f *fake) Approve(_ context.Context, caller identity.Caller, p record.Proposal) (record.Decision, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return record.Decision{Motion: p.Motion}, f.enter(caller)
}

func (f *fake) Decision(_ context.Context, motion accounting.Motion) (record.Decision, error) {
	return record.Decision{Motion: motion}, nil
}

func (f *fake) Rules(_ context.Context, caller identity.Caller, how *record.Look) (accounting.Rules, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	rate, now := accounting.ExchangeRate{Base: "EUR", Quote: "JPY", Price: "160"}, accounting.At(noonUTC)
	return accounting.Rules{
		Rates:    []accounting.RecordedRate{{ExchangeRate: rate, Time: now, Sites: []accounting.NodeName{"kth", "jpsrc"}}},
		Grantors: []accounting.NodeName{"kth"},
		Pending:  []accounting.Approve{{Motion: accounting.Motion{Reinstate: "jpsrc"}, Node: "kth", By: "oscar", Time: now}},
	}, f.enter(caller)
}

func (f *fake) Use(_ context.Context, caller identity.Caller, _ *record.Look, _ accounting.UseFilter) (accounting.Use, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	cost, _ := accounting.NewQuantity(accounting.Monetary, "2", "EUR")
	return accounting.Use{
		Charges:  []accounting.Charge{{ChargeKey: accounting.ChargeKey{Month: "2026-12", Node: "kth"}, Attempts: 1, Charges: []accounting.Quantity{cost}}},
		Archived: []accounting.ArchivedCharge{{Period: "2026A", Charges: []accounting.Quantity{cost}}},
		Closed:   []accounting.Period{"2025B"},
	}, f.enter(caller)
}

func (f *fake) Dispute(_ context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	remark := accounting.Remark{Reason: reason, By: "alice", Time: accounting.At(noonUTC)}
	return accounting.Dispute{
		Ref: accounting.Ref(ref.String()), Node: "kth", Payer: accounting.User("alice"), User: "alice", Opened: remark, Answer: &remark,
		Charged: []accounting.Quantity{{Name: accounting.Monetary, Amount: 1, Unit: "EUR"}},
	}, f.enter(caller)
}

func (f *fake) AnswerDispute(ctx context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error) {
	return f.Dispute(ctx, caller, ref, reason)
}

func (f *fake) Disputes(ctx context.Context, caller identity.Caller, _ *record.Look, _ bool, _ accounting.Cursor, _ int) ([]accounting.Dispute, accounting.Cursor, error) {
	d, err := f.Dispute(ctx, caller, attemptID, "it hung")
	return []accounting.Dispute{d}, "", err
}
