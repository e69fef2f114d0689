// Package backoff spaces out retries and polls with delays that double up to a limit.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"
)

// Backoff is a sequence of delays that starts at Min and doubles up to Max. It is not safe for
// concurrent use.
type Backoff struct {
	Min, Max time.Duration
	// Jitter shortens each delay by up to half, so that clients that failed together don't
	// retry together.
	Jitter bool

	taken int
}

// Peek returns the next delay, without jitter.
func (b *Backoff) Peek() time.Duration { return Delay(b.Min, b.Max, b.taken) }

// Next returns the next delay, and doubles the one after it.
func (b *Backoff) Next() time.Duration {
	d := b.Peek()
	b.taken++
	if b.Jitter {
		d -= rand.N(d/2 + 1)
	}
	return d
}

// Wait sleeps for the next delay. It returns false if ctx ends first.
func (b *Backoff) Wait(ctx context.Context) bool { return Sleep(ctx, b.Next()) }

// Retries returns the number of delays since the last Reset.
func (b *Backoff) Retries() int { return b.taken }

// Reset starts again at Min.
func (b *Backoff) Reset() { b.taken = 0 }

// Delay returns first, doubled n times up to limit. It is for callers that store a count of failures.
func Delay[D ~int64](first, limit D, n int) D {
	switch {
	case n <= 0:
		return first
	case first > limit>>n:
		return limit
	}
	return first << n
}

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool { return SleepOrWake(ctx, d, nil) }

// SleepOrWake is Sleep that also ends, with true, when it receives from wake.
func SleepOrWake(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
		return false
	}
	return true
}
