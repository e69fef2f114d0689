package api

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"starling/accounting"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/federation/tracing"
	"starling/node/record"
)

// An order about what is another site's goes to that site, which judges the caller by its own rules (promise 17).

const (
	// orderTimeout bounds another site's answer to an order, which waits for the log.
	orderTimeout = 30 * time.Second
	// maxOrderAnswer bounds that answer, in bytes: at most a history entry with all its reports.
	maxOrderAnswer = 16 << 20
)

// otherSites sends orders to other nodes on behalf of a request's caller.
type otherSites struct {
	peers      proxy.Peers // nil: this node is alone
	authorizer proxy.Authorizer
}

// post returns a site's answer to an order. A refusal is a *web.Fault; with any other error the outcome is unknown.
func (o otherSites) post(ctx context.Context, v *web.Context, site accounting.NodeName, path string, order any) (status int, content []byte, err error) {
	body, err := accounting.EncodeJSON(order)
	if err != nil {
		return 0, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+string(site)+web.PeerPath+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Content-Type", web.JsonType)
	r.Header.Set("X-Request-Id", v.ID)
	if key := v.Request().Header.Get("Idempotency-Key"); key != "" {
		r.Header.Set("Idempotency-Key", key)
	}
	tracing.Send(ctx, r.Header)
	if err := o.authorizer.Authorize(ctx, r, v.Caller, identity.NodeName(site)); err != nil {
		return 0, nil, &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Detail: "it can't be asked on your behalf: " + err.Error()}
	}
	answer, err := o.peers.RoundTrip(r)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()
	if content, err = io.ReadAll(io.LimitReader(answer.Body, maxOrderAnswer)); err != nil {
		return 0, nil, err
	}
	if answer.StatusCode >= http.StatusMultipleChoices {
		return 0, nil, refusalIn(answer, content)
	}
	if !jsontext.Value(content).IsValid() {
		return 0, nil, errors.New("its answer is no JSON")
	}
	return answer.StatusCode, content, nil
}

// refusalIn is another site's refusal as this node may pass it on.
func refusalIn(answer *http.Response, content []byte) error {
	var fault *web.Fault
	if !errors.As(faultIn(answer, content), &fault) || fault.Status < http.StatusBadRequest || answer.Header.Get("Content-Type") != web.ProblemType {
		return fmt.Errorf("it answers %s", answer.Status)
	}
	if fault.Status == http.StatusUnauthorized { // the caller's token is good here, and a new login wouldn't help
		fault.Status, fault.Code, fault.Field = http.StatusForbidden, "forbidden", ""
	}
	fault.Detail = text.Line(fault.Detail, accounting.MaxText)
	return fault
}

// passOn sends an order that is for other sites to the first of them that takes the caller, and relays its answer.
// It returns any other error as it is.
func (s *recordHandlers) passOn(v *web.Context, err error) error {
	var elsewhere *record.Elsewhere
	if !errors.As(err, &elsewhere) {
		return err
	}
	return s.sendOn(v, elsewhere, bodyOf(elsewhere.Order))
}

func (s *recordHandlers) sendOn(v *web.Context, elsewhere *record.Elsewhere, body any) (err error) {
	// One hop more is for a site that has learnt of an earlier grant only now.
	if s.Sites.peers == nil || len(v.Caller.Via) > 1 {
		return &web.Fault{Status: http.StatusConflict, Code: "conflict", Detail: elsewhere.Error() + "; give it there"}
	}
	for _, site := range elsewhere.Sites {
		status, content, failed := s.Sites.post(v.Request().Context(), v, site, v.Request().URL.Path, body)
		var fault *web.Fault
		switch {
		case failed == nil:
			return v.Send(status, web.JsonType, content)
		case !errors.As(failed, &fault):
			return &web.Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Retry: 5 * time.Second, Detail: fmt.Sprintf(
				"%s, and %s doesn't answer: %v. It may have got the order: look before you give it again, or repeat its Idempotency-Key", elsewhere, site, failed)}
		case fault.Status != http.StatusForbidden:
			return fault
		}
		fault.Detail = fmt.Sprintf("%s, and %s refuses you: %s", elsewhere, site, fault.Detail)
		if earlier, is := errors.AsType[*web.Fault](err); !is || earlier.AskAt == "" { // a site that would take her matters most
			err = fault
		}
	}
	return err
}

// bodyOf is an order as a client sends it, without what nodes fill in.
func bodyOf(order accounting.Command) any {
	type object = map[string]any
	switch c := order.(type) {
	case accounting.Allocate:
		body := object{"owner": c.Owner, "period": c.Period, "limit": c.Limit, "amount": c.Amount, "reason": c.Reason}
		if c.Total { // older sites refuse the member
			body["total"] = true
		}
		if c.State != "" {
			body["state"] = c.State
		}
		for name, at := range map[string]accounting.Instant{"start": c.Start, "end": c.End} {
			if at != 0 {
				body[name] = at
			}
		}
		return body
	case accounting.EnrolOwner:
		return wire.Enrolment{Owner: c.Owner, Name: c.Name, Parent: c.Parent, Investigator: c.Investigator}
	case accounting.Correct:
		return object{"resources": c.Resources, "tariff": c.Tariff, "reason": c.Reason}
	case accounting.Credit:
		return object{"amounts": c.Amounts, "reason": c.Reason}
	case accounting.AnswerDispute:
		return remark{c.Reason}
	}
	return order
}
