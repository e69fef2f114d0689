//go:build linux

package gang

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/procs"
)

// family is all processes below an agent. The agent is a subreaper, so daemons stay among them.
type family struct {
	orphans chan os.Signal
	reaping sync.WaitGroup
	ended   chan struct{} // closed when terminate is done

	mu      sync.Mutex
	started map[int]bool // the children that wait reaps; nil before the first, while the agent runs probes of its own
	halted  bool
	frozen  procs.Frozen
}

func newFamily() (*family, error) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return nil, fmt.Errorf("become a subreaper: %w", err)
	}
	f := &family{orphans: make(chan os.Signal, 1), ended: make(chan struct{})}
	signal.Notify(f.orphans, unix.SIGCHLD)
	f.reaping.Go(func() {
		for range f.orphans {
			f.reapOrphans()
		}
	})
	return f, nil
}

func (f *family) close() {
	signal.Stop(f.orphans)
	close(f.orphans)
	f.reaping.Wait()
}

func (f *family) reapOrphans() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, pid := range procs.Children(os.Getpid()) {
		if f.started != nil && !f.started[pid] {
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil)
		}
	}
}

var errStopping = errors.New("the job is stopping")

// start starts a command, unless the job is stopping. The family may be nil.
func (f *family) start(cmd *exec.Cmd) error {
	if f == nil {
		return cmd.Start()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.halted {
		return errStopping
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if f.started == nil {
		f.started = map[int]bool{}
	}
	f.started[cmd.Process.Pid] = true
	return nil
}

// wait waits for a command. The family may be nil.
func (f *family) wait(cmd *exec.Cmd) {
	_ = cmd.Wait() // its status says it all
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.started, cmd.Process.Pid)
}

// stopping reports whether the processes were frozen. The family may be nil.
func (f *family) stopping() bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.halted
}

// freeze is the first step of a stop. It does nothing when it is called again.
func (f *family) freeze() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.halted {
		f.halted, f.frozen = true, procs.Freeze(procs.Own)
	}
}

// terminate follows freeze. It returns when all processes have ended, or were killed after the grace.
func (f *family) terminate(grace time.Duration) {
	defer close(f.ended)
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	f.frozen.Terminate()
	if !procs.Await(ctx, procs.Own) {
		procs.Kill(procs.Own)
	}
}
