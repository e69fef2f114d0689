package docker

import (
	"context"
	"errors"
	"sync"
	"time"

	containertypes "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/container"
	"starling/node/executor/meter"
	"starling/node/executor/work"
)

const (
	// announceAfter is how old a run is when its stdout and stderr are announced
	// and copied while they grow; a shorter one's are copied at its end.
	announceAfter = 100 * time.Millisecond
	// stuck is how much longer a container may take to end once the engine was told
	// to stop it: as long as a loaded engine may need.
	stuck = 30 * time.Second
	// engineAway is the pause before an engine that doesn't answer is asked
	// again.
	engineAway = time.Second
)

// watch waits for a container's end, and brings it about where it must be.
type watch struct {
	*job
	id         string // of the action
	started    time.Time
	recovered  bool // an earlier life has started it
	executable *container.Executable
	why        reasons
	tasks      sync.WaitGroup
	meter      *meter.Meter // a task has it until wait returns

	doors  sync.Mutex // held while connectors are reported
	closed bool       // none leads anywhere any more
}

// wait waits for the container's end, and returns its state: nil if somebody else
// has removed it. The error is executor.ErrDetached or nil.
func (w *watch) wait(ctx context.Context) (*containertypes.State, error) {
	watching, end := context.WithCancel(context.WithoutCancel(ctx))
	defer w.tasks.Wait()
	defer end()
	full, endLooks := w.Watch(watching, w.layer)
	defer endLooks()
	defer executor.OfferShell(ctx, w.shell)()
	ended := make(chan *containertypes.State, 1)
	w.tasks.Go(func() { w.await(watching, ended) })
	w.tasks.Go(func() { w.feed(watching) })
	w.meter = meter.New(string(w.Dir), meter.LocalDisk, meter.Read(string(w.Dir)))
	w.tasks.Go(func() { w.measure(watching, w.meter) })
	announce := time.NewTimer(announceAfter)
	defer announce.Stop()
	walltime := time.NewTimer(w.left())
	defer walltime.Stop()
	var late, patience <-chan time.Time
	var grace time.Duration
	var ending <-chan struct{}
	told := make(chan struct{}, 1)
	stop := func() {
		if late == nil {
			if !w.recovered { // or an earlier life may have stopped it
				w.why.since = time.Now()
			}
			grace = executor.Grace(w.why.stopped, executor.GraceOf(w.Despatch, w.Grace))
			if w.why.full != nil {
				grace = min(grace, work.FullGrace)
			}
			late = time.After(grace + w.stuck)
			refused := errors.Is(w.why.stopped, executor.ErrRefused)
			w.tasks.Go(func() { w.stop(watching, refused, grace, told) })
		}
	}
	for done := ctx.Done(); ; {
		select {
		case state := <-ended:
			return state, nil
		case <-announce.C:
			w.tasks.Go(func() { w.attend(watching) })
		case err := <-full:
			w.why.full = err
			stop()
		case longer := <-executor.Walltimes(ctx):
			w.State.SetWalltime(w.Dir, longer)
			walltime.Reset(w.left())
		case <-walltime.C:
			w.why.walltime = w.walltime()
			stop()
		case <-done:
			if errors.Is(context.Cause(ctx), executor.ErrDetached) {
				return nil, executor.ErrDetached
			}
			done, w.why.stopped = nil, context.Cause(ctx)
			stop()
		case <-late: // the executor doesn't wait for an engine that is away
			ending = executor.Life(ctx).Done()
		case <-ending:
			return nil, executor.ErrDetached
		case <-told:
			patience = time.After(grace + w.stuck)
		case <-patience:
			w.log.Error("a container can't be stopped; it is tried again later", "container", w.name)
			return &containertypes.State{}, nil
		}
	}
}

// await waits until the container doesn't run any more, also while the engine is
// away; nil in the channel means that there is no container.
func (w *watch) await(ctx context.Context, ended chan<- *containertypes.State) {
	for {
		answer := w.engine.ContainerWait(ctx, w.name, client.ContainerWaitOptions{Condition: containertypes.WaitConditionNotRunning})
		select {
		case <-answer.Result:
			w.disconnect()
		case <-answer.Error:
		}
		if ctx.Err() != nil {
			return
		}
		state, err := w.state(ctx)
		switch {
		case notFound(err):
			w.disconnect()
			ended <- nil
			return
		case err == nil && !state.Running && !state.Restarting && state.Status != containertypes.StateCreated:
			w.disconnect()
			ended <- state
			return
		}
		backoff.Sleep(ctx, engineAway)
	}
}

// stop ends the container: at once where nobody will ask how it ended. Once the engine
// has answered, that is told: while it is away the container may run on, and so its
// attempt does.
func (w *watch) stop(ctx context.Context, refused bool, grace time.Duration, told chan<- struct{}) {
	tell := sync.OnceFunc(func() { told <- struct{}{} })
	for late := refused || grace <= 0; ctx.Err() == nil; {
		err := w.halt(ctx, refused, late)
		switch {
		case notFound(err) || err == nil && late:
			tell()
			return
		case err == nil:
			backoff.Sleep(ctx, grace)
			late = true
			continue
		}
		if _, away := w.engine.Ping(ctx, client.PingOptions{}); away == nil {
			tell()
		}
		backoff.Sleep(ctx, engineAway)
	}
}

// halt asks the engine, once, to end the container: by force if it is late, and else as its
// program wants to be asked.
func (w *watch) halt(ctx context.Context, refused, late bool) (err error) {
	ctx, cancel := timely(ctx) // its end is seen before it is gone
	defer cancel()
	if refused {
		_, err = w.engine.ContainerRemove(ctx, w.name, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		return err
	}
	if late {
		return w.kill(ctx, "KILL")
	}
	return w.terminate(ctx)
}

// attend says what there is to see of a container that runs, and copies what it
// prints as it does. Where that breaks off, it goes on from there: the disk was full for a
// moment, or the engine away.
func (w *watch) attend(ctx context.Context) {
	w.connect(ctx)
	announce := sync.OnceFunc(func() { w.Announce(w.id) })
	for ; ctx.Err() == nil; backoff.Sleep(ctx, engineAway) {
		err := w.open()
		if err == nil {
			announce()
			err = w.pour(ctx, true)
		}
		if err != nil && ctx.Err() == nil {
			w.log.Debug("what a container prints can't be followed", "error", err)
		}
	}
}

// layer is how many bytes the container's own file system takes.
func (w *watch) layer(ctx context.Context) int64 {
	got, err := w.engine.ContainerInspect(ctx, w.name, client.ContainerInspectOptions{Size: true})
	if err != nil || got.Container.SizeRw == nil {
		return 0
	}
	return *got.Container.SizeRw
}

// left is what is left of the walltime, from when the container started. The
// broker's order comes first, as a rule; this is for when it can't.
func (w *watch) left() time.Duration { return w.walltime() - w.Steps.Spent() - time.Since(w.started) }

// maxWalltime is that of a session without one, in seconds: a hundred years.
const maxWalltime = 100 * 365 * 86400

// walltime is how long the container may run.
func (w *watch) walltime() time.Duration {
	s := w.State.Walltime()
	if s <= 0 || s > maxWalltime {
		s = maxWalltime
	}
	return time.Duration(s * float64(time.Second))
}
