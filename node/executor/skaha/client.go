package skaha

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/text"
)

const (
	// maxAnswer bounds an answer, in bytes: ten thousand sessions have 5 MiB.
	maxAnswer = 32 << 20
	// maxReason bounds what is read of a refusal, which is one line.
	maxReason = 1000
)

// client makes requests to the platform.
type client struct {
	http  *http.Client
	now   func() time.Time
	rests rests
}

// refusal is an answer that isn't what was asked for. Its text is the platform's own.
type refusal struct {
	status int
	text   string
}

// Error implements error.
func (r *refusal) Error() string {
	return fmt.Sprintf("the platform answers %d: %s", r.status, cmp.Or(r.text, http.StatusText(r.status)))
}

// full reports whether it says that its user has as many sessions as she may have.
func (r *refusal) full() bool {
	return r.status == http.StatusBadRequest && strings.Contains(r.text, "reached the maximum of")
}

// passing reports whether the same may be answered otherwise later. A token that isn't taken
// may be a new one then.
func (r *refusal) passing() bool {
	return r.full() || r.status == http.StatusUnauthorized || outbound.Temporary(r.status)
}

// statusOf is that of a refusal, 0 for any other error.
func statusOf(err error) int {
	var r *refusal
	if errors.As(err, &r) {
		return r.status
	}
	return 0
}

// ask makes a request with a form, if there is one, and returns the answer's text. An error is
// a *refusal where the platform has answered.
func (c *client) ask(ctx context.Context, p purpose, method, to string, token identity.Secret, form url.Values) (string, error) {
	if err := c.rests.check(p, c.now()); err != nil {
		return "", err
	}
	var body io.Reader = http.NoBody
	if form != nil {
		body = strings.NewReader(form.Encode())
	}
	r, err := http.NewRequestWithContext(ctx, method, to, body)
	if err != nil {
		return "", err
	}
	if form != nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if !token.IsZero() {
		r.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, maxReason))
		refused := &refusal{status: answer.StatusCode, text: plain(string(text))}
		c.rests.note(p, c.now(), answer.Header, refused)
		return "", refused
	}
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
	if err != nil {
		return "", fmt.Errorf("read the platform's answer: %w", err)
	}
	if len(text) > maxAnswer {
		return "", fmt.Errorf("the platform's response exceeds %d MiB", maxAnswer>>20)
	}
	return string(text), nil
}

// plain makes one line of what the platform says.
func plain(said string) string { return text.Line(strings.Join(strings.Fields(said), " "), maxReason) }
