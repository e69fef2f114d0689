package web

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/problem"
)

// ProblemType is the media type of RFC 9457.
const ProblemType = "application/problem+json"

// ProblemDocument is an error as RFC 9457 has it, with members of ours: the field at
// fault, the request's id, and what is known nevertheless.
type ProblemDocument struct {
	Type      string      `json:"type"`
	Title     string      `json:"title"`
	Status    int         `json:"status"`
	Detail    string      `json:"detail,omitempty"`
	Instance  string      `json:"instance,omitempty"`
	Field     string      `json:"field,omitempty"`
	RequestID string      `json:"requestId,omitempty"`
	Remedy    ivoa.Remedy `json:"remedy,omitzero"`
	// Trace is that of the request, through whatever nodes.
	Trace identity.Trace `json:"trace,omitempty"`
	// Known is what this node knows of something whose owner can't be reached.
	Known any `json:"known,omitempty"`
	// AskAt is the URL of the node of a site that has withheld a role, since another node has asked for the caller.
	AskAt string `json:"askAt,omitempty"`
	// Messages repeat the detail where clients of the IVOA's schema look for it.
	Messages []ivoa.Message `json:"messages,omitempty"`
	// Also are the members by which clients of another standard know an error.
	Also map[string]any `json:",embed"`
}

// WantsProblems reports whether the client's Accept header names problem documents; a wildcard doesn't.
func (v *Context) WantsProblems() bool {
	wanted, exactness := acceptance(strings.Join(v.Request().Header["Accept"], ","), ProblemType)
	return wanted > 0 && exactness == 3
}

// ProblemPrefix begins the type of every problem; its code ends it.
const ProblemPrefix = "urn:starling:problem:"

// Fault is an error that this package itself finds in a request.
type Fault struct {
	Status int
	Code   string
	Detail string
	Field  string
	Remedy ivoa.Remedy
	Retry  time.Duration // when to try again; 0: not said
	Known  any           // of what the request is about, nevertheless
	AskAt  string        // as in ProblemDocument
	OfNode bool          // as in problem.Problem
}

// Error implements error.
func (f *Fault) Error() string { return f.Code + ": " + f.Detail }

// Invalid is a 400 for one field: a query parameter, a header, a JSON pointer.
func Invalid(field, detail string) error {
	return &Fault{Status: http.StatusBadRequest, Code: "invalid", Field: field, Detail: detail}
}

