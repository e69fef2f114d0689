package transfer

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

// Retry says how a transfer goes on after a failure.
type Retry struct {
	// Temporary reports whether an error may be gone at the next try.
	Temporary func(error) bool
	// Tries is how often in a row it may fail without progress; 0: for ever.
	Tries int
	// MinBackoff and MaxBackoff bound the pause between tries, which doubles.
	MinBackoff, MaxBackoff time.Duration
}

// Do calls try until it succeeds, and returns its last error. Progress starts the count and the
// pauses afresh.
func (r Retry) Do(ctx context.Context, try func() (progress bool, err error)) error {
	backoff := r.MinBackoff
	for failures := 1; ; failures++ {
		progress, err := try()
		if err == nil || ctx.Err() != nil || !r.Temporary(err) {
			return err
		}
		if progress {
			failures, backoff = 1, r.MinBackoff
		}
		if failures == r.Tries {
			return err
		}
		pause := backoff - rand.N(backoff/2+1)
		if busy := (busyError{}); errors.As(err, &busy) {
			pause = max(pause, busy.after)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
		backoff = min(2*backoff, r.MaxBackoff)
	}
}
