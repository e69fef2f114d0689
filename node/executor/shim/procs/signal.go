//go:build linux

package procs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// freezeTimeout bounds the wait for processes to stand still. Another user's process can't be stopped at all,
	// nor one that waits for a dead file system.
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
		complete := !slices.ContainsFunc(frozen, mayBeForking) // only a list that is made afterwards has all children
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

// mayBeForking reports whether a process that has had SIGSTOP can still get a child. A fork waits for locks in state D.
// So does the parent of a vfork, but for a child that exists, and is frozen.
func mayBeForking(pid int) bool {
	sharesMemory := func(child int) bool {
		const compareMemory = 1 // KCMP_VM
		order, _, errno := syscall.Syscall(unix.SYS_KCMP, uintptr(pid), uintptr(child), compareMemory)
		return errno == 0 && order == 0
	}
	return anyThread(pid, "RSD") && (anyThread(pid, "RS") || !slices.ContainsFunc(Children(pid), sharesMemory))
}

// Terminate sends SIGTERM to all processes before any of them runs again. So no shell sees its command end before it
// has the signal itself, and what a trap starts gets none.
//
// MPI's launchers are spared, since they would kill their ranks within a second. A launcher ends when its ranks have. A
// launcher without children gets the signal, so that it starts no ranks.
func (f Frozen) Terminate() {
	var others []int
	for _, pid := range f {
		if !IsLauncher(pid) || len(Children(pid)) == 0 {
			others = append(others, pid)
		} else { // first, since a process group that is still frozen when its parent dies would get SIGHUP
			_ = syscall.Kill(pid, syscall.SIGCONT)
		}
	}
	for _, pid := range others {
		_ = syscall.Kill(pid, syscall.SIGTERM)
	}
	for _, pid := range slices.Backward(others) { // a shell with job control must not find its child stopped
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
}

// IsLauncher reports whether a process is the mpirun of Open MPI or MPICH, or its daemon on another machine. A script
// of such a name is no launcher.
func IsLauncher(pid int) bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)) // it may have ended
	names := []string{"mpirun", "mpiexec", "orterun", "orted", "prterun", "prte", "prted", "mpiexec.hydra", "hydra_pmi_proxy"}
	return slices.Contains(names, filepath.Base(program))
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
