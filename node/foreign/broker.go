// Package foreign is the client of a broker of another make: one that speaks the IVOA
// ExecutionBroker API and is no member of the federation.
//
// Such a broker is not trusted. It gets the node's own token and never a user's, no redirect of
// its is followed, and all that it says is checked and bounded before it leaves this package.
package foreign

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/text"
)

// ForwardedHeader marks a request that one broker passes on to another. A node asks no broker
// for such a request, or two nodes that list each other would never stop.
const ForwardedHeader = "Starling-Forwarded"

const (
	maxAnswer = 4 << 20 // bytes
	maxText   = 300     // bytes of a broker's sentence
	// callTimeout bounds the calls for which no user waits.
	callTimeout = 30 * time.Second
)

// Options describe one broker.
type Options struct {
	Name     identity.NodeName
	URL      string
	Currency accounting.Unit // of its prices, for which the schema has no field
	Timeout  time.Duration   // for its offers
	// Entrypoint says that it honours a container's. The reference repeats it in offers, and runs the image's own.
	Entrypoint bool
	// Token returns the node's own token for the broker; nil: it needs none.
	Token func(context.Context) (identity.Secret, error)
	// User, if set, is the node's name for HTTP Basic. Token then returns its password.
	User string
	HTTP *http.Client
	Now  func() time.Time
}

// Broker is the client of one broker. It is safe for concurrent use.
type Broker struct {
	Options
	client   http.Client
	unwanted chan identity.UUID
	health   health
}

// New returns a client. Its owner calls Run.
func New(o Options) *Broker {
	o.URL = strings.TrimRight(o.URL, "/")
	b := &Broker{Options: o, client: *o.HTTP, unwanted: make(chan identity.UUID, maxUnwanted)}
	b.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return b
}

// StatusError is an HTTP answer that refuses a call.
type StatusError struct {
	Status int
	Detail string
}

// Error implements error.
func (e *StatusError) Error() string {
	said := fmt.Sprintf("it answers %d %s", e.Status, http.StatusText(e.Status))
	switch {
	case e.Status == http.StatusUnauthorized:
		return said + ": this node has no token or password that it accepts"
	case e.Detail != "":
		return said + ": " + e.Detail
	}
	return said
}

// HasStatus reports whether an error is an HTTP answer with a status.
func HasStatus(err error, status int) bool {
	var refused *StatusError
	return errors.As(err, &refused) && refused.Status == status
}

// send makes one request to a URL of the broker.
func (b *Broker) send(ctx context.Context, method, url string, body []byte, header http.Header) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = header
	r.Header.Set(ForwardedHeader, "true")
	if b.Token != nil {
		token, err := b.Token(ctx)
		if err != nil {
			return nil, fmt.Errorf("this node has no token for it: %w", err)
		}
		if b.User != "" {
			r.SetBasicAuth(b.User, token.Reveal())
		} else {
			r.Header.Set("Authorization", "Bearer "+token.Reveal())
		}
	}
	answer, err := b.client.Do(r)
	if err != nil {
		return nil, errors.New(clean(outbound.Plain(err).Error()))
	}
	return answer, nil
}

// call sends a document, or gets one if that is nil, and returns the body and the Location of a 200 or 303.
func (b *Broker) call(ctx context.Context, path string, document any) (body []byte, location string, err error) {
	method, header := http.MethodGet, http.Header{"Accept": {"application/json, application/problem+json;q=0.9"}}
	if document != nil {
		method, header["Content-Type"] = http.MethodPost, []string{"application/json"}
		if body, err = ivoa.Encode(ivoa.JSON, document); err != nil {
			return nil, "", err
		}
	}
	answer, err := b.send(ctx, method, b.URL+path, body, header)
	if err != nil {
		return nil, "", err
	}
	defer answer.Body.Close()
	body, err = io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, "", fmt.Errorf("its answer broke off: %s", clean(err.Error()))
	case len(body) > maxAnswer:
		return nil, "", fmt.Errorf("its answer has more than %d MiB", maxAnswer>>20)
	case answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusSeeOther:
		return nil, "", &StatusError{Status: answer.StatusCode, Detail: detailOf(body)}
	}
	return body, answer.Header.Get("Location"), nil
}

// detailOf finds the reason in the body of a refusal: a problem document (RFC 9457),
// or a session with messages.
func detailOf(body []byte) string {
	var problem struct {
		Detail string `json:"detail"`
		Title  string `json:"title"`
	}
	if json.Unmarshal(body, &problem) == nil && problem.Detail+problem.Title != "" {
		return clean(cmp.Or(problem.Detail, problem.Title))
	}
	var s ivoa.Session
	if decode(body, &s) != nil {
		return ""
	}
	return complaints(&s.Component)
}

func decode(body []byte, into any) error {
	limits := ivoa.DefaultLimits()
	limits.Bytes = maxAnswer
	if _, err := ivoa.Decode(ivoa.JSON, body, limits, into); err != nil {
		return fmt.Errorf("its answer can't be read: %s", clean(err.Error()))
	}
	return nil
}

// clean makes a broker's words one short line, without URLs that would lead users past this node.
func clean(said string) string {
	return text.Clip(text.WithoutURLs(text.Line(said, 4*maxText)), maxText)
}

// placeholder matches {name} and ${name}, with the brackets that the reference puts around them.
var placeholder = text.Pattern(`( ?\[)?\$?\{(\w*)\}(\])?`)

// filled returns the text of a message that has only a template. The reference sends no values either.
func filled(m ivoa.Message) string {
	return placeholder().ReplaceAllStringFunc(text.Clip(m.Template, maxText), func(found string) string {
		parts := placeholder().FindStringSubmatch(found)
		before, value, after := parts[1], m.Values[parts[2]], parts[3]
		if value == "" && before != "" && after != "" {
			return ""
		}
		return before + cmp.Or(text.Clip(value, maxText), "?") + after
	})
}

// complaints joins the first errors among the messages of some components, or else their
// warnings: the reference refuses a request with those.
func complaints(of ...*ivoa.Component) string {
	const maxJoined = 3
	for _, level := range []ivoa.Level{ivoa.LevelError, ivoa.LevelWarn} {
		var found []string
		for _, c := range of {
			for _, m := range c.NeedMeta().Messages {
				if m.Text == "" {
					m.Text = filled(m)
				}
				if m.Level == level && m.Text != "" && len(found) < maxJoined {
					found = append(found, clean(m.Text))
				}
			}
		}
		if len(found) > 0 {
			return strings.Join(found, "; ")
		}
	}
	return ""
}
