package api

import (
	"context"
	"net/http"
	"strings"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
)

type auditList struct {
	Audit []accounting.AuditEntry `json:"audit"`
	Next  string                  `json:"next,omitempty"`
}

// Audit answers GET /audit: who did what, and who was refused, newest first; a page of
// it, or all as lines or CSV.
func (s *recordHandlers) Audit(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.LinesType, web.CsvType)
	if err != nil {
		return err
	}
	q := v.Query("user", "action", "object", "decision", "node", "trace", "since", "until", "oldest", "limit", "cursor", web.Consistency)
	filter := accounting.AuditFilter{
		User:     accounting.OwnerID(q.Text("user")),
		Action:   q.Text("action"),
		Object:   q.Text("object"),
		Decision: decision(q),
		Node:     accounting.NodeName(q.Text("node")),
		Trace:    accounting.Trace(trace(q)),
		Since:    accounting.At(q.Instant("since")),
		Until:    accounting.At(q.Instant("until")),
		Oldest:   q.Flag("oldest"),
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	if form != web.JsonType {
		return writeExport(v, form, q, look, exporter[accounting.AuditEntry]{
			columns: export.AuditColumns(), csv: export.WriteAuditCSV,
			list: func(ctx context.Context, cursor accounting.Cursor, limit int) ([]accounting.AuditEntry, accounting.Cursor, error) {
				return s.Broker.Audit(ctx, v.Caller, look, filter, cursor, limit)
			},
		})
	}
	page, next, err := s.Broker.Audit(v.Request().Context(), v.Caller, look, filter, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, auditList{Audit: page, Next: v.Next(q, string(next))})
}

// decision is what was decided.
func decision(q *web.Query) accounting.Verdict {
	decision := accounting.Verdict(strings.ToLower(q.Text("decision")))
	if decision != "" && decision != accounting.Allowed && decision != accounting.Denied {
		q.Wrong("decision", "want allowed or denied")
	}
	return decision
}
