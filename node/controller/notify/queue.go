package notify

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"starling/node/store"
	"starling/scheduling"
)

// Limits for one user, so that nobody delays another's notifications or fills the store.
const (
	maxPending     = 1000
	maxConnections = 4
)

var errTooMany = fmt.Errorf("%d of your notifications were already waiting", maxPending)

// queues has one queue for each user and destination. So a start arrives before its end, and a
// destination that is down is tried once for all that waits for it.
type queues struct {
	perHour int

	mu    sync.Mutex
	users map[string]*user
}

// user is what one user's queues share.
type user struct {
	mails   *rate.Limiter
	pending int
	queues  map[string][]*delivery // by address
}

// destination is the key of a queue.
type destination struct{ user, to string }

// delivery is a notification in a queue. Only the worker's call for that queue changes it, except for delayed.
type delivery struct {
	*store.Notification
	mails     *rate.Limiter      // its user's
	turn      *rate.Reservation  // at that limiter
	reported  string             // the reason for a delay that its session shows
	throttles int                // how often its webhook has asked for a pause
	notBefore scheduling.Instant // the end of the last one
	delayed   bool               // guarded by queues.mu
}

// add queues a notification, unless its user has too many.
func (all *queues) add(n *store.Notification) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	u := all.users[n.User]
	if u == nil {
		u = &user{mails: rate.NewLimiter(rate.Limit(float64(all.perHour)/time.Hour.Seconds()), all.perHour), queues: map[string][]*delivery{}}
		all.users[n.User] = u
	}
	if u.pending >= maxPending {
		return false
	}
	u.pending++
	u.queues[n.To] = append(u.queues[n.To], &delivery{Notification: n, mails: u.mails})
	return true
}

// first returns the head of a queue, or nil.
func (all *queues) first(d destination) *delivery {
	all.mu.Lock()
	defer all.mu.Unlock()
	if u := all.users[d.user]; u != nil && len(u.queues[d.to]) > 0 {
		return u.queues[d.to][0]
	}
	return nil
}

// delay marks the head of a queue as delayed.
func (all *queues) delay(head *delivery) {
	all.mu.Lock()
	defer all.mu.Unlock()
	head.delayed = true
}

// delayRest marks all that wait behind a delayed head, and returns those that weren't marked before.
func (all *queues) delayRest(to destination) (marked []*store.Notification) {
	all.mu.Lock()
	defer all.mu.Unlock()
	u := all.users[to.user]
	if u == nil || len(u.queues[to.to]) == 0 || !u.queues[to.to][0].delayed {
		return nil
	}
	for _, d := range u.queues[to.to] {
		if !d.delayed {
			d.delayed, marked = true, append(marked, d.Notification)
		}
	}
	return marked
}

// pop removes the head of a queue, and reports whether there are more. It forgets the users who have nothing to
// send, and their whole allowance of mails.
func (all *queues) pop(d destination, now time.Time) (more bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	u := all.users[d.user]
	u.pending--
	if u.queues[d.to] = u.queues[d.to][1:]; len(u.queues[d.to]) > 0 {
		return true
	}
	delete(u.queues, d.to)
	maps.DeleteFunc(all.users, func(_ string, u *user) bool {
		return u.pending == 0 && u.mails.TokensAt(now) >= float64(all.perHour)
	})
	return false
}
