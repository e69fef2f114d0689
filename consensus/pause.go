package consensus

import (
	"context"
	"time"
)

// awaitWork waits for work, and then lingers a little for more of it.
func awaitWork(ctx context.Context, wake, hurry <-chan struct{}, linger time.Duration) {
	select {
	case <-wake:
	case <-ctx.Done():
		return
	}
	if linger > 0 {
		sleep(ctx, linger, hurry)
	}
}

// sleep waits, but no longer than the context, or than a token takes to come.
func sleep(ctx context.Context, d time.Duration, early <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-early:
	case <-ctx.Done():
	}
}

// The wait before something that failed is tried again, doubled each time.
const (
	firstRetry = 50 * time.Millisecond
	maxRetry   = 5 * time.Second
)
