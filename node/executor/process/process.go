//go:build linux

package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// Backend runs programs. It is an executor.Backend; what it shares with others
// of its kind is its Area's.
type Backend struct {
	Options
	*work.Area
	machine
	// NoPython says why it can't install requirements; nil: it can.
	NoPython   error
	cgroup     string // in which programs get cgroups of their own; "": they get CPU affinity
	ports      ports
	supervisor *supervisor
	others     []*supervisor // of programs that other versions have started
}

// New prepares the root, tries the sandbox and begins to remove what has been
// kept long enough. Close ends that.
func New(o Options) (*Backend, error) {
	o = o.withDefaults()
	if len(o.Shim) == 0 {
		return nil, errors.New("the process backend needs a shim")
	}
	if err := withholdCapabilities(); err != nil {
		o.Logger.Warn("bubblewrap may refuse to start", "error", err)
	}
	machine, err := newMachine(o)
	if err != nil {
		return nil, err
	}
	closeInherited()
	if !machine.Sandboxed() && len(o.Images) > 0 {
		o.Logger.Warn("this machine stands for no images, since that takes a sandbox", "images", o.Images)
		o.Images = nil
	}
	if !machine.Sandboxed() { // programs would see all users' files
		o.Attempts = ""
	}
	var noPython error
	o.Python.Abilities, noPython = Trial{sandbox: machine.sandbox, environment: o.Environment}.Python(context.Background(), o)
	area, err := work.Open(work.Options{
		Python: o.Python, Root: o.Root, Shared: o.Attempts, Stager: o.Stager, Home: true, Unbooked: o.Unbooked, Retention: o.Retention, Logger: o.Logger,
	})
	if err != nil {
		return nil, err
	}
	o.Root = area.Root
	b := &Backend{
		Options:    o,
		Area:       area,
		machine:    machine,
		NoPython:   noPython,
		supervisor: &supervisor{root: area.Root, name: shimName, argv: o.Shim},
	}
	if b.cgroup, err = shim.OpenCgroup(); err != nil {
		o.Logger.Info("cores are limited by CPU affinity", "reason", err)
	} else {
		o.Logger.Info("cores are limited by cgroups", "cgroup", b.cgroup)
	}
	if b.others, err = otherShims(area.Root); err != nil {
		area.Close()
		return nil, fmt.Errorf("look for running programs: %w", err)
	}
	return b, nil
}

// Close lets go of everything; programs that run go on under the shim. Call it
// when the executor's Run has returned.
func (b *Backend) Close() {
	b.Area.Close()
	b.supervisor.close()
	for _, other := range b.others {
		other.close()
	}
}

// Run implements executor.Backend.
func (b *Backend) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	attempt, err := b.Attempt(d, report)
	if err != nil {
		return executor.Failure(executor.CodeInternal, err.Error(), true), nil
	}
	j := &job{Backend: b, Attempt: attempt}
	attempt.AfterPrograms = b.GPUs.Release
	return attempt.Perform(ctx, j.run)
}

// Probe implements executor.Prober.
func (b *Backend) Probe(ctx context.Context) (complete bool, err error) {
	return b.ProbeWith(ctx, b, []byte(`{"kind": "`+Kind+`", "command": ["/bin/sh", "-c", ":"]}`))
}

// closeInherited keeps programs from what this process has inherited, as an open lock:
// what it opens itself they don't get anyway.
func closeInherited() {
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return
	}
	for _, file := range open {
		if fd, err := strconv.Atoi(file.Name()); err == nil && fd > 2 {
			syscall.CloseOnExec(fd)
		}
	}
}
