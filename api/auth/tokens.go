package auth

import (
	"context"
	"sync"
	"time"
)

// ExecutorTokens gives an executor its tokens for one node, for as long as it lives. It is safe for
// concurrent use.
type ExecutorTokens struct {
	Key  ExecutorKey
	Node string // its URL
	Now  func() time.Time

	mu    sync.Mutex
	token string
	until time.Time
}

// Token returns one that is good for some minutes.
func (t *ExecutorTokens) Token(context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.Now()
	if now.Before(t.until) && now.After(t.until.Add(-ExecutorTokenLifetime)) {
		return t.token, nil
	}
	token, err := t.Key.Token(t.Node, now)
	if err == nil {
		t.token, t.until = token, now.Add(ExecutorTokenLifetime/2)
	}
	return token, err
}
