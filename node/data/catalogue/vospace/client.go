package vospace

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/text"
)

// Client asks one VOSpace.
type Client struct {
	// URL is that of the service, below which /nodes, /synctrans and /transfers are.
	URL string
	// HTTP bounds its answers.
	HTTP *http.Client
	// Token is the user's; empty: she has none for this service.
	Token identity.Secret
}

// Endpoint is a URL that takes a file by PUT.
type Endpoint struct {
	URL   string
	Token bool // it wants to see the user's token
}

// Refusal is what a service says that doesn't do what it was asked.
type Refusal struct {
	Status int // of HTTP; 0: it said so in a document
	Said   string
}

// Error implements error.
func (r *Refusal) Error() string {
	status := ""
	if r.Status != 0 {
		status = strings.TrimSpace(fmt.Sprintf("%d %s", r.Status, http.StatusText(r.Status)))
	}
	if r.Said == "" || status == "" {
		return cmp.Or(status, r.Said, "it gives no URL, and no reason")
	}
	return status + ": " + r.Said
}

// Passing reports whether the same may be done a little later.
func (r *Refusal) Passing() bool {
	return outbound.Temporary(r.Status) ||
		strings.Contains(r.Said, "NodeBusy") || strings.Contains(r.Said, "Node Busy") || strings.Contains(r.Said, "InternalFault") ||
		strings.Contains(r.Said, "Exception:") // Cavern's jobs name its own failures by their classes
}

// Push asks where a file can be put that is to become a node, such as vos://example.org~vospace/home/ada/a.fits.
// Directories that lack are made.
func (c *Client) Push(ctx context.Context, target string, bytes int64) ([]Endpoint, error) {
	found, err := c.negotiate(ctx, target, bytes)
	var refusal *Refusal
	if !errors.As(err, &refusal) || refusal.Passing() || refusal.Status == http.StatusUnauthorized {
		return found, err
	}
	// What lacks a directory is refused in different ways. Where all are there, others that are sent at
	// the same time may just have made them.
	if err := c.makeDirectories(ctx, target, 1); err != nil {
		return nil, err
	}
	return c.negotiate(ctx, target, bytes)
}

// negotiate uses the synchronous way, or where a service has none the other.
func (c *Client) negotiate(ctx context.Context, target string, bytes int64) ([]Endpoint, error) {
	question := asking(target, bytes, !c.Token.IsZero())
	answer, err := c.send(ctx, http.MethodPost, c.at("synctrans"), question)
	if err == nil {
		return c.read(ctx, answer)
	}
	var refusal *Refusal
	if !errors.As(err, &refusal) {
		return nil, err
	}
	switch refusal.Status {
	case http.StatusMethodNotAllowed, http.StatusNotImplemented, http.StatusNotFound:
		return c.byJob(ctx, question)
	case http.StatusInternalServerError: // Cavern's details of any failed job for a new file
		if why := c.reason(ctx, answer.job); why != "" {
			return nil, &Refusal{Said: why}
		}
	}
	return nil, err
}

// read reads a transfer's details.
func (c *Client) read(ctx context.Context, answer answer) ([]Endpoint, error) {
	var d details
	if err := xml.Unmarshal(answer.body, &d); err != nil {
		return nil, &Refusal{Said: "its answer is no transfer document: " + saidIn(answer.body)}
	}
	if found := d.endpoints(!c.Token.IsZero()); len(found) > 0 {
		return found, nil
	}
	return nil, &Refusal{Said: c.reason(ctx, answer.job)}
}

// reason is why a job has no result: its document says so.
func (c *Client) reason(ctx context.Context, job string) string {
	if job == "" {
		return ""
	}
	answer, err := c.send(ctx, http.MethodGet, job, nil)
	if err != nil {
		return ""
	}
	var j uwsJob
	_ = xml.Unmarshal(answer.body, &j)
	return text.Line(j.Error, maxSaid)
}

// uwsJob is a job of the Universal Worker Service.
type uwsJob struct {
	Phase string `xml:"phase"`
	Error string `xml:"errorSummary>message"`
}

// Jobs are looked at after pauses, which grow.
const (
	firstLook = 50 * time.Millisecond
	lastLook  = 5 * time.Second
)

// byJob negotiates by a job that is started, and looked at until it has ended.
func (c *Client) byJob(ctx context.Context, question transfer) ([]Endpoint, error) {
	made, err := c.send(ctx, http.MethodPost, c.at("transfers"), question)
	if err != nil {
		return nil, err
	}
	at := strings.TrimRight(made.at.String(), "/")
	if _, err := c.send(ctx, http.MethodPost, at+"/phase", url.Values{"PHASE": {"RUN"}}); err != nil {
		return nil, err
	}
	poll := backoff.Backoff{Min: firstLook, Max: lastLook}
	for {
		looked, err := c.send(ctx, http.MethodGet, at, nil)
		if err != nil {
			return nil, err
		}
		var j uwsJob
		if err := xml.Unmarshal(looked.body, &j); err != nil {
			return nil, &Refusal{Said: "its answer is no job: " + saidIn(looked.body)}
		}
		switch strings.TrimSpace(j.Phase) {
		case "COMPLETED":
			answer, err := c.send(ctx, http.MethodGet, at+"/results/transferDetails", nil)
			if err != nil {
				return nil, err
			}
			return c.read(ctx, answer)
		case "ERROR", "ABORTED":
			return nil, &Refusal{Said: text.Line(cmp.Or(j.Error, "the transfer was given up"), maxSaid)}
		}
		if !poll.Wait(ctx) {
			return nil, context.Cause(ctx)
		}
	}
}

