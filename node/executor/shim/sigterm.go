//go:build linux

package shim

import (
	"context"
	"io"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"starling/node/executor/shim/procs"
)

// A batch system ends a job with SIGTERM to all of its processes, in any order. Bubblewrap dies of that signal, and so
// may a script whose program is still saving. The sandbox's init is immune to it, and waits for the rest.

// signalSpread is how long a batch system may take to signal all processes of a job.
const signalSpread = time.Second

// guard lets a job's sandbox outlive bubblewrap, but not the shim. It starts a shell that kills the job's process group
// and the init when the lifeline closes. At the job's end that shell is killed as a stray.
func (j *job) guard() (lifeline io.WriteCloser, err error) {
	if at := slices.Index(j.Argv, "--die-with-parent"); at >= 0 {
		j.Argv = slices.Delete(j.Argv, at, at+1)
	}
	shell := exec.Command("/bin/sh", "-c", `trap '' TERM INT HUP; read group || exit; read init; read end; kill -KILL "-$group" $init`)
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	lifeline, err = shell.StdinPipe()
	if err != nil {
		return nil, err
	}
	return lifeline, shell.Start()
}

// firstDiedOfSIGTERM must be called while the first process is a zombie.
func (j *job) firstDiedOfSIGTERM() bool {
	var first Exit
	first.setStatus(procs.Status(j.pid))
	return first.Code == 128+int(syscall.SIGTERM)
}

// wasContinued reports whether the shim has had SIGCONT, which Slurm sends to all processes before any gets SIGTERM. A
// program may then have been interrupted although it exits with 0, as after a trap.
func (j *job) wasContinued() bool {
	signal.Stop(j.continued) // waits for a signal that is being delivered
	return len(j.continued) > 0
}

// terminateOnce is terminate, but sends no second SIGTERM if bubblewrap's death shows that all processes have had one.
func (s *server) terminateOnce(j *job) {
	endWithin := func(limit time.Duration, list func(*job) []int) bool {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		return procs.Await(ctx, func() []int { return list(j) })
	}
	if !j.InitWaits || !endWithin(signalSpread, s.keeper) {
		s.terminate(j, seconds(j.GraceSeconds))
		return
	}
	endWithin(seconds(j.GraceSeconds), s.programs)
	s.kill(j) // also a sandbox that is still being made
}
