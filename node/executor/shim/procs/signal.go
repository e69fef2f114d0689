//go:build linux

package procs

import (
	"context"
	"slices"
	"syscall"
	"time"
)

const (
	// freezeTimeout bounds the wait for processes to stand still. Another user's process can't be stopped at all.
	freezeTimeout = 2 * time.Second
	// maxPause is the longest pause between two looks at a job's processes.
	maxPause = 20 * time.Millisecond
)

// Frozen are processes that have had SIGSTOP, parents first.
type Frozen []int

// Freeze stops all processes that list returns, parents first, and those that they fork meanwhile.
func Freeze(list func() []int) (frozen Frozen) {
	known := map[int]bool{}
	deadline := time.Now().Add(freezeTimeout)
	for pause := 100 * time.Microsecond; ; pause = min(2*pause, maxPause) {
		// A process that still runs may be completing a fork, so only a list made afterwards is complete. A process in
		// state D counts as still: it may wait for a dead file system, or for its frozen child of vfork.
		complete := !slices.ContainsFunc(frozen, func(pid int) bool { return anyThread(pid, "RS") })
		for _, pid := range list() {
			if !known[pid] {
				_ = syscall.Kill(pid, syscall.SIGSTOP) // it may have ended
				known[pid], frozen, complete = true, append(frozen, pid), false
			}
		}
		if complete || time.Now().After(deadline) {
			return frozen
		}
		time.Sleep(pause)
	}
}

// Terminate sends SIGTERM to all processes before any of them runs again. So no shell sees its command end before it
// has the signal itself, and what a trap starts gets none.
func (f Frozen) Terminate() {
	for _, pid := range f {
		_ = syscall.Kill(pid, syscall.SIGTERM)
	}
	for _, pid := range slices.Backward(f) { // a shell with job control must not find its child stopped
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
}

// Await waits until all processes that list returns have ended, and reports whether that was before ctx was done.
func Await(ctx context.Context, list func() []int) bool {
	for pause := time.Millisecond; ; pause = min(2*pause, maxPause) {
		// A list misses the child of a process that forks and ends meanwhile. The next list has it.
		if pids := list(); !slices.ContainsFunc(pids, Lives) && !slices.ContainsFunc(list(), Lives) {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pause):
		}
	}
}

// Kill kills all processes that list returns. They are frozen first, so that none goes on when its child dies.
func Kill(list func() []int) {
	for _, pid := range Freeze(list) {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}
