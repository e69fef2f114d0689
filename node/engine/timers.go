package engine

import (
	"container/heap"
	"context"
	"time"

	"starling/scheduling"
)

// timer is a transaction that runs at a time: an offer expires, a session is due, a lease ends.
type timer struct {
	at scheduling.Instant
	do func(*Tx)
}

// At sets a timer. It can't be cancelled, so do must check whether it still applies.
func (tx *Tx) At(when scheduling.Instant, do func(*Tx)) {
	e := tx.engine
	heap.Push(&e.timers, timer{when, do})
	if e.timers[0].at == when {
		select {
		case e.wake <- struct{}{}:
		default:
		}
	}
}

// Timers is how many timers are pending.
func (tx *Tx) Timers() int { return len(tx.engine.timers) }

// Run fires the timers, until ctx ends.
func (e *Engine) Run(ctx context.Context) {
	next := time.NewTimer(0)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.wake:
		case <-next.C:
		}
		next.Reset(e.fireDue())
	}
}

// maxDue bounds how many timers fire under one lock.
const maxDue = 256

// fireDue fires the timers that are due, and returns the time until the next.
func (e *Engine) fireDue() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	defer e.guard()
	for range maxDue {
		if len(e.timers) == 0 {
			return time.Hour
		}
		tx := e.begin()
		if first := e.timers[0]; first.at > tx.now {
			return first.at.Sub(tx.now).Duration()
		}
		heap.Pop(&e.timers).(timer).do(tx)
		e.submit(tx)
	}
	return 0
}

// timerHeap orders timers by their time.
type timerHeap []timer

func (h timerHeap) Len() int           { return len(h) }
func (h timerHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h timerHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *timerHeap) Push(e any)        { *h = append(*h, e.(timer)) }
func (h *timerHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	old[len(old)-1] = timer{}
	*h = old[:len(old)-1]
	return last
}
