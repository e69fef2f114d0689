package service

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"

	"starling/federation/outbound"
	"starling/federation/text"
)

// Refusal is a service's no.
type Refusal struct {
	Service string
	Status  int
	Kind    string // as the service calls it; may be empty
	Why     string // in its words
	// Location is where it sends whoever asks.
	Location string
}

func (s *Service) refusal(answer *http.Response) error {
	body, _ := io.ReadAll(io.LimitReader(answer.Body, mostReason)) // half a reason is one too
	kind, why := s.Reason(body)
	return &Refusal{
		Service: s.Title(), Status: answer.StatusCode, Location: answer.Header.Get("Location"),
		Kind: text.Line(kind, 100), Why: cmp.Or(strings.TrimSpace(text.Line(why, 300)), http.StatusText(answer.StatusCode), "it doesn't say why"),
	}
}

// Error implements error.
func (r *Refusal) Error() string {
	switch {
	case r.Status == http.StatusUnauthorized || r.Status == http.StatusForbidden:
		return r.Service + " doesn't let you do that: " + r.Why
	case r.Passing():
		return r.Service + " can't do that now: " + r.Why
	}
	return r.Service + " refuses that: " + r.Why
}

// Passing reports whether the same request may well be granted later.
func (r *Refusal) Passing() bool { return outbound.Temporary(r.Status) }

// Refused is the refusal that an error is, or an empty one.
func Refused(err error) Refusal {
	var r *Refusal
	if errors.As(err, &r) {
		return *r
	}
	return Refusal{}
}
