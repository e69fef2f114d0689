// Package service asks the web services behind catalogues on behalf of users. What comes back is
// bounded in time and size, and taken whole or not at all. rse.go reads what Rucio and the services
// built on it say about files and their replicas.
package service

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"starling/federation/identity"
	"starling/node/data/catalogue"
)

const (
	// patience is how long one answer may take, to its end. A look-up has a deadline of its own.
	patience = 30 * time.Second
	// mostAnswer is the largest answer, in bytes: a file with ten copies has 5 kB.
	mostAnswer = max(32<<20, catalogue.MostFiles*5<<10)
	// mostReason is how much is read of an answer that says no.
	mostReason = 64 << 10
)

// Service is a web service with an API in JSON.
type Service struct {
	Name string // as users know it
	URL  string // what the paths of all requests are added to
	HTTP *http.Client
	// Sign puts a user's token on a request.
	Sign func(*http.Request, identity.Secret)
	// Reason reads from an answer that says no what kind of no it is, where there are kinds, and why.
	Reason func(answer []byte) (kind, why string)
}

// Request is what a service is asked. Path is escaped and has no slash at its beginning; Body is
// sent as JSON, nil: none.
type Request struct {
	Method, Path string
	Query        url.Values
	Body         any
	Accept       string
}

// Title is what the service is called in messages.
func (s *Service) Title() string { return s.Name + " at " + hostOf(s.URL) }

// Ask sends a request and decodes the answer, nil: whatever it is.
func (s *Service) Ask(ctx context.Context, as catalogue.Tokens, q Request, answer any) error {
	return s.Read(ctx, as, q, func(body io.Reader) error {
		all, err := io.ReadAll(body)
		if err != nil || answer == nil {
			return err
		}
		if err := json.Unmarshal(all, answer); err != nil {
			return fmt.Errorf("%s answers what can't be read: %w", s.Title(), err)
		}
		return nil
	})
}

// Read sends a request and hands over the body of the answer. The error is a *Refusal where the
// service says no.
func (s *Service) Read(ctx context.Context, as catalogue.Tokens, q Request, take func(io.Reader) error) error {
	token, err := as(ctx, s.URL)
	if err != nil {
		return fmt.Errorf("there is no token for %s: %w", s.Title(), err)
	}
	bounded := ctx
	if !catalogue.InLookUp(ctx) {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, patience)
		defer cancel()
	}
	r, err := s.request(bounded, q)
	if err != nil {
		return err
	}
	if !token.IsZero() {
		s.Sign(r, token)
	}
	client := *s.HTTP // a token follows nobody anywhere
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	answer, err := client.Do(r)
	if err != nil {
		return s.silent(ctx, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode < 200 || answer.StatusCode > 299 {
		return s.refusal(answer)
	}
	body := &bounds{from: answer.Body, left: mostAnswer}
	err = take(body)
	if body.failed != nil {
		return s.silent(ctx, body.failed)
	}
	return err
}

func (s *Service) request(ctx context.Context, q Request) (*http.Request, error) {
	to := strings.TrimRight(s.URL, "/") + "/" + q.Path
	if len(q.Query) > 0 {
		to += "?" + q.Query.Encode()
	}
	var body io.Reader = http.NoBody
	if q.Body != nil {
		text, err := json.Marshal(q.Body)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(text)
	}
	r, err := http.NewRequestWithContext(ctx, q.Method, to, body)
	if err != nil {
		return nil, fmt.Errorf("%s can't be asked: its URL is none", s.Title())
	}
	if q.Body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if q.Accept != "" {
		r.Header.Set("Accept", q.Accept)
	}
	return r, nil
}

// silent says why there is no answer, or no end of it.
func (s *Service) silent(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s can't be reached: %w", s.Title(), Cause(err))
}

// Cause is why there is no answer, without the URL that was asked: there may be secrets in it.
func Cause(err error) error {
	var about *url.Error
	switch {
	case errors.Is(err, context.DeadlineExceeded): // ours, which nobody should take for the caller's
		return errors.New("it takes too long")
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return catalogue.ErrBrokeOff
	case errors.As(err, &about):
		return about.Err
	}
	return err
}

// bounds is a body that may not be too long.
type bounds struct {
	from   io.Reader
	left   int
	failed error // why it couldn't be read to its end
}

// Read implements io.Reader.
func (b *bounds) Read(p []byte) (int, error) {
	n, err := b.from.Read(p[:min(len(p), b.left+1)])
	if err != nil && err != io.EOF && !errors.Is(err, context.DeadlineExceeded) { // however HTTP/1 or HTTP/2 says it
		err = catalogue.ErrBrokeOff
	}
	if b.left -= n; b.left < 0 {
		err = fmt.Errorf("its answer is longer than %d MiB", mostAnswer>>20)
	}
	if err != nil && err != io.EOF {
		b.failed = err
	}
	return n, err
}

func hostOf(service string) string {
	if u, err := url.Parse(service); err == nil && u.Host != "" {
		return u.Host
	}
	return "a URL that is none"
}
