package client

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"starling/api/ivoa"
	"starling/federation/outbound"
)

// Problem is an error that the node answered (RFC 9457).
type Problem struct {
	Type      string      `json:"type"`
	Status    int         `json:"status"`
	Title     string      `json:"title"`
	Detail    string      `json:"detail"`
	Field     string      `json:"field"`
	Remedy    ivoa.Remedy `json:"remedy"`
	RequestID string      `json:"requestId"`
	Trace     string      `json:"trace"`
	Known     *Known      `json:"known"`
	// AskAt is the URL of the node of a site that has withheld a role.
	AskAt string `json:"askAt"`

	body     []byte
	known    string // Known, as Client.DescribeKnown words it
	advice   string // how to ask at AskAt
	offerSet string // that of a NO to a direct request
	// stale says that a token was sent, which is no good (RFC 6750 section 3.1).
	stale bool
	// fromProxy says that the node never got the request, or that its answer was lost.
	fromProxy bool
	// retryAfter is the pause that the node asks for; 0: it names none.
	retryAfter time.Duration
}

// Error says what is wrong, where, and what to do where that is known.
func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString(p.said())
	switch {
	case p.advice != "":
		b.WriteString(p.advice)
	case p.Remedy.Kind == ivoa.RemedyOtherToken:
		b.WriteString(" — use a token for this node. If `starling login` got this one, tell the site's operator: " +
			"the issuer must put the node's URL into aud, or the node must accept this audience (auth.audience)")
	case p.Status == http.StatusUnauthorized && p.stale:
		b.WriteString(" — log in again: `starling login`")
	case p.Status == http.StatusUnauthorized:
		b.WriteString(" — log in with `starling login`, or give a token with --token-file or STARLING_TOKEN")
	case strings.HasPrefix(p.Field, "/"):
		b.WriteString(p.Place())
	case p.Status >= 500 && p.RequestID != "":
		fmt.Fprintf(&b, " (request %s in the node's log)", p.RequestID)
	}
	return b.String()
}

// Place is the end of Error that says which member of a document is wrong; "" if there is none.
func (p *Problem) Place() string {
	if !strings.HasPrefix(p.Field, "/") || strings.Contains(p.Detail, p.Field) {
		return ""
	}
	return " (at " + p.Field + ")"
}

// ForOperator reports whether an error is one that somebody who runs nodes can look
// into, and under what trace: all but what the user can put right alone.
func ForOperator(err error) (trace string, is bool) {
	var p *Problem
	if !errors.As(err, &p) || p.Trace == "" || p.Status < http.StatusInternalServerError {
		return "", false
	}
	return p.Trace, true
}

func (p *Problem) said() string {
	if p.Detail != "" {
		return p.Detail + p.known
	}
	if p.fromProxy {
		return outbound.ProxyFailure(p.Status)
	}
	return fmt.Sprintf("the node answered %d %s", p.Status, p.Title)
}

func (c *Client) problemOf(resp *http.Response, body []byte) *Problem {
	p := &Problem{}
	// Whatever isn't a problem document is told by its status alone.
	if json.Unmarshal(body, p) != nil || p.Title == "" && p.Detail == "" {
		p.Title = http.StatusText(resp.StatusCode)
	}
	if strings.Contains(string(body), "Client sent an HTTP request to an HTTPS server") { // as Go's servers say it
		p.Detail = "this node speaks TLS: use https:// in its URL"
	}
	p.Status, p.body, p.offerSet = resp.StatusCode, body, resp.Header.Get(offerSetHeader)
	p.fromProxy = fromProxy(resp)
	p.retryAfter, _ = outbound.RetryAfter(resp.Header, time.Now())
	p.stale = strings.Contains(resp.Header.Get("WWW-Authenticate"), `error="invalid_token"`)
	if p.Known != nil && c.DescribeKnown != nil {
		p.known = c.DescribeKnown(p.Known)
	}
	return p
}

// fromProxy reports whether an error is that of a proxy. Others that aren't a node's, such as 404, may come from any server.
func fromProxy(resp *http.Response) bool {
	return outbound.FromProxy(resp) && (outbound.Temporary(resp.StatusCode) || resp.StatusCode == http.StatusRequestEntityTooLarge)
}

// hasStatus reports whether an error is a Problem of one of these statuses.
func hasStatus(err error, statuses ...int) bool {
	var p *Problem
	if !errors.As(err, &p) {
		return false
	}
	for _, s := range statuses {
		if p.Status == s {
			return true
		}
	}
	return false
}

// NotFound reports whether the node doesn't know what was asked for, or doesn't
// show it to this caller.
func NotFound(err error) bool { return hasStatus(err, http.StatusNotFound, http.StatusGone) }

// Pending says which look-up of data the node is waiting for, having done nothing yet; "" for other errors.
func Pending(err error) string {
	var p *Problem
	if errors.As(err, &p) && p.Type == "urn:starling:problem:pending" {
		return p.Detail
	}
	return ""
}

// Unfit reports whether the node found fault with what was sent.
func Unfit(err error) bool {
	return hasStatus(err, http.StatusBadRequest, http.StatusRequestEntityTooLarge)
}

// Unreachable says that no answer came from a node.
type Unreachable struct {
	Base string
	Err  error

	sent bool   // the request may have arrived
	note string // why no other node has answered instead
}

// Error says which node, why, and what to do.
func (u *Unreachable) Error() string { return strings.TrimSpace(u.reason() + "\n" + u.note) }

func (u *Unreachable) reason() string {
	switch {
	case errors.Is(u.Err, syscall.ECONNREFUSED) && u.note != "":
		return "no node answers at " + u.Base
	case errors.Is(u.Err, syscall.ECONNREFUSED):
		return fmt.Sprintf("no node answers at %s — is `starling serve` running? Choose another node with --node", u.Base)
	case errors.Is(u.Err, context.DeadlineExceeded):
		return fmt.Sprintf("the node at %s did not answer in time; --timeout gives it longer", u.Base)
	case errors.Is(u.Err, http.ErrSchemeMismatch):
		return fmt.Sprintf("the node at %s doesn't speak TLS: use http:// in its URL", u.Base)
	case errors.As(u.Err, new(x509.UnknownAuthorityError)):
		return fmt.Sprintf("the certificate of the node at %s is of a CA that this machine doesn't know; if it is your site's own, name the CA's file with --ca (STARLING_CA)", u.Base)
	}
	return fmt.Sprintf("no answer from the node at %s: %v", u.Base, u.Err)
}

// Unwrap returns why there was no answer.
func (u *Unreachable) Unwrap() error { return u.Err }

// unreachable is the error of an answer that broke off.
func (c *Client) unreachable(err error) error { return unreachableAt(c.Current(), err, true) }

// unreachableAt keeps a cancellation what it is: the user's own doing.
func unreachableAt(node string, err error, sent bool) error {
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err
	}
	if errors.Is(err, context.Canceled) {
		return context.Canceled
	}
	return &Unreachable{Base: node, Err: err, sent: sent}
}

func isUnreachable(err error) bool {
	var u *Unreachable
	return errors.As(err, &u)
}

// RefusesParameter reports whether a node has refused a parameter of a query, as earlier releases do with newer ones.
func RefusesParameter(err error, name string) bool {
	refusal, is := errors.AsType[*Problem](err)
	return is && refusal.Status == http.StatusBadRequest && refusal.Field == name
}
