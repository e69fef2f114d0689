package api

import (
	"context"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/record"
)

// What the fake broker has on record.

func sampleEntry() accounting.HistoryEntry {
	at := accounting.At(noonUTC)
	seconds, _ := accounting.NewQuantity("core-seconds", "12.5", "s")
	euros, _ := accounting.NewQuantity("money", "0.03", "EUR")
	return accounting.HistoryEntry{
		HistoryRef: accounting.Ref(attemptID.String()), Session: accounting.SessionID(sessionID.String()),
		Phase: accounting.Partial, Attempt: 1, Node: "kth", Executor: accounting.ExecutorID(workerID.String()), ExecutorName: "lt-1",
		Owners: accounting.Owners{User: accounting.Party{ID: "alice", Name: "Alice"}, Proposal: accounting.Party{ID: "p1"}}, Period: "2026B",
		Opened: at, Started: at, Stalled: at, Ended: at, Updated: at,
		Progress:  &accounting.Progress{Time: at, Fraction: 0.5, Message: "half"},
		Actions:   []accounting.Action{{ID: "run", Started: at, Completed: at}},
		Exposures: []accounting.Exposure{{ID: "E1", Action: "run", Start: at, End: at, Files: []accounting.File{{Name: "e1.fits", Location: "file:///e1.fits", Bytes: 3, SHA256: "aa"}}}},
		Files:     []accounting.File{{Name: "m.fits", Bytes: 3}},
		Log:       []accounting.LogLine{{Time: at, Text: "begun"}},
		Resources: []accounting.Quantity{seconds}, Estimate: []accounting.Quantity{seconds}, Charges: []accounting.Quantity{euros}, Tariff: "t1",
		Failure: &accounting.Failure{Code: 660, Message: "cloud", Retry: true, VetoSeconds: 60},
		Quality: []accounting.Quality{{ID: "seeing", Value: 1.1, Description: "arcsec"}},
		Notes:   []accounting.Note{{Time: at, Text: "late"}},
	}
}

// looked notes how the record was to be read, and says what was.
func (f *fake) looked(how *record.Look) {
	if how != nil {
		f.strong = how.Strong
		how.Copy = f.copy
	}
}

func (f *fake) HistoryEntry(_ context.Context, caller identity.Caller, how *record.Look, ref identity.UUID) (accounting.HistoryEntry, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	if ref != attemptID {
		return accounting.HistoryEntry{}, &problem.Problem{Code: problem.CodeNotFound, Detail: "no attempt"}
	}
	return sampleEntry(), f.enter(caller)
}

func (f *fake) Updates(_ context.Context, caller identity.Caller, how *record.Look, ref identity.UUID, cursor accounting.Cursor, limit int) ([]accounting.Update, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	return []accounting.Update{{Key: "k1", Type: accounting.LogWritten, Text: "hello", Time: 1, Recorded: 2}}, accounting.Cursor(f.next), f.enter(caller)
}

func (f *fake) History(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.history, f.cursor, f.limit = filter, string(cursor), limit
	if f.attempts != nil {
		return f.attempts(ctx, cursor, limit)
	}
	return []accounting.HistoryEntry{sampleEntry()}, accounting.Cursor(f.next), f.enter(caller)
}

func (f *fake) HistoryRows(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryRow, accounting.Cursor, error) {
	page, next, err := f.History(ctx, caller, how, filter, cursor, limit)
	return accounting.Rows(page), next, err
}

func (f *fake) Accounts(_ context.Context, caller identity.Caller, how *record.Look, _ accounting.AccountFilter, cursor accounting.Cursor, limit int) ([]accounting.Account, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.cursor, f.limit = string(cursor), limit
	return []accounting.Account{{
		Owner: accounting.User("alice"), Resource: "core-seconds", Unit: "s", Period: "2026B", Side: accounting.Used, Balance: "12.5", Entries: 1,
	}}, accounting.Cursor(f.next), f.enter(caller)
}

func (f *fake) Entries(_ context.Context, caller identity.Caller, how *record.Look, account accounting.AccountID, cursor accounting.Cursor, limit int) ([]accounting.Entry, accounting.Cursor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.cursor, f.limit = string(cursor), limit
	return []accounting.Entry{{
		Account: account, Number: 1, Time: accounting.At(noonUTC), Amount: "12.5", Unit: "s", Kind: accounting.EntryUsage,
		Session: accounting.SessionID(sessionID.String()), HistoryRef: accounting.Ref(attemptID.String()), Tariff: "t1",
	}}, accounting.Cursor(f.next), f.enter(caller)
}

func (f *fake) Statement(_ context.Context, caller identity.Caller, how *record.Look, filter accounting.StatementFilter, cursor accounting.Cursor, limit int) (accounting.Statement, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked(how)
	f.owner, f.cursor, f.limit = filter, string(cursor), limit
	lines := []accounting.StatementLine{{Resource: "core-seconds", Unit: "s", Estimated: "20", Held: "1", Used: "12.5", Charged: "0"}}
	return accounting.Statement{
		Owner: filter.Owner, Name: "Alice", Period: filter.Period, Totals: lines, Next: accounting.Cursor(f.next),
		Budgets: []accounting.Budget{f.budget()},
		Sessions: []accounting.SessionStatement{{
			Session: accounting.SessionID(sessionID.String()), User: "alice", Attempts: 1, Phase: accounting.Completed,
			Ended: accounting.At(noonUTC), Lines: lines,
		}},
	}, f.enter(caller)
}
