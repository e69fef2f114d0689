package api

import (
	"context"
	"net/http"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node/record"
)

// Disputer shows payers their charges, and keeps their objections.
type Disputer interface {
	Use(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.UseFilter) (accounting.Use, error)
	Dispute(ctx context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error)
	AnswerDispute(ctx context.Context, caller identity.Caller, ref identity.UUID, reason string) (accounting.Dispute, error)
	Disputes(ctx context.Context, caller identity.Caller, how *record.Look, answered bool, cursor accounting.Cursor, limit int) ([]accounting.Dispute, accounting.Cursor, error)
}

type disputeList struct {
	Disputes []accounting.Dispute `json:"disputes"`
	Next     string               `json:"next,omitempty"`
}

// remark is the body of a dispute, and of its answer.
type remark struct {
	Reason string `json:"reason"`
}

// Disputes answers GET /disputes.
func (s *recordHandlers) Disputes(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("answered", "limit", "cursor", web.Consistency)
	answered, limit, cursor, look := q.Flag("answered"), q.Limit(s.Page), accounting.Cursor(q.Text("cursor")), q.Look()
	if q.Err != nil {
		return q.Err
	}
	page, next, err := s.Broker.Disputes(v.Request().Context(), v.Caller, look, answered, cursor, limit)
	if err != nil {
		return err
	}
	v.TellLook(look)
	return v.AnswerJSON(http.StatusOK, disputeList{Disputes: page, Next: v.Next(q, string(next))})
}

// Dispute answers POST /history/{ref}/dispute.
func (s *recordHandlers) Dispute(v *web.Context) error { return s.remark(v, s.Broker.Dispute) }

// AnswerDispute answers POST /history/{ref}/dispute/answer.
func (s *recordHandlers) AnswerDispute(v *web.Context) error {
	return s.remark(v, s.Broker.AnswerDispute)
}

func (s *recordHandlers) remark(v *web.Context, record func(context.Context, identity.Caller, identity.UUID, string) (accounting.Dispute, error)) error {
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	var body remark
	if _, err := readOrder(v, &body); err != nil {
		return err
	}
	dispute, err := record(v.Request().Context(), v.Caller, ref, body.Reason)
	if err != nil {
		return s.passOn(v, err)
	}
	return v.AnswerJSON(http.StatusOK, dispute)
}
