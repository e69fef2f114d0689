//go:build linux

package slurm

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"starling/federation/backoff"
)

// DefaultCallsPerMinute is what Slurm's own rate limit gives a user by default.
const DefaultCallsPerMinute = 120

// newLimiter allows at most so many calls in any minute, a sixth of them at once.
func newLimiter(perMinute int) *rate.Limiter {
	burst := max(1, perMinute/6)
	return rate.NewLimiter(rate.Limit(float64(max(1, perMinute-burst))/60), burst)
}

// gathering is how long a batch waits for more callers. Under load the limiter makes it longer.
const gathering = 20 * time.Millisecond

// batcher makes one call for all who want one at about the same time. The call begins after
// each of them has asked, so its result is never older than the question.
type batcher[Result any] struct {
	mu   sync.Mutex
	open *call[Result]
}

type call[Result any] struct {
	args      []string
	done      chan struct{}
	result    Result
	err       error
	abandoned bool // its first caller gave up, so the others need another
}

// do adds arguments to the next call, and returns the result. The first caller waits for the
// call's turn, and makes it for all.
func (b *batcher[Result]) do(ctx context.Context, args []string, turn func(context.Context) error, run func(context.Context, []string) (Result, error)) (none Result, err error) {
	for {
		c, first := b.join(args)
		if first {
			backoff.Sleep(ctx, gathering)
			c.err = turn(ctx)
			b.mu.Lock()
			if b.open == c {
				b.open = nil
			}
			b.mu.Unlock()
			if c.err == nil {
				c.result, c.err = run(ctx, c.args)
			}
			c.abandoned = c.err != nil && ctx.Err() != nil
			close(c.done)
			return c.result, c.err
		}
		select {
		case <-c.done:
			if !c.abandoned {
				return c.result, c.err
			}
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
}

// maxBatch bounds the arguments of a call. scancel takes some milliseconds for each job.
const maxBatch = 1000

func (b *batcher[Result]) join(args []string) (c *call[Result], first bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if first = b.open == nil || len(b.open.args) >= maxBatch; first {
		b.open = &call[Result]{done: make(chan struct{})}
	}
	b.open.args = append(b.open.args, args...)
	return b.open, first
}
