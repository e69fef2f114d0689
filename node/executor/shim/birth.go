//go:build linux

package shim

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/view"
)

// birth asks the forking goroutine for a process.
type birth struct {
	fork func() error
	done chan error
}

var errStopped = errors.New("stopped before it was started")

// bear starts a job's first process.
func (s *server) bear(j *job) error {
	return s.onForkThread(func() error { return s.forkOne(j) })
}

// onForkThread calls a function that forks.
func (s *server) onForkThread(fork func() error) error {
	b := birth{fork: fork, done: make(chan error, 1)}
	s.births <- b
	return <-b.done
}

// fork starts processes, one after the other, on one thread that never ends:
// PR_SET_PDEATHSIG is sent when the thread that forked is gone, not the
// process; and the child inherits this thread's cgroup and CPU affinity.
func (s *server) fork() {
	runtime.LockOSThread()
	s.forkThread = unix.Gettid()
	for b := range s.births {
		b.done <- b.fork()
	}
}

func (s *server) forkOne(j *job) error {
	path, err := view.LookPath(j.Argv[0], j.Cwd, variable(j.Env, "PATH"))
	if err != nil {
		return err
	}
	out, err := create(j.Dir, StdoutFile)
	if err != nil {
		return err
	}
	defer out.Close()
	errs, err := create(j.Dir, StderrFile)
	if err != nil {
		return err
	}
	defer errs.Close()

	in := s.null
	if j.Stdin != "" {
		if in, err = os.Open(j.Stdin); err != nil {
			return err
		}
		defer in.Close()
	}

	defer s.enterCores(j)()
	s.mu.Lock()
	defer s.mu.Unlock()
	if j.whyStopped() != "" {
		return errStopped
	}
	c := command{path, j.Argv, []uintptr{in.Fd(), out.Fd(), errs.Fd()}}
	if j.UnrootAt > 0 {
		defer c.unroot(j)()
	}
	attributes := &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if j.View {
		attributes = Namespaces(attributes)
	}
	pid, err := syscall.ForkExec(c.path, c.argv, &syscall.ProcAttr{
		Dir:   j.Cwd,
		Env:   append(j.Env, TokenVariable+"="+j.Dir),
		Files: c.files,
		Sys:   attributes,
	})
	if err != nil {
		return &fs.PathError{Op: "run", Path: j.Argv[0], Err: err}
	}
	if j.Processes > 0 {
		limitProcesses(pid, j.Processes)
	}
	j.pid = pid
	j.beNice()
	s.mains[pid] = j
	return nil
}

func create(dir, name string) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
}

// limitProcesses sets RLIMIT_NPROC of a process, and of those that it has already started. The shim
// can't lower its own hard limit for the child to inherit: only root may raise it again.
func limitProcesses(pid int, limit uint64) {
	if unix.Prlimit(pid, unix.RLIMIT_NPROC, &unix.Rlimit{Cur: limit, Max: limit}, nil) != nil {
		return // it has ended, or has a lower limit
	}
	for _, child := range children(pid) {
		limitProcesses(child, limit)
	}
}

func variable(env []string, name string) string {
	for i := len(env) - 1; i >= 0; i-- {
		if value, ok := strings.CutPrefix(env[i], name+"="); ok {
			return value
		}
	}
	return ""
}