// MakeDirectory makes a container node and those above it, unless they exist.
func (c *Client) MakeDirectory(ctx context.Context, target string) error {
	return c.makeDirectories(ctx, target, 0)
}

// makeDirectories makes the missing directories of a path, without its last so many names.
func (c *Client) makeDirectories(ctx context.Context, target string, without int) error {
	u, err := url.Parse(target)
	if err != nil {
		return err
	}
	names := strings.Split(strings.Trim(u.EscapedPath(), "/"), "/")
	names = names[:len(names)-without]
	there := len(names)
	for ; there > 0; there-- {
		_, err := c.send(ctx, http.MethodGet, c.at("nodes", names[:there]...)+"?detail=min&limit=0", nil)
		if err == nil {
			break
		}
		if refusal := new(Refusal); !errors.As(err, &refusal) || refusal.Status != http.StatusNotFound {
			return err
		}
	}
	for there < len(names) {
		there++
		at := u.Scheme + "://" + u.Host + "/" + strings.Join(names[:there], "/")
		_, err := c.send(ctx, http.MethodPut, c.at("nodes", names[:there]...), directory(at))
		if refusal := new(Refusal); errors.As(err, &refusal) && refusal.Status == http.StatusConflict {
			err = nil // somebody else has made it just now
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// at is the URL of a resource of the service. Names are as in URLs.
func (c *Client) at(resource string, names ...string) string {
	return strings.Join(append([]string{strings.TrimRight(c.URL, "/"), resource}, names...), "/")
}

const (
	maxAnswer = 128 << 20 // a container of 100,000 nodes, where a service has no pages
	maxSaid   = 300
)

// answer is what a service has sent, and from where: it may have redirected its client.
type answer struct {
	at   *url.URL
	job  string // the URL of the service's job whose result this is; "": none was on the way
	body []byte
}

// maxRedirects is how often a service may lead on: from a job to its result, and to another host.
const maxRedirects = 5

// send sends a document, or a form, and reads the answer. Where a service redirects to that, the
// answer is read there, and the document is sent to nobody else.
func (c *Client) send(ctx context.Context, method, to string, document any) (a answer, err error) {
	var body []byte
	kind := "text/xml"
	switch d := document.(type) {
	case nil:
	case url.Values:
		body, kind = []byte(d.Encode()), "application/x-www-form-urlencoded"
	default:
		if body, err = xml.Marshal(document); err != nil {
			return a, err
		}
		body = append([]byte(xml.Header), body...)
	}
	r, err := http.NewRequestWithContext(ctx, method, to, bytes.NewReader(body))
	if err != nil {
		return a, err
	}
	if document != nil {
		r.Header.Set("Content-Type", kind)
	}
	if !c.Token.IsZero() {
		r.Header.Set("Authorization", "Bearer "+c.Token.Reveal())
	}
	first, direct := r.URL, *c.HTTP
	direct.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	for n := 0; ; n++ {
		got, err := direct.Do(r)
		if err != nil {
			return a, err
		}
		a.at = got.Request.URL
		if job, _, isResult := strings.Cut(a.at.String(), "/results/"); isResult && a.at.Scheme == first.Scheme && a.at.Host == first.Host {
			a.job = job // only at its own host, since it is read with the token
		}
		a.body, err = io.ReadAll(io.LimitReader(got.Body, maxAnswer))
		got.Body.Close()
		switch next, redirected := got.Location(); {
		case err != nil:
			return a, err
		case got.StatusCode >= 200 && got.StatusCode < 300:
			return a, nil
		case got.StatusCode < 300 || got.StatusCode >= 400 || redirected != nil || n == maxRedirects || a.at.Scheme == "https" && next.Scheme != "https":
			return a, &Refusal{Status: got.StatusCode, Said: saidIn(a.body)}
		default:
			header := http.Header{}
			if next.Scheme == a.at.Scheme && next.Host == a.at.Host {
				header.Set("Authorization", r.Header.Get("Authorization"))
			}
			if r, err = http.NewRequestWithContext(ctx, http.MethodGet, next.String(), nil); err != nil {
				return a, err
			}
			if r.Header = header; header.Get("Authorization") == "" {
				header.Del("Authorization")
			}
		}
	}
}

// saidIn is what a service says in an answer that is a text; "" for pages, which say nothing in a line.
func saidIn(body []byte) string {
	if said := string(bytes.TrimSpace(body)); !strings.HasPrefix(said, "<") {
		return text.Line(said, maxSaid)
	}
	return ""
}
