// Package engine runs a node's transactions, one at a time.
//
// A transaction is a function that gets a Tx. It runs in memory, under the engine's one
// lock, and takes microseconds: it must not wait for anything. Only through its Tx can it
// change sessions, record commands, store rows and set timers, so that nothing changes
// outside of a transaction.
//
// What a transaction changed is submitted to the session store as one write, while the lock
// is still held: writes reach the disk in the order of the transactions. Do waits for the
// disk, without the lock, so that nothing is answered that a crash could take back.
package engine

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/entries"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/strikes"
	"starling/scheduling"
)

// Outbox takes commands for the record in the transaction of the change that caused them.
type Outbox interface {
	Append(tx *bbolt.Tx, commands ...accounting.Command) (entries.Sequence, error)
}

// Options is what an engine needs.
type Options struct {
	Store   *store.Store
	Outbox  Outbox
	Log     *slog.Logger
	Now     func() time.Time      // must not run backwards
	Metrics prometheus.Registerer // may be nil
	// Strict makes a broken invariant a panic. Otherwise it is logged and counted.
	Strict bool
	// Blame is told for which job a transaction has panicked, or zero, before the process ends. It may be nil.
	Blame func(strikes.Suspect)
}

// Engine runs transactions. It is safe for concurrent use.
type Engine struct {
	options    Options
	changed    []func(tx *Tx, was, is *store.Session)
	rewritten  func(tx *Tx, was, is *store.Session) // may be nil
	crash      func(reason any, stack []byte)
	violations violations
	wake       chan struct{} // holds one token when the earliest timer has changed

	uncommittedSets sync.Map // of *store.OfferSet, by ID

	mu       sync.Mutex                       // guards what follows, and every State
	live     map[identity.UUID]*store.Session // without those that are paged out
	timers   timerHeap
	suspects suspects
	paging
}

// New returns an engine that knows of no sessions yet: Tx.Restore adds those of the store.
func New(options Options) *Engine {
	return &Engine{
		options: options, crash: crash, live: map[identity.UUID]*store.Session{}, wake: make(chan struct{}, 1),
		paging: paging{pagedOut: map[identity.UUID]scheduling.Instant{}}, violations: newViolations(options.Metrics),
	}
}

// OnChange has a function called for every change of a session, within the transaction that
// makes it: was is nil for a new one. It is called before the first transaction.
func (e *Engine) OnChange(changed func(tx *Tx, was, is *store.Session)) {
	e.changed = append(e.changed, changed)
}

// OnRewrite sets the function that observes Tx.Rewrite. It is called before the first transaction.
func (e *Engine) OnRewrite(rewritten func(tx *Tx, was, is *store.Session)) { e.rewritten = rewritten }

// OnCrash replaces what happens when a transaction panics, which is that the process ends.
func (e *Engine) OnCrash(crash func(reason any, stack []byte)) { e.crash = crash }

// Now is the time of the node.
func (e *Engine) Now() scheduling.Instant { return scheduling.InstantOf(e.options.Now()) }

// Do runs a transaction and waits until it, and every one before it, is durable.
//
// If the function returns an error, nothing is written and Do returns the error at once. There
// is no rollback of memory, so the function must check first and change afterwards. An error
// after a change is a bug and is treated like a panic: the node restarts from the disk.
func (e *Engine) Do(ctx context.Context, run func(*Tx) error) error {
	var refused error
	ticket := e.Decide(func(tx *Tx) {
		e.suspects.onBehalf = jobOf(ctx)
		if refused = run(tx); refused != nil && tx.hasWrites() {
			panic(fmt.Errorf("a transaction made changes and then returned an error: %w", refused))
		}
	})
	if refused != nil {
		return refused
	}
	if ticket == nil { // its answer may rely on transactions that are not durable yet
		return e.Settle(ctx)
	}
	return Wait(ctx, ticket)
}

// Decide runs a transaction and returns before it is durable. The ticket is nil where
// nothing changed, which is as good as written.
func (e *Engine) Decide(run func(*Tx)) *store.Ticket {
	e.mu.Lock()
	defer e.mu.Unlock()
	defer e.guard()
	tx := e.begin()
	run(tx)
	return e.submit(tx)
}

// Settle waits until every earlier transaction is durable, so that what is
// stored can be relied on.
func (e *Engine) Settle(ctx context.Context) error {
	return Wait(ctx, e.options.Store.Submit(func(*store.Tx) error { return nil }, nil))
}

// Writable refuses at once while the disk takes no writes.
func (e *Engine) Writable() error {
	if err := e.options.Store.Failed(); err != nil {
		return problem.Unavailable(err)
	}
	return nil
}

// Wait waits for a write, as a part of the request that it is for.
func Wait(ctx context.Context, ticket *store.Ticket) error {
	_, span := tracing.Start(ctx, "commit")
	defer span.End()
	err := problem.OfStore(ticket.Wait())
	span.FailWith(err)
	return err
}

// guard ends the process when a transaction panics. A server recovers from the panics of its
// handlers, but this one leaves the state changed by half, and nothing would be right any
// more. What is on the disk is right, and is read when the process is started again.
func (e *Engine) guard() {
	reason := recover()
	if reason == nil {
		return
	}
	culprit, log := e.culprit(), e.options.Log
	if !culprit.Job.IsZero() {
		log = log.With("session", culprit.Job.String())
	}
	log.Error("a transaction has failed: the process ends, and goes on from the disk when it is started again", "reason", reason)
	if e.options.Blame != nil {
		e.options.Blame(culprit)
	}
	e.crash(reason, debug.Stack())
}

// crash ends the process: nobody recovers from a panic in a goroutine of its own.
func crash(reason any, stack []byte) {
	go panic(fmt.Sprintf("a transaction has failed: %v\n%s", reason, stack))
	select {}
}

// State is what a part of the node keeps in memory beside the sessions. It can be reached
// within a transaction only.
type State[t any] struct{ value t }

// In returns the state.
func (s *State[t]) In(*Tx) *t { return &s.value }
