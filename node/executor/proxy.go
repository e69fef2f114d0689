package executor

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"starling/api/despatch"
	"starling/federation/outbound"
)

// refusedFiles are the results of an attempt that a proxy doesn't let through. They wait until its operator has mended it.
type refusedFiles struct {
	cancelled atomic.Bool // a cancelled job doesn't wait

	mu     sync.Mutex
	count  int
	reason string
}

func isProxyRefusal(err error) bool {
	p, is := errors.AsType[*despatch.Problem](err)
	return is && p.FromProxy && !outbound.Temporary(p.Status)
}

// why is "" if no file waits.
func (r *refusedFiles) why() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.count == 0 {
		return ""
	}
	return r.reason
}

func (r *refusedFiles) hasWaited() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reason != ""
}

// add reports whether the reason is new.
func (r *refusedFiles) add(reason string) (isNew bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count++
	isNew = reason != r.reason
	r.reason = reason
	return isNew
}

func (r *refusedFiles) remove() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count--
}

// awaitProxy returns the test by which the upload of one result goes on after a proxy's refusal. Call done when the upload
// has ended. Only an upload within an attempt's work waits.
func awaitProxy(work context.Context) (waits func(error) bool, done func()) {
	a, isAttempt := work.Value(attemptKey{}).(*attempt)
	isCounted := false
	waits = func(err error) bool {
		if !isAttempt || !isProxyRefusal(err) || a.refused.cancelled.Load() {
			return false
		}
		if !isCounted && a.refused.add(err.Error()) {
			a.log.Warn("results can't be sent; they wait here", "error", err)
			Reporter(a.outbox.put).Log(despatch.ActionSave, "the results wait at the executor: "+err.Error())
		}
		isCounted = true
		return true
	}
	return waits, func() {
		if isCounted {
			a.refused.remove()
		}
	}
}
