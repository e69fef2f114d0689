//go:build linux

package process

import (
	"context"
	"errors"
	"fmt"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// job is an attempt that is being performed.
type job struct {
	*Backend
	*work.Attempt
	shim *supervisor // which has it
	exit *shim.Exit
	full error // why it was stopped, if it takes too much storage

	leads []string // connectors into the program
	given []int    // ports at which it listens
}

// run runs the program, or finds it again.
func (j *job) run(ctx context.Context, id string, r *despatch.Run) (*despatch.Completion, error) {
	// A job that works in a directory of the site is tried again only if its start was never reported.
	if j.Sandboxed() && len(j.Mounts.Live()) > 0 && !j.State.Started(id) {
		if err := j.machine.sandbox.try(); err != nil {
			return work.Failure(executor.CodeInternal, true, fmt.Errorf("the sandbox doesn't work: %w", err)), nil
		}
	}
	j.Report.Started(id)
	j.shim, j.exit = j.supervisor, nil
	exit, failure := j.launch(ctx, id, r)
	if failure != nil {
		j.closePorts(id)
		return failure, nil
	}
	defer executor.OfferShell(ctx, j.shell)()
	announce := time.NewTimer(announceAfter)
	defer announce.Stop()
	full, endWatch := j.Watch(ctx, nil)
	defer endWatch()
	var patience <-chan time.Time
	for done := ctx.Done(); ; {
		select {
		case j.exit = <-exit:
			j.closePorts(id)
			failure := j.outcome(ctx)
			j.ended()
			return failure, nil
		case <-announce.C:
			if !j.Announce(id) {
				announce.Reset(announceAfter) // the shim hasn't begun yet
			}
		case walltime := <-executor.Walltimes(ctx):
			j.shim.lengthen(j.Dir, left(j.Attempt, walltime)) // first: what is noted isn't told again
			j.State.SetWalltime(j.Dir, walltime)
		case j.full = <-full:
			_ = j.Dir.Write(fullFile, j.full.Error()) // the disk may be full too
			j.shim.stop(j.Dir, min(executor.GraceOf(j.Despatch, j.Grace), work.FullGrace))
		case <-done:
			if errors.Is(context.Cause(ctx), executor.ErrDetached) {
				return nil, executor.ErrDetached
			}
			grace := executor.Grace(context.Cause(ctx), executor.GraceOf(j.Despatch, j.Grace))
			j.shim.stop(j.Dir, grace)
			done, patience = nil, time.After(grace+stuck)
		case <-patience:
			j.Logger.Error("a program can't be killed; it is left to the kernel", "directory", j.Dir)
			return work.Stopped(ctx)
		}
	}
}

// stuck is how much longer than its grace a program may take to end. One that
// sits in the kernel (a dead network file system) may never.
const stuck = 5 * time.Second

// announceAfter is how old a run is when its stdout and stderr are announced;
// a shorter one's are in its completion.
const announceAfter = 100 * time.Millisecond

// launch has the shim start the program, or finds one that was started before.
// That it is about to be started is on disk before it is.
func (j *job) launch(ctx context.Context, id string, r *despatch.Run) (<-chan *shim.Exit, *despatch.Completion) {
	if j.State.Started(id) {
		if e, err := parse(r.Executable, j.Images); err == nil {
			for _, port := range e.reached() {
				j.leads = append(j.leads, port.name())
			}
		}
		for _, other := range j.others {
			if other.runs(j.Dir) {
				j.shim = other
			}
		}
		exit, err := j.shim.find(j.Dir)
		return exit, work.Failure(executor.CodeInternal, true, err)
	}
	if ctx.Err() != nil {
		done := executor.Stopped(context.Cause(ctx))
		return nil, &done
	}
	executable, err := parse(r.Executable, j.Images)
	if err != nil {
		return nil, work.Failure(executor.CodeUnsupported, false, err)
	}
	if err := executable.take(r.Secrets); err != nil {
		return nil, work.Failure(executor.CodeStaging, true, err)
	}
	if !j.machine.Sandboxed() {
		j.Access = work.Unconfined
	}
	if err := j.Begin(id, shim.ExitFile); err != nil {
		return nil, work.Failure(executor.CodeInternal, true, err)
	}
	gpus, err := j.GPUs.Take(j.Attempt)
	if err != nil {
		return nil, work.Failure(executor.CodeInternal, true, err)
	}
	connectors, err := j.lead(executable)
	if err != nil {
		return nil, work.Failure(executor.CodeInternal, true, err)
	}
	order, err := j.machine.order(j.Attempt, executable, gpus)
	if errors.As(err, new(unfitError)) {
		return nil, work.Failure(executor.CodeInternal, true, err)
	}
	if err != nil {
		return nil, work.Failure(executor.CodeStaging, false, err)
	}
	order.Cores, order.Cgroup = int(j.Despatch.Resources.Cores), j.cgroup // elsewhere, the batch system limits cores
	exit, err := j.shim.start(order)
	if err == nil {
		for _, c := range connectors {
			j.leads = append(j.leads, c.Name)
			j.Report.Connector(id, c)
		}
	}
	return exit, work.Failure(executor.CodeInternal, true, err)
}
