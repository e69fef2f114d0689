package rucio

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

func get(path string) service.Request { return service.Request{Method: http.MethodGet, Path: path} }

func post(path string, body any) service.Request {
	return service.Request{Method: http.MethodPost, Path: path, Body: body}
}

// ask sends a request and decodes the answer, unless that is nil.
func (c *Client) ask(ctx context.Context, as catalogue.Tokens, q service.Request, answer any) error {
	return authenticated(func() error { return c.api.Ask(ctx, as, q, answer) })
}

// stream sends a request whose answer has a document on each line.
func stream[T any](ctx context.Context, c *Client, as catalogue.Tokens, q service.Request, take func(T) error) error {
	q.Accept = "application/x-json-stream"
	return authenticated(func() error {
		return c.api.Read(ctx, as, q, func(body io.Reader) error { return eachLine(body, take) })
	})
}

// authenticated repeats a request once if its token was refused. Rucio stores a token when it first sees
// it, and of two requests that do so at the same moment, one gets a 401.
func authenticated(request func() error) error {
	err := request()
	if service.Refused(err).Kind == "CannotAuthenticate" {
		err = request()
	}
	return err
}

// reason reads Rucio's errors. Only their first line is for people: a violated schema follows in full.
func reason(answer []byte) (kind, why string) {
	var told struct{ ExceptionClass, ExceptionMessage string }
	if json.Unmarshal(answer, &told) != nil {
		return "", ""
	}
	why, _, _ = strings.Cut(told.ExceptionMessage, "\n\n")
	return told.ExceptionClass, cmp.Or(why, told.ExceptionClass)
}

// ErrRefused matches the errors that will be the same at another try.
var ErrRefused = errors.New("refused by Rucio")

// refused is an ErrRefused with a message of its own.
type refused string

func (r refused) Error() string       { return string(r) }
func (r refused) Is(other error) bool { return other == ErrRefused }

// classify marks the permanent ones among Rucio's errors as ErrRefused. The status alone doesn't tell: each
// endpoint answers 500 to the errors that it doesn't expect.
func classify(err error) error {
	switch r := service.Refused(err); r.Kind {
	case "CannotAuthenticate", "ReplicationRuleCreationTemporaryFailed": // the next try has a new token, or finds the lock free
		return err
	case "InvalidObject", "InsufficientAccountLimit", "InvalidRSEExpression", "InsufficientTargetRSEs", "ScopeNotFound", "UnsupportedOperation":
		return refused(r.Service + " refuses that: " + r.Why)
	default:
		if r.Status != 0 && !r.Passing() {
			return refused(err.Error())
		}
	}
	return err
}
