package batch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"sync"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/work"
)

// Backend runs jobs. It is an executor.Backend; what it shares with others of its kind is its
// Area's.
type Backend struct {
	Options
	*work.Area
	mark    string          // is in the names of this executor's jobs, and of nobody else's
	monitor *shared.Monitor // of Root; nil without WatchRoot
	poller  *poller
	lines   lines
	room    Room   // as it is registered
	trouble string // that is registered since the system couldn't say what it has
	end     context.CancelFunc
	tasks   sync.WaitGroup
}

// New begins to ask the system for its jobs, and to remove what has been kept long enough.
// Close ends that. The system needn't be there yet.
func New(o Options) (*Backend, error) {
	o = o.withDefaults()
	if err := os.MkdirAll(o.Root, 0o700); err != nil {
		return nil, fmt.Errorf("create the directory for jobs: %w", err)
	}
	instance, err := executor.Instance(o.Root)
	if err != nil {
		return nil, fmt.Errorf("tell this executor's jobs apart from others: %w", err)
	}
	options := work.Options{
		Root: o.Root, Shared: o.Attempts, Stager: o.Stager, Home: o.Home, Unbooked: o.Unbooked, Retention: o.Retention, Look: o.Timing.Look, Logger: o.Logger,
		Python: o.Python, Elsewhere: true, Secret: secretOf(o, instance),
	}
	if system, is := o.System.(Copier); is {
		options.Copy = system.Copy
	}
	if system, is := o.System.(Carrier); is && system.HasCopies() {
		options.UseInCache = system.UseInCache
	}
	area, err := work.Open(options)
	if err != nil {
		return nil, err
	}
	o.Root = area.Root
	ctx, end := context.WithCancel(context.Background())
	b := &Backend{Options: o, Area: area, mark: short(instance), poller: newPoller(o), end: end}
	if o.WatchRoot {
		b.monitor = executor.MonitorInstance(o.Root, instance)
	}
	b.tasks.Go(func() { b.poller.run(ctx) })
	b.tasks.Go(func() { b.tidy(ctx) })
	if w, is := o.System.(Watcher); is {
		b.tasks.Go(func() { w.Watch(ctx, b.poller.hurry) })
	}
	return b, nil
}

// Close lets go of everything; jobs go on. Call it when the executor's Run has returned.
func (b *Backend) Close() {
	b.end()
	b.tasks.Wait()
	b.Area.Close()
	if system, is := b.System.(io.Closer); is {
		_ = system.Close() // the next life finds its jobs again
	}
}

// Monitor implements executor.Monitored.
func (b *Backend) Monitor() *shared.Monitor { return b.monitor }

// Run implements executor.Backend.
func (b *Backend) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	attempt, err := b.Attempt(d, report)
	if err != nil {
		return executor.Failure(executor.CodeInternal, err.Error(), true), nil
	}
	j := &job{Backend: b, Attempt: attempt, log: b.Logger.With("session", d.Session.UUID, "ref", d.HistoryRef)}
	return attempt.Perform(ctx, j.run)
}

// Estimate implements executor.Estimator.
func (b *Backend) Estimate(ctx context.Context, shape despatch.Shape) despatch.Estimate {
	if system, can := b.System.(Estimator); can {
		return system.Estimate(ctx, shape)
	}
	return despatch.Estimate{}
}

func (b *Backend) keepsTime() bool {
	_, is := b.System.(Timekeeper)
	return is
}

// secretOf is that of the names of directories; "" where they needn't have one. Nobody but this
// executor knows its instance here: the one that is registered is another's.
func secretOf(o Options, instance string) string {
	if o.Open {
		return instance
	}
	return ""
}

// short is a mark for anything, of 8 characters.
func short(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
