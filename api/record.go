package api

import (
	"context"
	"net/http"
	"strings"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/record"
)

type historyList struct {
	History []accounting.HistoryEntry `json:"history"`
	Next    string                    `json:"next,omitempty"`
}

type historyRows struct {
	Rows []accounting.HistoryRow `json:"rows"`
	Next string                  `json:"next,omitempty"`
}

// History answers GET /history: a page of execution attempts, newest first, whole or as
// rows, or all of them as lines or CSV.
func (s *recordHandlers) History(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.LinesType, web.CsvType, ivoa.RowsType)
	if err != nil {
		return err
	}
	q := v.Query("owner", "session", "user", "proposal", "node", "executor", "phase", "trace", "since", "until", "limit", "cursor", web.Consistency)
	session, err := s.sessionInHistory(v, q.Text("session"))
	if err != nil {
		return err
	}
	filter := accounting.HistoryFilter{
		Owner:    owner(q),
		User:     accounting.OwnerID(q.Text("user")),
		Proposal: accounting.OwnerID(q.Text("proposal")),
		Session:  accounting.SessionID(session),
		Node:     accounting.NodeName(q.Text("node")),
		Executor: accounting.ExecutorID(q.Text("executor")),
		Phase:    attemptPhase(q),
		Trace:    accounting.Trace(trace(q)),
		Since:    accounting.At(q.Instant("since")),
		Until:    accounting.At(q.Instant("until")),
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	if form == web.LinesType || form == web.CsvType {
		return writeExport(v, form, q, look, exporter[accounting.HistoryEntry]{
			columns: export.HistoryColumns(), csv: export.WriteHistoryCSV,
			list: func(ctx context.Context, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error) {
				return s.Broker.History(ctx, v.Caller, look, filter, cursor, limit)
			},
		})
	}
	if form == ivoa.RowsType {
		rows, next, err := s.Broker.HistoryRows(v.Request().Context(), v.Caller, look, filter, cursor, limit)
		if err != nil {
			return err
		}
		v.TellLook(look)
		answer := historyRows{Rows: rows, Next: v.Next(q, string(next))}
		return web.AnswerRows(v, answer, answer.Next)
	}
	page, next, err := s.Broker.History(v.Request().Context(), v.Caller, look, filter, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, historyList{History: page, Next: v.Next(q, string(next))})
}

// trace is that of a request.
func trace(q *web.Query) identity.Trace {
	text := q.Text("trace")
	if text == "" {
		return ""
	}
	trace, err := identity.ParseTrace(strings.ToLower(text))
	if err != nil {
		q.Wrong("trace", err.Error())
	}
	return trace
}

func attemptPhase(q *web.Query) accounting.Phase {
	phase := accounting.Phase(strings.ToUpper(q.Text("phase")))
	switch phase {
	case "", accounting.Despatched, accounting.Running, accounting.Stalled,
		accounting.Completed, accounting.Partial, accounting.Failed, accounting.Abandoned:
		return phase
	}
	q.Wrong("phase", "want one of DESPATCHED, RUNNING, STALLED, COMPLETED, PARTIAL, FAILED, ABANDONED")
	return ""
}

// HistoryEntry answers GET /history/{ref}.
func (s *recordHandlers) HistoryEntry(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	q := v.Query(web.Consistency)
	look := q.Look()
	if q.Err != nil {
		return q.Err
	}
	entry, err := s.Broker.HistoryEntry(v.Request().Context(), v.Caller, look, ref)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, entry)
}

type updateList struct {
	Updates []accounting.Update `json:"updates"`
	Next    string              `json:"next,omitempty"`
}

// Updates answers GET /history/{ref}/updates: a page of what was reported of an
// attempt, as it was recorded, in order.
func (s *recordHandlers) Updates(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	q := v.Query("limit", "cursor", web.Consistency)
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	page, next, err := s.Broker.Updates(v.Request().Context(), v.Caller, look, ref, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, updateList{Updates: page, Next: v.Next(q, string(next))})
}

// recordHandlers answers from the history and the ledger, and takes orders about them.
type recordHandlers struct {
	*web.Service
	Broker interface {
		RecordReader
		Ledger
		Disputer
	}
	Page  int // the longest of a list
	Sites otherSites
	Runs  Runs // may be nil
}

// RecordReader reads the history and the ledger, as the Look says, and fills in what was
// read. The filters' Caller is for the broker to fill in.
type RecordReader interface {
	HistoryEntry(ctx context.Context, caller identity.Caller, how *record.Look, ref identity.UUID) (accounting.HistoryEntry, error)
	// Updates lists what was reported of an attempt, in order.
	Updates(ctx context.Context, caller identity.Caller, how *record.Look, ref identity.UUID, cursor accounting.Cursor, limit int) ([]accounting.Update, accounting.Cursor, error)
	History(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error)
	// HistoryRows is History for a table.
	HistoryRows(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryRow, accounting.Cursor, error)
	Accounts(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.AccountFilter, cursor accounting.Cursor, limit int) ([]accounting.Account, accounting.Cursor, error)
	Entries(ctx context.Context, caller identity.Caller, how *record.Look, account accounting.AccountID, cursor accounting.Cursor, limit int) ([]accounting.Entry, accounting.Cursor, error)
	UsageReport(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.ReportFilter) (accounting.Report, error)
	// Audit lists who did what, and who was refused.
	Audit(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.AuditFilter, cursor accounting.Cursor, limit int) ([]accounting.AuditEntry, accounting.Cursor, error)
	Statement(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.StatementFilter, cursor accounting.Cursor, limit int) (accounting.Statement, error)
}

// Ledger is where operators and accountants allocate, correct and give back. An
// order with a key may be repeated: the same again changes nothing.
type Ledger interface {
	Budgets(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.BudgetFilter, cursor accounting.Cursor, limit int) ([]accounting.Budget, accounting.Cursor, error)
	Allocations(ctx context.Context, caller identity.Caller, how *record.Look, owner accounting.Owner, cursor accounting.Cursor, limit int) ([]accounting.Allocate, accounting.Cursor, error)
	Allocate(ctx context.Context, caller identity.Caller, order accounting.Allocate, key string) (record.AllocationAnswer, error)
	AllocateTable(ctx context.Context, caller identity.Caller, table wire.AllocationTable) (wire.AllocationChanges, error)
	BudgetSummary(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.BudgetFilter) (record.BudgetSummary, error)
	Member(ctx context.Context, caller identity.Caller, how *record.Look, proposal accounting.OwnerID, typed string) (accounting.NamedMember, error)
	// BudgetWarnings and NoteContact are about the caller's own proposals.
	BudgetWarnings(ctx context.Context, caller identity.Caller) []string
	NoteContact(caller identity.Caller)
	Pledge(ctx context.Context, caller identity.Caller, order accounting.Pledge) (accounting.Pledge, error)
	Enrol(ctx context.Context, caller identity.Caller, order accounting.EnrolOwner) (accounting.OwnerRecord, error)
	Correct(ctx context.Context, caller identity.Caller, order accounting.Correct, key string) (record.CompletionAnswer, error)
	Credit(ctx context.Context, caller identity.Caller, order accounting.Credit, key string) (record.CompletionAnswer, error)
}
