package skaha

import (
	"net/http"
	"starling/federation/outbound"
	"sync"
	"time"
)

// purpose is what a request is for. The platform answers 503 with Retry-After whenever a service
// behind it is missing, so a refusal says little about requests for other purposes.
type purpose int

const (
	toList   purpose = iota // sessions, and to find the service
	toCancel                // a session, with the list that this needs
	toRemove                // one that has ended, likewise
	toSubmit
	toRenew
	toDescribe // sizes and images
	toMeasure  // the load
	toExplain  // events and logs
)

// maxRest is the longest time for which the platform is left alone when it asks for that.
const maxRest = 5 * time.Minute

// rests are the pauses that the platform has asked for.
type rests struct {
	mu  sync.Mutex
	all map[purpose]rest
}

type rest struct {
	until time.Time
	cause *refusal
}

// check returns the refusal that still holds for a purpose, or nil. A platform that can't even list
// sessions is busy as a whole, and gets only cancels, which lighten its load.
func (r *rests) check(p purpose, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if own := r.all[p]; now.Before(own.until) {
		return own.cause
	}
	if whole := r.all[toList]; p != toCancel && now.Before(whole.until) {
		return whole.cause
	}
	return nil
}

// note records the Retry-After of a refusal.
func (r *rests) note(p purpose, now time.Time, h http.Header, why *refusal) {
	wait, _ := outbound.RetryAfter(h, now)
	if wait == 0 || !outbound.Temporary(why.status) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[purpose]rest{}
	}
	r.all[p] = rest{now.Add(min(wait, maxRest)), why}
}
