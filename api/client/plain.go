package client

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"time"
)

// Plain is the client of tools that measure a node or inject faults. Unlike Client it repeats no request, adds no
// idempotency key or trace, and takes any path. It is safe for concurrent use.
type Plain struct {
	Base  string // the node's URL, without a trailing slash
	Token string // "" sends none
	// HTTP decides about connections and redirects.
	HTTP    *http.Client
	Timeout time.Duration // of each call; 0 is none
}

// Response is an answer that has been read.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// Do sends a request. No status is an error. A body is JSON unless header, which may be nil, says otherwise.
func (p Plain) Do(ctx context.Context, method, path string, header http.Header, body []byte) (Response, error) {
	what := call{method: method, path: path, body: body, header: http.Header{"Accept": nil}}
	if len(body) > 0 {
		what.header.Set("Content-Type", "application/json")
	}
	if p.Token != "" {
		what.header.Set("Authorization", "Bearer "+p.Token)
	}
	maps.Copy(what.header, header)
	resp, answer, err := (&Client{Base: p.Base, Timeout: p.Timeout, http: p.HTTP, outage: new(outage)}).exchange(ctx, what)
	if err != nil {
		return Response{}, err
	}
	return Response{resp.StatusCode, resp.Header, answer}, nil
}

// Expect returns the body of the answer. Any other status than the given one is an error.
func (p Plain) Expect(ctx context.Context, status int, method, path string, body []byte) ([]byte, error) {
	got, err := p.Do(ctx, method, path, nil, body)
	if err == nil && got.Status != status {
		err = fmt.Errorf("%s %s%s: %d %s: %.1000s", method, p.Base, path, got.Status, http.StatusText(got.Status), got.Body)
	}
	return got.Body, err
}

// Get decodes a JSON document, or only checks that it is there if into is nil.
func (p Plain) Get(ctx context.Context, path string, into any) error {
	body, err := p.Expect(ctx, http.StatusOK, http.MethodGet, path, nil)
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(body, into)
}
