package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"
)

// Service is a program's own client at an issuer, by which it gets its tokens (RFC 6749, section
// 4.4). Its file has the names that issuers write when they register one.
type Service struct {
	Issuer   string `json:"issuer"`
	Client   string `json:"client_id"`
	Secret   string `json:"client_secret"`
	Scope    string `json:"scope"`
	Audience string `json:"audience"` // "": the node that the tokens are for
}

// IsService reports whether a text is a service, and no token.
func IsService(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "{") }

// ParseService reads a service. Its errors have nothing of the secret.
func ParseService(text string) (Service, error) {
	var s Service
	if json.Unmarshal([]byte(text), &s) != nil {
		return Service{}, errors.New("it is not a JSON object with issuer, client_id and client_secret")
	}
	for name, value := range map[string]string{"issuer": s.Issuer, "client_id": s.Client, "client_secret": s.Secret} {
		if value == "" {
			return Service{}, fmt.Errorf("%s is missing; the required fields are issuer, client_id and client_secret", name)
		}
	}
	return s, nil
}

// ServiceTokens gives a service its tokens, each until the next is there. It is safe for concurrent
// use.
type ServiceTokens struct {
	Service
	Caller Caller

	mu    sync.Mutex
	token Token
	next  time.Time // when another is to be asked for
}

// afterFailure is how long an issuer that gave no token is left alone while the last one is good.
const afterFailure = 30 * time.Second

// renewalPatience is how long one request waits for the next token while the last one is good.
const renewalPatience = 5 * time.Second

// Token returns a token that is good for a while. It is replaced after half of its life, so that an
// issuer may be away for as long as the other half.
func (t *ServiceTokens) Token(ctx context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.Caller.Now()
	if now.Before(t.next) {
		return t.token.Access.Reveal(), nil
	}
	if !now.Before(t.token.Expires) {
		token, err := t.ask(ctx)
		if err != nil {
			return "", fmt.Errorf("get a token for client %s: %w", t.Client, err)
		}
		t.keep(token, now)
		return token.Access.Reveal(), nil
	}
	t.next = now.Add(min(afterFailure, t.token.Expires.Sub(now)))
	t.mu.Unlock() // all others go on with the last one
	asking, cancel := context.WithTimeout(ctx, renewalPatience)
	token, err := t.ask(asking)
	cancel()
	t.mu.Lock()
	if err == nil {
		t.keep(token, now)
	}
	return t.token.Access.Reveal(), nil
}

func (t *ServiceTokens) keep(token Token, now time.Time) {
	t.token, t.next = token, now.Add(token.Expires.Sub(now)/2)
	if token.Expires.IsZero() {
		t.next = now.Add(time.Minute)
	}
}

func (t *ServiceTokens) ask(ctx context.Context) (Token, error) {
	issuer, err := t.Caller.Discover(ctx, t.Issuer)
	if err != nil {
		return Token{}, err
	}
	form := url.Values{"grant_type": {"client_credentials"}}
	if t.Scope != "" {
		form.Set("scope", t.Scope)
	}
	forResource(form, t.Audience)
	return issuer.grantAs(ctx, form, url.UserPassword(t.Client, t.Secret))
}
