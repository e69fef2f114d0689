package executor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"starling/api/despatch"
	"starling/node/data/shared"
)

// Executor runs a node's despatches with a backend.
type Executor struct {
	Options
	spool *spool
	slots chan struct{} // one for each attempt that may run

	id         atomic.Pointer[string] // as which the node knows us; nil before it does
	speaks     *protocol
	registered chan struct{}       // closed when it first does
	lost       chan struct{}       // asks for a registration at once
	changed    chan struct{}       // has a token when there is another to make
	surveyor   Surveyor            // says what it is; nil: it stays as it is
	estimator  Estimator           // nil: it estimates no starts
	estimating atomic.Bool         // the node wants estimates
	heard      atomic.Int64        // when a poll was last answered, Unix nanoseconds
	more       chan struct{}       // calls for another to ask beside poll
	taking     *semaphore.Weighted // each poller holds one while it asks for work and takes it up; a recount holds all
	doubtful   atomic.Bool         // whether an answer to that got lost, and perhaps work with it

	probes    probes
	directory directory

	asking context.Context // of the requests for work
	noMore context.CancelFunc

	mu        sync.Mutex
	attempts  map[string]*attempt // by historyRef
	performed sync.WaitGroup
}

// New makes an executor. It does nothing before Run.
func New(o Options) (*Executor, error) {
	o = o.withDefaults()
	spool, err := openSpool(o.Spool)
	if err != nil {
		return nil, fmt.Errorf("open the spool of executor %s: %w", o.Registration.Name, err)
	}
	o.Logger = o.Logger.With("executor", o.Registration.Name)
	o.Registration.SetsUp = true
	o.Registration.Protocol = cmp.Or(o.Registration.Protocol, despatch.Protocol)
	speaks := new(protocol)
	surveyor, _ := o.Backend.(Surveyor)
	estimator, _ := o.Backend.(Estimator)
	prober, _ := o.Backend.(Prober)
	monitored, _ := o.Backend.(Monitored)
	if o.SendFiles {
		o.Backend = &courier{Backend: o.Backend, client: o.Client, timing: o.Timing, log: o.Logger, speaks: speaks}
	}
	e := &Executor{
		Options:    o,
		spool:      spool,
		slots:      make(chan struct{}, o.Attempts),
		registered: make(chan struct{}),
		lost:       make(chan struct{}, 1),
		changed:    make(chan struct{}, 1),
		surveyor:   surveyor,
		estimator:  estimator,
		probes:     probes{backend: prober, lock: make(chan struct{}, 1)},
		more:       make(chan struct{}),
		taking:     semaphore.NewWeighted(int64(o.Pollers)),
		attempts:   map[string]*attempt{},
		speaks:     speaks,
	}
	if s := o.Registration.Shared; s != nil {
		e.directory.monitor = shared.NewMonitor(s.Directory, s.Marker, o.ReadMarker)
	}
	if monitored != nil {
		e.directory.own = monitored.Monitor()
	}
	e.asking, e.noMore = context.WithCancel(context.Background())
	return e, nil
}

// Finish makes Run ask for no more work, and return once what it has is done
// and reported.
func (e *Executor) Finish() { e.noMore() }

// Running is how many attempts the executor has, those included that only wait
// for the answer to their last report.
func (e *Executor) Running() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.attempts)
}

// Registered returns a channel that is closed once the node knows the executor.
func (e *Executor) Registered() <-chan struct{} { return e.registered }

// Run works until ctx is done, or it has finished after Finish, and returns when
// everything it started has ended. When ctx is done, work that can go on without
// the executor does. It returns an error only when it couldn't begin.
func (e *Executor) Run(ctx context.Context) error {
	if err := e.resume(ctx); err != nil {
		return fmt.Errorf("resume the work of executor %s: %w", e.Registration.Name, err)
	}
	defer context.AfterFunc(ctx, e.noMore)()
	var registering, polls sync.WaitGroup
	known, unknown := context.WithCancel(ctx)
	registering.Go(func() { e.keepRegistered(known) })
	if e.directory.monitor != nil || e.directory.own != nil {
		registering.Go(func() { e.watchDirectory(known) })
	}
	if e.directory.monitor != nil {
		registering.Go(func() { e.tryDirectory(known) })
	}
	if e.surveyor != nil {
		registering.Go(func() { e.surveyor.Survey(known, e.amend) })
	}
	select {
	case <-e.registered:
		polls.Go(func() { e.poll(ctx) })
		if e.estimator != nil && e.registration().Estimates {
			polls.Go(func() { e.estimate(e.asking) })
		}
		for range e.Pollers - 1 {
			polls.Go(func() { e.join(ctx) })
		}
	case <-e.asking.Done():
	}
	polls.Wait()
	if e.SignsOff {
		unknown() // a registration would take it back
		registering.Wait()
		e.signOff()
	}
	e.performed.Wait()
	unknown()
	registering.Wait()
	return nil
}

// resume takes up what an earlier life has left: unanswered completions from
// the spool, work that the backend has found again, and attempts of which only
// the spool knows, which are lost.
func (e *Executor) resume(ctx context.Context) error {
	records, err := e.spool.load(e.Logger)
	if err != nil {
		return err
	}
	adopted, err := e.Backend.Adopt(ctx)
	for retry := e.Timing.retries(); shared.IsTransient(err) && retry.Wait(ctx); {
		logRetry(e.Logger, retry, "running jobs can't be found; retrying", err)
		adopted, err = e.Backend.Adopt(ctx)
	}
	if err != nil {
		return err
	}
	for _, d := range adopted {
		record := records[d.HistoryRef]
		delete(records, d.HistoryRef)
		e.begin(ctx, d, record, func() {})
	}
	for _, record := range records {
		e.begin(ctx, &record.Despatch, record.orLost(), func() {})
	}
	return nil
}

// begin performs an attempt in the background; record is what the spool knows
// of it, and free is called at the end. A despatch that is being performed
// already is ignored.
func (e *Executor) begin(ctx context.Context, d *despatch.Despatch, record *record, free func()) {
	a := newAttempt(e, d, record)
	e.mu.Lock()
	a.holders = e.holdersOf(d.Storage)
	running := e.attempts[d.HistoryRef]
	if running == nil || running.despatch.Fence < d.Fence {
		e.attempts[d.HistoryRef] = a
	}
	e.mu.Unlock()
	if running != nil && running.despatch.Fence >= d.Fence {
		free()
		e.Logger.Warn("despatched again what is running", "ref", d.HistoryRef, "fence", d.Fence)
		return
	}
	e.performed.Go(func() {
		defer free()
		defer e.end(a)
		if running != nil {
			running.stop(ErrRefused)
			<-running.done
		}
		a.perform(ctx)
	})
}

// holdersOf returns the done channels of the attempts that have any of this kept storage. The caller holds mu.
func (e *Executor) holdersOf(storage []despatch.Storage) (holders []<-chan struct{}) {
	for _, wanted := range storage {
		if !wanted.Kept() {
			continue
		}
		for _, a := range e.attempts {
			if slices.ContainsFunc(a.despatch.Storage, func(s despatch.Storage) bool { return s.ID == wanted.ID }) {
				holders = append(holders, a.done)
			}
		}
	}
	return holders
}

func (e *Executor) end(a *attempt) {
	e.mu.Lock()
	if e.attempts[a.despatch.HistoryRef] == a {
		delete(e.attempts, a.despatch.HistoryRef)
	}
	e.mu.Unlock()
	close(a.done)
}
