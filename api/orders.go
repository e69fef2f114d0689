package api

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"net/http"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/node/record"
)

type budgetList struct {
	Answer  string                 `json:"answer,omitempty"`
	Budgets []accounting.Budget    `json:"budgets"`
	Members []accounting.Budget    `json:"members,omitempty"`
	Member  accounting.NamedMember `json:"member,omitzero"`
	Next    string                 `json:"next,omitempty"`
}

// Budgets answers GET /budgets: what was allocated, and what is left of it.
func (s *recordHandlers) Budgets(v *web.Context) error {
	form, err := v.Prefers(web.JsonType, web.CsvType)
	if err != nil {
		return err
	}
	q := v.Query("owner", "resource", "period", "overlapping", "limited", "daily", "by", "member", "limit", "cursor", web.Consistency)
	filter := accounting.BudgetFilter{
		Owner: owner(q), Resource: accounting.Resource(q.Text("resource")), Period: period(q), Limited: q.Flag("limited"), Overlapping: q.Flag("overlapping"),
		Daily: q.Flag("daily"), BySite: q.Text("by") == "site",
	}
	if q.Text("by") != "" && !filter.BySite {
		q.Wrong("by", "want site")
	}
	if filter.Daily && filter.Owner.IsZero() {
		q.Wrong("daily", "it needs an owner")
	}
	member := q.Text("member")
	if member != "" && (filter.Owner.Kind != accounting.KindProposal || form != web.JsonType) {
		q.Wrong("member", "it needs owner=proposal:ID, and is answered in JSON")
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	if member != "" {
		return s.member(v, look, filter.Owner.ID, member)
	}
	if form == web.CsvType {
		return s.budgetsAsCSV(v, look, filter)
	}
	page, next, err := s.Broker.Budgets(v.Request().Context(), v.Caller, look, filter, cursor, limit)
	if err != nil {
		return err
	}
	list := budgetList{Budgets: page, Next: v.Next(q, string(next))}
	if cursor == "" {
		summary, err := s.Broker.BudgetSummary(v.Request().Context(), v.Caller, new(*look), filter)
		if err != nil {
			return err
		}
		list.Answer, list.Members = summary.Answer, summary.Members
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, list)
}

func (s *recordHandlers) member(v *web.Context, look *record.Look, proposal accounting.OwnerID, typed string) error {
	member, err := s.Broker.Member(v.Request().Context(), v.Caller, look, proposal, typed)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, budgetList{Budgets: []accounting.Budget{}, Member: member})
}

// budgetsAsCSV answers with all pages, as `starling budgets -o csv` prints them.
func (s *recordHandlers) budgetsAsCSV(v *web.Context, look *record.Look, filter accounting.BudgetFilter) error {
	var rows []export.BudgetRow
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		page, next, err := s.Broker.Budgets(v.Request().Context(), v.Caller, look, filter, cursor, accounting.MaxLimit)
		if err != nil {
			return err
		}
		for _, b := range page {
			row, err := export.RowOf(b)
			if err != nil {
				return err
			}
			rows = append(rows, row)
		}
		cursor = next
	}
	write := export.WriteBudgetsCSV
	if filter.BySite {
		write = export.WriteUseCSV
	}
	var table bytes.Buffer
	if err := write(&table, rows); err != nil {
		return err
	}
	v.TellLook(look)
	return v.Send(http.StatusOK, web.CsvType+"; charset=utf-8", table.Bytes())
}

type allocationList struct {
	Allocations []accounting.Allocate `json:"allocations"`
	Next        string                `json:"next,omitempty"`
}

// Allocations answers GET /allocations: what was allocated to one owner, the
// caller where nobody else is asked for, newest first.
func (s *recordHandlers) Allocations(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("owner", "limit", "cursor", web.Consistency)
	owner := owner(q)
	if owner.IsZero() {
		owner = accounting.User(accounting.OwnerID(v.Caller.User))
	}
	limit, cursor, look := q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	page, next, err := s.Broker.Allocations(v.Request().Context(), v.Caller, look, owner, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, allocationList{Allocations: page, Next: v.Next(q, string(next))})
}

// Allocate answers POST /allocations: 201, or 200 for the same order again.
func (s *recordHandlers) Allocate(v *web.Context) error {
	var order accounting.Allocate
	key, err := readOrder(v, &order)
	if err != nil {
		return err
	}
	answer, err := s.Broker.Allocate(v.Request().Context(), v.Caller, order, key)
	if err != nil {
		return s.passOn(v, err)
	}
	return v.AnswerJSON(made(answer.Duplicate), answer)
}

// AllocateTable answers POST /allocations/table. It may be repeated.
func (s *recordHandlers) AllocateTable(v *web.Context) error {
	var table wire.AllocationTable
	if _, err := readOrder(v, &table); err != nil {
		return err
	}
	answer, err := s.Broker.AllocateTable(v.Request().Context(), v.Caller, table)
	if elsewhere, is := errors.AsType[*record.Elsewhere](err); is {
		return s.sendOn(v, elsewhere, table)
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// Enrol answers POST /owners, which gives an owner a name and a place in the
// tree. It may be repeated.
func (s *recordHandlers) Enrol(v *web.Context) error {
	var order accounting.EnrolOwner
	if _, err := readOrder(v, &order); err != nil {
		return err
	}
	answer, err := s.Broker.Enrol(v.Request().Context(), v.Caller, order)
	if err != nil {
		return s.passOn(v, err)
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// Correct answers POST /history/{ref}/corrections.
func (s *recordHandlers) Correct(v *web.Context) error {
	var order accounting.Correct
	return s.adjust(v, &order, func(ref accounting.Ref, key string) (record.CompletionAnswer, error) {
		order.Ref = ref
		return s.Broker.Correct(v.Request().Context(), v.Caller, order, key)
	})
}

// Refund answers POST /history/{ref}/refunds.
func (s *recordHandlers) Refund(v *web.Context) error { return s.credit(v, accounting.EntryRefund) }

// Discount answers POST /history/{ref}/discounts.
func (s *recordHandlers) Discount(v *web.Context) error { return s.credit(v, accounting.EntryDiscount) }

func (s *recordHandlers) credit(v *web.Context, kind accounting.EntryKind) error {
	var order accounting.Credit
	return s.adjust(v, &order, func(ref accounting.Ref, key string) (record.CompletionAnswer, error) {
		order.Ref, order.Kind = ref, kind
		return s.Broker.Credit(v.Request().Context(), v.Caller, order, key)
	})
}

// adjust reads an order about an attempt and answers with what the history says
// of it then.
func (s *recordHandlers) adjust(v *web.Context, order any, carryOut func(accounting.Ref, string) (record.CompletionAnswer, error)) error {
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	key, err := readOrder(v, order)
	if err != nil {
		return err
	}
	answer, err := carryOut(accounting.Ref(ref.String()), key)
	if err != nil {
		return s.passOn(v, err)
	}
	return v.AnswerJSON(made(answer.Duplicate), answer)
}

// readOrder reads the body of an order, and the key by which it may be repeated.
// Money is at stake: what isn't understood is refused.
func readOrder(v *web.Context, into any) (key string, err error) {
	if err := v.OnlyJSON(); err != nil {
		return "", err
	}
	if key, err = v.IdempotencyKey(); err != nil {
		return "", err
	}
	return key, v.DecodeJSON(into, json.RejectUnknownMembers(true))
}

// made is the status of an order that was carried out, now or before.
func made(duplicate bool) int {
	if duplicate {
		return http.StatusOK
	}
	return http.StatusCreated
}
