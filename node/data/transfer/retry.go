package transfer

import (
	"context"
	"errors"
	"time"

	"starling/federation/backoff"
)

// Retry says how a transfer goes on after a failure.
type Retry struct {
	// Temporary reports whether an error may be gone at the next try.
	Temporary func(error) bool
	// Tries is how often in a row it may fail without progress; 0: for ever.
	Tries int
	// MinBackoff and MaxBackoff bound the pause between tries, which doubles.
	MinBackoff, MaxBackoff time.Duration
	// Postponed, if not nil, returns the pause after an error that doesn't count as a failure, and otherwise 0.
	Postponed func(error) time.Duration
}

// Do calls try until it succeeds, and returns its last error. Progress starts the count and the
// pauses afresh.
func (r Retry) Do(ctx context.Context, try func() (progress bool, err error)) error {
	delays := backoff.Backoff{Min: r.MinBackoff, Max: r.MaxBackoff, Jitter: true}
	for failures := 1; ; failures++ {
		progress, err := try()
		if err == nil || ctx.Err() != nil || !r.Temporary(err) {
			return err
		}
		if progress {
			failures = 1
			delays.Reset()
		}
		pause := delays.Next()
		if r.Postponed != nil {
			if asked := r.Postponed(err); asked > 0 {
				pause, failures = min(asked, longestPause), failures-1
			}
		}
		if r.Tries > 0 && failures == r.Tries {
			return err
		}
		if busy := (busyError{}); errors.As(err, &busy) {
			pause = max(pause, busy.after)
		}
		if !backoff.Sleep(ctx, pause) {
			return err
		}
	}
}
