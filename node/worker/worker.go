// Package worker runs a node's background work. The work is a function of a key: it reads the current
// state, does what is due, and may be called again at any time. node/DESIGN.md gives the reasons.
package worker

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/google/btree"
	"github.com/prometheus/client_golang/prometheus"

	"starling/federation/backoff"
)

// Options configure a Worker.
type Options[K comparable] struct {
	// Name labels the metrics, which are registered with Metrics unless that is nil.
	Name    string
	Metrics prometheus.Registerer
	// MaxCalls limits concurrent calls, and MaxPerGroup those for the keys of one Group, such as a user's. 0 is no limit.
	MaxCalls, MaxPerGroup int
	Group                 func(K) string
	// Pause is the least time between two calls for one key, however often it is added.
	Pause time.Duration
	// Retry is the back-off of a key whose call returns an error: by default from a second to a minute. Adding the
	// key doesn't shorten it. The worker counts errors, and leaves it to the function to report them.
	Retry backoff.Backoff
	// OnPanic is told of a call that has panicked, which then counts as failed. Without it, the panic ends the process.
	OnPanic func(*Panic)
}

// A Worker calls a function for the keys that are added, in order, and never twice at a time for one key.
// Adding never waits, so it is safe in a transaction and in Tx.OnDurable.
type Worker[K comparable] struct {
	do      func(context.Context, K) error
	options Options[K]
	metrics metrics
	wake    chan struct{} // has a token when Run has something new to look at

	mu      sync.Mutex
	items   map[K]*item[K] // each is delayed, queued or running
	delayed *btree.BTreeG[*item[K]]
	queue   queue[K]
	serial  uint64
}

type item[K comparable] struct {
	key       K
	due       time.Time // of the next call; zero: none is wanted
	notBefore time.Time // the end of its pause or back-off
	serial    uint64    // orders items of the same time
	active    bool      // queued or running
	retry     backoff.Backoff
}

// at is when a delayed item is queued, or forgotten if no call is wanted.
func (it *item[K]) at() time.Time {
	if it.due.After(it.notBefore) {
		return it.due
	}
	return it.notBefore
}

// New returns a worker. It takes keys at once, and Run makes the calls.
func New[K comparable](do func(context.Context, K) error, o Options[K]) *Worker[K] {
	o.Retry = cmp.Or(o.Retry, backoff.Backoff{Min: time.Second, Max: time.Minute})
	return &Worker[K]{
		do: do, options: o, metrics: newMetrics(o.Name, o.Metrics), wake: make(chan struct{}, 1),
		items: map[K]*item[K]{}, queue: newQueue(o),
		delayed: btree.NewG(8, func(a, b *item[K]) bool {
			return cmp.Or(a.at().Compare(b.at()), cmp.Compare(a.serial, b.serial)) < 0
		}),
	}
}

// Add asks for a call. If one is running for the key, another follows it.
func (w *Worker[K]) Add(key K) { w.AddAfter(key, 0) }

// AddAfter asks for a call after a delay at the latest. The next call to begin serves all requests for its key, so a
// function that is called before its time must ask again.
func (w *Worker[K]) AddAfter(key K, delay time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	it, due := w.items[key], time.Now().Add(max(0, delay))
	if it == nil {
		it = &item[K]{key: key, retry: w.options.Retry}
		w.items[key] = it
	}
	switch {
	case !it.due.IsZero() && !it.due.After(due):
	case it.active:
		it.due = due
	default:
		w.delayed.Delete(it)
		it.due = due
		w.delay(it)
	}
}

func (w *Worker[K]) delay(it *item[K]) {
	w.serial++
	it.serial, it.active = w.serial, false
	w.delayed.ReplaceOrInsert(it)
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run makes the calls until ctx ends, and then waits for those that are running.
func (w *Worker[K]) Run(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for ctx.Err() == nil {
		ready, next := w.takeReady()
		for _, it := range ready {
			calls.Go(func() { w.call(ctx, it) })
		}
		select {
		case <-ctx.Done():
		case <-w.wake:
		case <-next:
		}
	}
}

// takeReady returns the items to call now, and a timer for the first delayed one, if there is any.
func (w *Worker[K]) takeReady() (ready []*item[K], next <-chan time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for it, found := w.delayed.Min(); found; it, found = w.delayed.Min() {
		if wait := time.Until(it.at()); wait > 0 {
			next = time.After(wait)
			break
		}
		if w.delayed.DeleteMin(); it.due.IsZero() {
			delete(w.items, it.key)
			continue
		}
		it.active = true
		w.queue.push(it.key)
		w.metrics.queued.Inc()
	}
	for _, key := range w.queue.take() {
		it := w.items[key]
		it.due, ready = time.Time{}, append(ready, it)
		w.metrics.queued.Dec()
	}
	return ready, next
}

// try calls the function, and turns its panic into an error.
func (w *Worker[K]) try(ctx context.Context, key K) (err error) {
	p := Catch(func() { err = w.do(ctx, key) })
	if p == nil {
		return err
	}
	if w.options.OnPanic == nil {
		panic(p)
	}
	w.options.OnPanic(p)
	return p
}

func (w *Worker[K]) call(ctx context.Context, it *item[K]) {
	err := w.metrics.measure(func() error { return w.try(ctx, it.key) })

	w.mu.Lock()
	defer w.mu.Unlock()
	now, pause := time.Now(), w.options.Pause
	if err != nil {
		it.due, pause = now, max(pause, it.retry.Next())
	} else {
		it.retry.Reset()
	}
	it.notBefore = now.Add(pause)
	w.queue.done(it.key)
	w.delay(it)
}
