package site

import (
	"context"
	"sync"
)

// Claims are idempotency keys in use, and other names that one caller has at a time.
type Claims struct{ names sync.Map } // each with a channel that is closed when it is free

// Claim lets one request at a time use an idempotency key: the same again waits
// until the first is durable, and then finds what it has made.
func (c *Claims) Claim(user, key string) (release func()) {
	release, _ = c.ClaimWithin(context.Background(), user, key)
	return release
}

// ClaimWithin is Claim, but stops waiting when ctx ends.
func (c *Claims) ClaimWithin(ctx context.Context, user, key string) (release func(), err error) {
	if key == "" {
		return func() {}, nil
	}
	name, mine := user+"\x00"+key, make(chan struct{})
	for {
		other, busy := c.names.LoadOrStore(name, mine)
		if !busy {
			return func() {
				c.names.Delete(name)
				close(mine)
			}, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
