package oidc

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"starling/api/auth/exchange"
	"starling/federation/answers"
)

// ErrUserInfoDown says that UserInfo has neither described the user nor refused the token.
var ErrUserInfoDown = errors.New("the issuer's UserInfo is unavailable")

// maxUser bounds what an issuer says of one user, in bytes.
const maxUser = 64 << 10

// userAnswers is how long what an issuer says of its users is good. A group that somebody has
// left counts for as long as that.
func userAnswers(now func() time.Time) answers.Options[[]byte] {
	return answers.Options[[]byte]{
		Patience: patience, Longest: attempt, Fresh: refresh, Pause: pause, MostUnder: 64,
		MostKept: 1 << 16, MaxWeight: 16 << 20, Weight: func(body []byte) int { return len(body) + 256 }, Now: now,
	}
}

// UserInfo is what the issuer says of a user beside the token, as a JSON object: the last that it
// has said, where it can't be asked now. Scope is what the token is good for, on which that
// depends.
func (p *Provider) UserInfo(ctx context.Context, user, scope, token string) ([]byte, error) {
	at, err := p.Endpoints(ctx)
	if err != nil {
		return nil, err
	}
	if at.UserInfo == "" {
		return nil, errors.New("the issuer has no UserInfo")
	}
	if scope == "" { // INDIGO IAM's tokens don't say, so each has its own answer
		scope = fmt.Sprintf("\x00%x", sha256.Sum256([]byte(token)))
	}
	said := p.users.Ask(user+"\x00"+scope, func(ctx context.Context) ([]byte, error) { return p.getAs(ctx, at.UserInfo, token, maxUser) })(ctx)
	if !said.At.IsZero() {
		return said.Value, nil
	}
	answer, answered := errors.AsType[statusError](said.Err)
	if answered && !exchange.IsOutage(answer.status, answer.isPage) { // an issuer's own 404 means that the token has no user
		return nil, said.Err
	}
	return nil, fmt.Errorf("%w: %w", ErrUserInfoDown, said.Err)
}
