package client

import (
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/wire"
	"starling/federation/backoff"
)

// answerLimits bound the documents of a node, which are larger than requests.
var answerLimits = ivoa.Limits{Bytes: maxAnswer, Depth: 64, Entries: 1_000_000, Values: 10_000_000}

// Request is a request as its author wrote it.
type Request struct {
	Media   ivoa.Media
	Body    []byte
	Options submit.Options
	// Estimate asks only for starts and prices. The offers have expired at once, unless the node is too old for that.
	Estimate bool
	// Key makes Direct return the job that the same key has made at this node within a day. It may be any text.
	Key string
}

// post is the call that sends a request.
func (r Request) post(path string) call {
	header := submit.Header(r.Options)
	header.Set("Prefer", "wait=0") // the command waits for catalogues itself, and says so
	if r.Estimate {
		header.Set(submit.EstimateHeader, "yes")
	}
	return call{method: http.MethodPost, path: path, media: r.Media.String(), body: r.Body, header: header}
}

// Ask sends a request and returns the offers, or the NO.
func (c *Client) Ask(ctx context.Context, request Request) (*ivoa.OfferSet, error) {
	got, err := c.do(ctx, request.post("/requests"))
	if err != nil {
		return nil, err
	}
	set := new(ivoa.OfferSet)
	// The reference implementation's clients may find an empty body, and the
	// document behind Location; it must be this node's.
	if len(got.body) == 0 {
		id := got.header.Get("Location")
		return c.OfferSet(ctx, id[strings.LastIndexByte(id, '/')+1:])
	}
	return set, decode(got.body, set)
}

// OfferSet returns the answer to an earlier request.
func (c *Client) OfferSet(ctx context.Context, id string) (*ivoa.OfferSet, error) {
	set := new(ivoa.OfferSet)
	return set, c.get(ctx, "/offersets/"+url.PathEscape(id), nil, set)
}

// Session returns a session as it is now.
func (c *Client) Session(ctx context.Context, id string) (*ivoa.Session, error) {
	session := new(ivoa.Session)
	return session, c.get(ctx, sessionPath(id), nil, session)
}

// Conflict says that a session is in no phase for what was wanted.
type Conflict struct {
	Wanted  ivoa.SessionPhase
	Session *ivoa.Session
}

// Error names the phase that stands in the way.
func (c *Conflict) Error() string {
	return fmt.Sprintf("job %s is %s; it can't be %s any more", c.Session.UUID(), c.Session.Phase, c.Wanted)
}

// SetPhase accepts, rejects or cancels a session, and returns it as it is
// then. Where the session doesn't allow that the error is a *Conflict.
func (c *Client) SetPhase(ctx context.Context, id string, phase ivoa.SessionPhase) (*ivoa.Session, error) {
	session, fits, err := c.update(ctx, id, ivoa.SetPhase(phase))
	for tries := 1; phase == ivoa.SessionCancelled && tries < cancelTries && isMomentary(err) && backoff.Sleep(ctx, time.Second); tries++ {
		session, fits, err = c.update(ctx, id, ivoa.SetPhase(phase))
	}
	if err == nil && !fits {
		return nil, &Conflict{phase, session}
	}
	return session, err
}

// cancelTries is enough for a job that is just moving between far sites.
const cancelTries = 4

func isMomentary(err error) bool {
	p, is := errors.AsType[*Problem](err)
	return is && p.Status == http.StatusServiceUnavailable && p.retryAfter == time.Second
}

// SetDuration gives a session that waits more time, so much in all, and returns it as it is
// then. Why is what the node has against that; "": it was done.
func (c *Client) SetDuration(ctx context.Context, id string, d time.Duration) (session *ivoa.Session, why string, err error) {
	return c.updateOrWhy(ctx, id, ivoa.SetDuration(d))
}

func (c *Client) updateOrWhy(ctx context.Context, id string, update ivoa.Update) (session *ivoa.Session, why string, err error) {
	session, fits, err := c.update(ctx, id, update)
	if err != nil || fits {
		return session, "", err
	}
	why = "the job can't be changed"
	if messages := session.NeedMeta().Messages; len(messages) > 0 {
		why = messages[len(messages)-1].Text
	}
	return session, why, nil
}

// SendResults has the results of a session sent that have not arrived, and returns it as it is then.
func (c *Client) SendResults(ctx context.Context, id string) (*ivoa.Session, error) {
	session := new(ivoa.Session)
	got, err := c.do(ctx, call{method: http.MethodPost, path: sessionPath(id) + "/results"})
	if err != nil {
		return nil, err
	}
	return session, decode(got.body, session)
}

