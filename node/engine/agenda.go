package engine

import (
	"container/heap"
	"context"
	"time"

	"starling/scheduling"
)

// agenda is what is to be decided at certain times: offers expire, sessions are due,
// leases end. An event is never taken back; when its time comes it looks whether it still
// applies.
type agenda struct {
	events eventHeap
	wake   chan struct{} // holds one token when the earliest event has changed
}

type event struct {
	at scheduling.Instant
	do func(*Tx)
}

func newAgenda() agenda { return agenda{wake: make(chan struct{}, 1)} }

// At has something decided at a time.
func (tx *Tx) At(when scheduling.Instant, do func(*Tx)) {
	a := &tx.engine.agenda
	heap.Push(&a.events, event{when, do})
	if a.events[0].at == when {
		select {
		case a.wake <- struct{}{}:
		default:
		}
	}
}

// Events is how many events are on the agenda.
func (tx *Tx) Events() int { return len(tx.engine.events) }

// Run makes the decisions that are due, until ctx ends.
func (e *Engine) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.wake:
		case <-timer.C:
		}
		timer.Reset(e.doDue())
	}
}

// maxDue bounds how many events are done under one lock.
const maxDue = 256

// doDue does what is due and returns how long nothing will be.
func (e *Engine) doDue() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	defer e.guard()
	for range maxDue {
		if len(e.events) == 0 {
			return time.Hour
		}
		tx := e.begin()
		if first := e.events[0]; first.at > tx.now {
			return first.at.Sub(tx.now).Duration()
		}
		heap.Pop(&e.events).(event).do(tx)
		e.submit(tx)
	}
	return 0
}

// eventHeap orders events by their time.
type eventHeap []event

func (h eventHeap) Len() int           { return len(h) }
func (h eventHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h eventHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *eventHeap) Push(e any)        { *h = append(*h, e.(event)) }
func (h *eventHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	old[len(old)-1] = event{}
	*h = old[:len(old)-1]
	return last
}