// statusOf maps the broker's codes. A refusal of a direct request never comes
// here but for a broker that sends no offer set along.
func statusOf(code problem.Code) int {
	switch code {
	case problem.CodeInvalid, problem.CodeRefused:
		return http.StatusBadRequest
	case problem.CodeNotFound:
		return http.StatusNotFound
	case problem.CodeForbidden:
		return http.StatusForbidden
	case problem.CodeConflict, problem.CodeFunds, problem.CodeQuota:
		return http.StatusConflict
	case problem.CodeLimit:
		return http.StatusTooManyRequests
	case problem.CodeTooLarge:
		return http.StatusRequestEntityTooLarge
	case problem.CodeGone:
		return http.StatusGone
	case problem.CodeUnavailable, problem.CodeUnreachable, problem.CodePending:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// faultOf finds out what an error means to the client. What is not meant for
// it comes back as a 500 that says nothing, and true.
func (v *Context) faultOf(err error) (f *Fault, internal bool) {
	var problem *problem.Problem
	var syntax *ivoa.SyntaxError
	var routing *echo.HTTPError
	switch {
	case errors.As(err, &f):
		return f, false
	case errors.As(err, &problem):
		return &Fault{Status: statusOf(problem.Code), Code: string(problem.Code), Detail: problem.Detail,
			Field: problem.Field, Remedy: problem.Remedy, Retry: problem.RetryAfter, OfNode: problem.OfNode}, false
	case errors.Is(err, ivoa.ErrTooLarge):
		return v.tooLarge(v.Service.Bodies.Bytes), false
	case errors.As(err, &syntax):
		return &Fault{Status: http.StatusBadRequest, Code: "invalid", Detail: syntax.Error(), Field: syntax.Path}, false
	case errors.As(err, &routing):
		return routingFault(routing), false
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return &Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Retry: time.Second,
			Detail: "the request ended before the node could answer; the node may be stopping. Try again"}, false
	}
	return &Fault{Status: http.StatusInternalServerError, Code: "internal",
		Detail: "the node has an internal error; its log says more under this request's id, or under that of a similar request just before"}, true
}

// routingFault is for what echo itself refuses.
func routingFault(err *echo.HTTPError) *Fault {
	if err.Code == http.StatusMethodNotAllowed {
		return &Fault{Status: err.Code, Code: "method-not-allowed", Detail: "this resource doesn't support this method; the Allow header lists those that it does"}
	}
	return &Fault{Status: http.StatusNotFound, Code: "not-found", Detail: wire.NoSuchPath + "; GET /openapi.yaml lists all paths"}
}

// Problem is an error as a document, for an answer that has begun.
func (v *Context) Problem(err error) ProblemDocument {
	f, internal := v.faultOf(err)
	if internal {
		v.Service.Log.ErrorContext(v.Request().Context(), "a request failed", "request", v.ID, "route", v.Path(), "error", err)
	}
	return v.document(f)
}

// Message is a problem as a message of a document.
func (v *Context) Message(problem *problem.Problem) ivoa.Message {
	pairs := append(problem.Remedy.Pairs(), "detail", problem.Detail)
	m := ivoa.NewMessage(v.Began, ivoa.LevelError, ProblemPrefix+string(problem.Code), "{detail}", pairs...)
	if problem.Verdict.Cause != "" {
		m.Values["cause"] = string(problem.Verdict.Cause)
	}
	return m
}

func (v *Context) document(f *Fault) ProblemDocument {
	return ProblemDocument{
		Type:      ProblemPrefix + f.Code,
		Title:     http.StatusText(f.Status),
		Status:    f.Status,
		Detail:    f.Detail,
		Instance:  v.Request().URL.EscapedPath(),
		Field:     f.Field,
		Remedy:    f.Remedy,
		RequestID: v.ID,
		Trace:     v.Trace,
		Known:     f.Known,
		AskAt:     f.AskAt,
	}
}

// isIVOAs reports whether the IVOA's schema has a route. On others, peers read only the beginning of a problem document.
func isIVOAs(route string) bool {
	return slices.Contains([]string{"/requests", "/direct", "/offersets/:uuid", "/sessions/:uuid"}, route)
}

// Fail answers with a problem, if there is still an answer to give.
func (v *Context) Fail(err error) {
	f, internal := v.faultOf(err)
	if internal {
		v.Service.Log.ErrorContext(v.Request().Context(), "a request failed", "request", v.ID, "route", v.Path(), "error", err)
	}
	if v.Response().Committed {
		return
	}
	document := v.document(f)
	if f.OfNode && len(v.Caller.Via) > 0 { // the user has asked another
		document.Detail = v.Service.NodeName + strings.TrimPrefix(f.Detail, problem.ThisNode)
	}
	if v.Caller.Withheld != "" && (f.Status == http.StatusForbidden || f.Status == http.StatusNotFound) {
		document.Detail += "; " + v.Caller.Withheld
		document.AskAt = cmp.Or(f.AskAt, v.Service.URL)
	}
	if isIVOAs(v.Path()) {
		document.Messages = []ivoa.Message{{Kind: document.Type, Level: ivoa.LevelError, Text: document.Detail}}
	}
	contentType := ProblemType
	if v.Also != nil {
		document.Also = v.Also(f)
		if v.Peer == "" { // whose standards know no other type
			contentType = JsonType
		}
	}
	body, err := json.Marshal(document, JSONOptions)
	if err != nil {
		body = []byte(`{"title":"Internal Server Error","status":500}`)
	}
	h := v.Header()
	if f.Retry > 0 {
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(f.Retry.Seconds()))))
	}
	SetSecurityHeaders(h)
	_ = v.Send(f.Status, contentType, body)
}
