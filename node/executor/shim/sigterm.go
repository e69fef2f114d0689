//go:build linux

package shim

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"starling/node/executor/shim/procs"
)

// A batch system ends a job with SIGTERM to all of its processes, in any order. Bubblewrap dies of that signal, and so
// may a script whose program is still saving. The sandbox's init is immune to it, and waits for the rest.

// signalSpread is how long a batch system may take to signal all processes of a job.
const signalSpread = time.Second

// guard lets a job's sandbox outlive bubblewrap, but not the shim. It starts a shell that kills the job's process group,
// which includes the init, when the lifeline closes. At the job's end that shell is killed as a stray.
func (s *server) guard(j *job) (lifeline io.WriteCloser, err error) {
	if at := slices.Index(j.Argv, "--die-with-parent"); at >= 0 {
		j.Argv = slices.Delete(j.Argv, at, at+1)
	}
	shell := exec.Command("/bin/sh", "-c", `trap '' TERM INT HUP; read group || exit; read end; kill -KILL "-$group"`)
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	lifeline, err = shell.StdinPipe()
	if err != nil {
		return nil, err
	}
	go func() { // ends with this process if the job never starts
		for s.firstPID(j) == 0 {
			time.Sleep(startPause)
		}
		fmt.Fprintln(lifeline, s.firstPID(j))
	}()
	return lifeline, shell.Start()
}

func (s *server) firstPID(j *job) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return j.pid
}

// stopAtSIGTERM gives a job its grace when the shim gets SIGTERM, even if the job's first process has just died of that
// signal. It must be called before the job runs.
func (s *server) stopAtSIGTERM(j *job) {
	terminated := make(chan struct{})
	j.terminated = terminated
	j.continued = make(chan os.Signal, 1)
	signal.Notify(j.continued, syscall.SIGCONT)
	release := sync.OnceFunc(func() { close(terminated) })
	signalled, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM) // until this process ends
	context.AfterFunc(signalled, func() {
		defer release()
		if j.stopping(ReasonStopped) && s.firstPID(j) != 0 {
			s.terminateOnce(j)
		}
	})
	go func() { // ends with this process if the job never starts
		<-j.firstEnded
		var first Exit
		first.setStatus(procs.Status(j.pid))
		if first.Code == 128+int(syscall.SIGTERM) {
			j.awaitReason()
		}
		if signalled.Err() == nil {
			release()
		}
	}()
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
