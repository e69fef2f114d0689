package notify

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"starling/node/store"
)

// Limits for one user, so that nobody delays another's notifications or fills the store.
const (
	maxPending     = 1000
	maxConnections = 4
)

var errTooMany = fmt.Errorf("%d of your notifications were waiting already", maxPending)

// queues has one queue for each user and destination. So a start arrives before its end, and a
// destination that is down is tried once for all that waits for it.
type queues struct {
	perHour int

	mu    sync.Mutex
	users map[string]*user
}

// user is what one user's queues share.
type user struct {
	mails       *rate.Limiter
	connections chan struct{} // a semaphore
	// The rest is guarded by queues.mu.
	pending int
	queues  map[string]*queue // by destination
}

// queue has one goroutine, for as long as it isn't empty.
type queue struct {
	*user
	to      string
	waiting []*store.Notification
}

// add queues a notification. It returns the queue if that is new, and needs its goroutine.
func (all *queues) add(n *store.Notification) (*queue, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	u := all.users[n.User]
	if u == nil {
		u = &user{
			mails:       rate.NewLimiter(rate.Limit(float64(all.perHour)/time.Hour.Seconds()), all.perHour),
			connections: make(chan struct{}, maxConnections), queues: map[string]*queue{},
		}
		all.users[n.User] = u
	}
	if u.pending >= maxPending {
		return nil, errTooMany
	}
	u.pending++
	if q := u.queues[n.To]; q != nil {
		q.waiting = append(q.waiting, n)
		return nil, nil
	}
	u.queues[n.To] = &queue{user: u, to: n.To, waiting: []*store.Notification{n}}
	return u.queues[n.To], nil
}

// next takes the first notification of a queue. Nil ends the queue.
func (all *queues) next(q *queue) *store.Notification {
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(q.waiting) == 0 {
		delete(q.queues, q.to)
		return nil
	}
	n := q.waiting[0]
	q.waiting[0], q.waiting = nil, q.waiting[1:]
	return n
}

// done frees the place of a notification that next has returned.
func (all *queues) done(q *queue) {
	all.mu.Lock()
	defer all.mu.Unlock()
	q.pending--
}

// forgetIdle drops the users who have nothing to send, and their whole allowance of mails.
func (all *queues) forgetIdle(now time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.DeleteFunc(all.users, func(_ string, u *user) bool {
		return len(u.queues) == 0 && u.mails.TokensAt(now) >= float64(all.perHour)
	})
}
