package booking

import (
	"slices"

	"starling/node/engine"
	"starling/node/store"
)

// Waiter is a poll that is held back until there is work for its executor.
type Waiter struct {
	Executor *Executor
	Given    chan Handover // takes one; closed: look again
}

// Handover is an attempt that was opened for a waiter.
type Handover struct {
	Session *store.Session
	Ticket  *store.Ticket
	Rank    int // of the machine, if the session has several
}

// Wait lets a poll wait for its turn.
func (p *Pool) Wait(_ *engine.Tx, e *Executor) *Waiter {
	w := &Waiter{Executor: e, Given: make(chan Handover, 1)}
	p.Waiters = append(p.Waiters, w)
	return w
}

// Leave ends a poll's waiting. False means that it has its answer already.
func (p *Pool) Leave(_ *engine.Tx, w *Waiter) bool {
	i := slices.Index(p.Waiters, w)
	if i < 0 {
		return false
	}
	p.Waiters = slices.Delete(p.Waiters, i, i+1)
	return true
}

// Scatter lets every poll that waits look again.
func (p *Pool) Scatter(*engine.Tx) {
	for _, w := range p.Waiters {
		close(w.Given)
	}
	p.Waiters = nil
}

// Idle lists the pools in which polls wait.
func (svc *Service) Idle(tx *engine.Tx) (pools []*Pool) {
	for _, p := range svc.PoolsInOrder(tx) {
		if len(p.Waiters) > 0 {
			pools = append(pools, p)
		}
	}
	return pools
}