// update changes a session. One that the update doesn't fit is returned as it stands.
func (c *Client) update(ctx context.Context, id string, update ivoa.Update) (session *ivoa.Session, fits bool, err error) {
	go ivoa.Ready() // to read the answer, while the node is at work
	body, err := json.Marshal(update)
	if err != nil {
		return nil, false, err
	}
	session = new(ivoa.Session)
	post := call{method: http.MethodPost, path: sessionPath(id), media: ivoa.JSON.String(), body: body, header: http.Header{}}
	wire.SetReason(post.header, c.Reason)
	if update.UpdatePath() != ivoa.SetPhase("").UpdatePath() { // it sets a value, and is repeated while the job is between two sites
		post.header.Set("Idempotency-Key", rand.Text())
	}
	got, err := c.do(ctx, post)
	var p *Problem
	if errors.As(err, &p) && p.Status == http.StatusConflict && decode(p.body, session) == nil && session.Phase != "" {
		return session, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	return session, true, decode(got.body, session)
}

// SessionFilter chooses sessions.
type SessionFilter struct {
	Phases []string
	Owner  string // for operators; empty: whoever's the caller may see
	Name   string
	// Proposal pays for them; the list then has those that other members have shared, too.
	Proposal string
	// Since and Until bound when they were offered.
	Since, Until time.Time
	// PartOf is a session whose parts are wanted, and Part the name of one; Parts wants those
	// of all sessions, too.
	PartOf, Part string
	Parts        bool
	// Here leaves out what other nodes have.
	Here bool
	// Limit is the length of a page; 0 leaves it to the node.
	Limit int

	rows bool // wants of each session only what a table shows
}

// mostOnPage is the length of the longest page that nodes give.
const mostOnPage = 1000

func (f SessionFilter) query() url.Values {
	query := limited(f.Limit)
	setUnlessEmpty(query, "phase", strings.Join(f.Phases, ","))
	setUnlessEmpty(query, "owner", f.Owner)
	setUnlessEmpty(query, "proposal", f.Proposal)
	setUnlessEmpty(query, "name", f.Name)
	setUnlessEmpty(query, "partOf", f.PartOf)
	setUnlessEmpty(query, "part", f.Part)
	if f.Parts {
		query.Set("parts", "true")
	}
	setSpan(query, f.Since, f.Until)
	if f.rows {
		query.Set("rows", "true")
	}
	if f.Here {
		query.Set("here", "true")
	}
	return query
}

// Sessions returns the newest sessions, one page of them or all. Messages say what is
// missing on any of the pages.
func (c *Client) Sessions(ctx context.Context, filter SessionFilter, all bool) (*ivoa.SessionList, error) {
	list := new(ivoa.SessionList)
	path, query := "/sessions", filter.query()
	for {
		page := new(ivoa.SessionList)
		err := c.get(ctx, path, query, page)
		if err != nil {
			return nil, err
		}
		c.complete(ctx, page, query)
		list.Sessions, list.Next, list.Messages = append(list.Sessions, page.Sessions...), page.Next, withMessages(list.Messages, page.Messages)
		if page.Next == "" || !all {
			return list, nil
		}
		if path, query, err = c.following(page.Next); err != nil {
			return nil, err
		}
	}
}

// SessionsWithPlaces is Sessions with rows that have each job's size and start. It falls back on whole documents for nodes
// whose rows lack these, or that know no rows.
func (c *Client) SessionsWithPlaces(ctx context.Context, filter SessionFilter, all bool) (*ivoa.SessionList, error) {
	rows := filter
	rows.rows = true
	list, err := c.Sessions(ctx, rows, all)
	refused, _ := errors.AsType[*Problem](err)
	if refused != nil && refused.Status == http.StatusBadRequest || err == nil && slices.ContainsFunc(list.Sessions, func(s *ivoa.Session) bool { return s.Compute == nil }) {
		return c.Sessions(ctx, filter, all)
	}
	return list, err
}

// withMessages adds the messages of a further page that none has said before.
func withMessages(messages, more []ivoa.Message) []ivoa.Message {
	for _, m := range more {
		if !slices.ContainsFunc(messages, func(said ivoa.Message) bool { return said.Text == m.Text }) {
			messages = append(messages, m)
		}
	}
	return messages
}

// following turns the "next" of a page into the next call. Nodes give paths; a
// URL counts only if it is this node's.
func (c *Client) following(next string) (string, url.Values, error) {
	u, err := url.Parse(strings.TrimPrefix(next, c.Current()))
	if err != nil || u.Host != "" || !strings.HasPrefix(u.Path, "/") {
		return "", nil, fmt.Errorf("the next page lies at %q, which is not this node's", next)
	}
	return u.EscapedPath(), u.Query(), nil
}

func (c *Client) get(ctx context.Context, path string, query url.Values, into any) error {
	got, err := c.do(ctx, call{method: http.MethodGet, path: path, query: query})
	if err != nil {
		return err
	}
	return decode(got.body, into)
}

func decode(body []byte, into any) error {
	if _, err := ivoa.Decode(ivoa.JSON, body, answerLimits, into); err != nil {
		return fmt.Errorf("the node's answer can't be read: %w", err)
	}
	return nil
}

func sessionPath(id string) string { return "/sessions/" + url.PathEscape(id) }

// setSpan sets from when to when something was; zero times set nothing.
func setSpan(query url.Values, since, until time.Time) {
	for name, at := range map[string]time.Time{"since": since, "until": until} {
		if !at.IsZero() {
			query.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
}

func setUnlessEmpty(query url.Values, name, value string) {
	if value != "" {
		query.Set(name, value)
	}
}

// Payer returns the proposal that pays for one of the caller's jobs; "" if she pays herself.
func (c *Client) Payer(ctx context.Context, id string) (string, error) {
	var submission struct {
		Proposal string `json:"proposal"`
	}
	err := c.getJSON(ctx, sessionPath(id)+"/submission", nil, &submission)
	return submission.Proposal, err
}
