package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
)

type accountList struct {
	Accounts []accounting.Account `json:"accounts"`
	Next     string               `json:"next,omitempty"`
}

// Accounts answers GET /accounts: what is on the accounts that the caller may
// see.
func (s *recordHandlers) Accounts(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("owner", "resource", "period", "side", "limit", "cursor", web.Consistency)
	filter := accounting.AccountFilter{
		Owner:    owner(q),
		Resource: accounting.Resource(q.Text("resource")),
		Period:   period(q),
		Side:     accounting.Side(q.Text("side")),
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	page, next, err := s.Broker.Accounts(v.Request().Context(), v.Caller, look, filter, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, accountList{Accounts: page, Next: v.Next(q, string(next))})
}

type entryList struct {
	Entries []accounting.Entry `json:"entries"`
	Next    string             `json:"next,omitempty"`
}

// Entries answers GET /accounts/{id}/entries, newest first: a page, or all as lines
// or CSV.
func (s *recordHandlers) Entries(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.LinesType, web.CsvType)
	if err != nil {
		return err
	}
	var id accounting.AccountID
	if err := id.UnmarshalText([]byte(v.Param("id"))); err != nil {
		return web.Invalid("id", err.Error())
	}
	q := v.Query("limit", "cursor", web.Consistency)
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	if form != web.JsonType {
		return writeExport(v, form, q, look, exporter[accounting.Entry]{
			columns: export.EntryColumns(), csv: export.WriteEntriesCSV,
			list: func(ctx context.Context, cursor accounting.Cursor, limit int) ([]accounting.Entry, accounting.Cursor, error) {
				return s.Broker.Entries(ctx, v.Caller, look, id, cursor, limit)
			},
		})
	}
	page, next, err := s.Broker.Entries(v.Request().Context(), v.Caller, look, id, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, entryList{Entries: page, Next: v.Next(q, string(next))})
}

// Statement answers GET /statements: what one owner used and was charged in one
// period, the caller and the present period where nothing else is asked. As
// CSV a page is as long as may be, and Link says where it goes on.
func (s *recordHandlers) Statement(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.CsvType)
	if err != nil {
		return err
	}
	asCSV := form == web.CsvType
	q := v.Query("owner", "period", "parents", "limit", "cursor", web.Consistency)
	filter := accounting.StatementFilter{Owner: owner(q), Period: period(q), Parents: q.Flag("parents")}
	if filter.Owner.IsZero() {
		filter.Owner = accounting.User(accounting.OwnerID(v.Caller.User))
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if asCSV && q.Text("limit") == "" {
		limit = s.Page
	}
	if q.Err != nil {
		return q.Err
	}
	statement, err := s.Broker.Statement(v.Request().Context(), v.Caller, look, filter, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	statement.Next = accounting.Cursor(v.Next(q, string(statement.Next)))
	if !asCSV {
		return v.AnswerJSON(http.StatusOK, statement)
	}
	if statement.Next != "" {
		v.Header().Set("Link", "<"+string(statement.Next)+`>; rel="next"`)
	}
	buffer := s.Buffers.Lend()
	defer s.Buffers.GiveBack(buffer)
	if err := export.WriteStatementCSV(&statement, buffer, cursor == ""); err != nil {
		return fmt.Errorf("write a statement: %w", err)
	}
	return v.Send(http.StatusOK, web.CsvType+"; charset=utf-8", buffer.Bytes())
}

// period is a period's name.
func period(q *web.Query) accounting.Period {
	period := accounting.Period(q.Text("period"))
	if err := period.Validate(); period != "" && err != nil {
		q.Wrong("period", "want a short name such as 2026B, the semester from August 2026 to January 2027")
	}
	return period
}

// owner is "kind:id"; a bare name is a user's.
func owner(q *web.Query) accounting.Owner {
	text := q.Text("owner")
	if text == "" {
		return accounting.Owner{}
	}
	if !strings.Contains(text, ":") {
		return accounting.User(accounting.OwnerID(text))
	}
	var owner accounting.Owner
	if err := owner.UnmarshalText([]byte(text)); err != nil {
		q.Wrong("owner", "want user:NAME, proposal:ID, group:ID, programme:ID, tag:ID or node:NAME")
	}
	return owner
}
