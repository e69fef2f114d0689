package kube

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/federation/outbound"
)

// Client asks an API server.
type Client struct {
	Namespace string // of the objects that belong to one

	server    string // its URL, without a slash at the end
	http      *http.Client
	closeIdle func()
}

// New makes a client. Close it when nobody uses it any more.
func New(a Access) (*Client, error) {
	transport, closeIdle, err := a.transport()
	if err != nil {
		return nil, fmt.Errorf("set up the connection to the API server: %w", err)
	}
	return &Client{
		Namespace: a.Namespace,
		server:    strings.TrimRight(a.Config.Host, "/"),
		http:      &http.Client{Transport: outbound.Patient{Next: transport, Longest: time.Minute}, CheckRedirect: refuseRedirect},
		closeIdle: closeIdle,
	}, nil
}

// refuseRedirect keeps the token from other servers.
func refuseRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// Close lets go of connections.
func (c *Client) Close() { c.closeIdle() }

// Path is that of all objects of a kind in the client's namespace.
func (c *Client) Path(group, kind string) string {
	return group + "/namespaces/" + url.PathEscape(c.Namespace) + "/" + kind
}

// Groups of kinds, as their paths begin.
const (
	Core  = "/api/v1"
	Batch = "/apis/batch/v1"
)

// Get reads an object, or a list.
func (c *Client) Get(ctx context.Context, path string, query url.Values, into any) error {
	return c.answer(ctx, http.MethodGet, path, query, nil, into)
}

// Create makes an object below its kind's path.
func (c *Client) Create(ctx context.Context, path string, object any) error {
	return c.answer(ctx, http.MethodPost, path, nil, object, nil)
}

// Patch changes some members of an object; nil removes one. Containers are told apart by their
// names.
func (c *Client) Patch(ctx context.Context, path string, change any) error {
	return c.answer(ctx, http.MethodPatch, path, nil, change, nil)
}

// Delete deletes an object and, behind it, all that was made for it.
func (c *Client) Delete(ctx context.Context, path string, query url.Values) error {
	all := url.Values{"propagationPolicy": {"Background"}} // or the pods of a job run on
	for name, values := range query {
		all[name] = values
	}
	return c.answer(ctx, http.MethodDelete, path, all, nil, nil)
}

// Read opens what isn't JSON, such as a container's log. The caller closes it.
func (c *Client) Read(ctx context.Context, path string, query url.Values) (io.ReadCloser, error) {
	return c.do(ctx, http.MethodGet, path, query, nil)
}

// maxAnswer bounds an answer: a page of a list has at most 500 objects.
const maxAnswer = 256 << 20

// answer asks, and reads the answer.
func (c *Client) answer(ctx context.Context, method, path string, query url.Values, body, into any) error {
	answer, err := c.do(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer answer.Close()
	if into == nil {
		_, err := io.Copy(io.Discard, io.LimitReader(answer, maxAnswer))
		return err
	}
	if err := json.UnmarshalRead(io.LimitReader(answer, maxAnswer), into, lenient()); err != nil {
		return fmt.Errorf("read the API server's response to %s %s: %w", method, path, err)
	}
	return nil
}

// lenient takes what programs of others have put into messages and annotations.
func lenient() json.Options {
	return json.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
}

// do asks, and returns the body of an answer that isn't an error.
func (c *Client) do(ctx context.Context, method, path string, query url.Values, body any) (io.ReadCloser, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	address := c.server + path
	if len(query) > 0 {
		address += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, method, address, http.NoBody)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }
		req.Header.Set("Content-Type", "application/json")
	}
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	answer, err := c.http.Do(req)
	if err != nil {
		return nil, fmt.Errorf("reach the API server: %w", err)
	}
	if answer.StatusCode/100 == 2 {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	return nil, statusOf(answer)
}

// Status is an error that the server tells.
type Status struct {
	Code    int    `json:"code"`
	Reason  string `json:"reason"` // a word for programs
	Message string `json:"message"`
}

// Error implements error.
func (s *Status) Error() string {
	return fmt.Sprintf("the API server returned %d: %s", s.Code, cmp.Or(s.Message, s.Reason, http.StatusText(s.Code)))
}

// maxStatus bounds the answer to a request that has failed, in bytes.
const maxStatus = 64 << 10

// statusOf reads an error. A proxy in between writes them as it likes.
func statusOf(answer *http.Response) error {
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxStatus))
	s := &Status{}
	if json.Unmarshal(text, s, lenient()) != nil {
		s = &Status{Message: http.StatusText(answer.StatusCode)}
	}
	s.Code = answer.StatusCode
	return s
}

// Is reports whether an error is the server's, with one of these codes.
func Is(err error, codes ...int) bool {
	var s *Status
	if !errors.As(err, &s) {
		return false
	}
	for _, code := range codes {
		if s.Code == code {
			return true
		}
	}
	return false
}
