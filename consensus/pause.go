package consensus

import (
	"context"
	"time"

	"starling/federation/backoff"
)

// awaitWork waits for work, and then lingers a little for more of it.
func awaitWork(ctx context.Context, wake, hurry <-chan struct{}, linger time.Duration) {
	select {
	case <-wake:
	case <-ctx.Done():
		return
	}
	if linger > 0 {
		backoff.SleepOrWake(ctx, linger, hurry)
	}
}

// The bounds of the back-off after a failure.
const (
	firstRetry = 50 * time.Millisecond
	maxRetry   = 5 * time.Second
)
