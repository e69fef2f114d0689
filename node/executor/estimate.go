package executor

import (
	"context"
	"sync"
	"time"

	"starling/api/despatch"
)

// Estimator is a Backend that can ask its batch system when a job would start. It is asked if
// its registration has Estimates.
type Estimator interface {
	Backend
	// Estimate returns the zero value if it doesn't know. A user is waiting for it.
	Estimate(ctx context.Context, shape despatch.Shape) despatch.Estimate
}

// estimateTimeout is how long a batch system may take for an estimate. The node waits less, but
// keeps a late answer for the next request.
const estimateTimeout = 10 * time.Second

// estimate answers the node's shapes until ctx is done.
func (e *Executor) estimate(ctx context.Context) {
	var estimates []despatch.Estimate
	for retry := e.Timing.retries(); ctx.Err() == nil; {
		if !e.estimating.Load() { // the node is of an earlier release, but may be upgraded
			retry.Wait(ctx)
			continue
		}
		asked := time.Now()
		asking, cancel := context.WithTimeout(ctx, e.Timing.Poll+e.Timing.Answer)
		shapes, err := e.Client.Estimate(asking, *e.id.Load(), estimates, e.Timing.Poll)
		cancel()
		if estimates = e.estimateAll(ctx, shapes); err != nil || len(shapes) == 0 && time.Since(asked) < e.Timing.Poll/2 {
			retry.Wait(ctx) // poll deals with trouble
			continue
		}
		retry.Reset()
	}
}

func (e *Executor) estimateAll(ctx context.Context, shapes []despatch.Shape) []despatch.Estimate {
	ctx, cancel := context.WithTimeout(ctx, estimateTimeout)
	defer cancel()
	estimates := make([]despatch.Estimate, len(shapes))
	var all sync.WaitGroup
	for i, shape := range shapes {
		all.Go(func() {
			estimates[i] = e.estimator.Estimate(ctx, shape)
			estimates[i].ID = shape.ID
		})
	}
	all.Wait()
	return estimates
}
