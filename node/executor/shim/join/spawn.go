//go:build linux

package join

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"starling/api/shell"
)

// spawn starts a command in the job, as a child of this process and leader of a new session.
func (s Spec) spawn(t *target, r shell.Request, files [3]*os.File) (pid int, err error) {
	p := &script{}
	for _, n := range t.namespaces {
		p.must("enter a namespace", unix.SYS_SETNS, uintptr(n.fd), uintptr(n.kind))
	}
	if t.root >= 0 {
		p.must("enter the job's root", unix.SYS_FCHDIR, uintptr(t.root))
		p.must("enter the job's root", unix.SYS_CHROOT, p.text("."))
	}
	s.limit(p)
	// The job's processes must not be able to trace the child, which is a copy of this one until it execs.
	p.must("forbid tracing", unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 0)
	// Only children are in the PID namespace that a process has entered.
	p.must("start a process", unix.SYS_CLONE, unix.CLONE_PARENT|uintptr(unix.SIGCHLD))

	p.must("start a session", unix.SYS_SETSID)
	for fd, file := range files {
		p.must("pass on a file", unix.SYS_DUP3, file.Fd(), uintptr(fd))
	}
	if r.Terminal != nil {
		p.must("take the terminal", unix.SYS_IOCTL, 0, unix.TIOCSCTTY)
	}
	p.must("change to "+s.Cwd, unix.SYS_CHDIR, p.text(s.Cwd))
	p.resetSignals()
	env := p.texts(s.Env)
	for _, args := range alternatives(r.Args) {
		argv := p.texts(args)
		for _, file := range s.candidates(args[0]) {
			p.try(unix.SYS_EXECVE, p.text(file), argv, env)
		}
	}
	pid, err = p.run()
	if unstarted := (*execError)(nil); errors.As(err, &unstarted) {
		unstarted.program = "sh"
		if len(r.Args) > 0 {
			unstarted.program = r.Args[0]
		}
	}
	return pid, err
}

// limit gives the command the job's limits, and no more rights than the job has.
func (s Spec) limit(p *script) {
	for resource, limit := range s.Limits {
		p.must("set a limit", unix.SYS_PRLIMIT64, 0, uintptr(resource), pin(p, &limit))
	}
	if s.Nice != nil {
		p.try(unix.SYS_SETPRIORITY, unix.PRIO_PROCESS, 0, uintptr(*s.Nice)) // it may be nicer already
	}
	if s.NoNewPrivs {
		p.must("forbid new privileges", unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	}
	if !s.Sandboxed {
		return
	}
	// The kernel may know fewer. With no_new_privs, exec can't regain what capset has dropped in any case.
	const capabilities = 64
	for capability := range uintptr(capabilities) {
		p.try(unix.SYS_PRCTL, unix.PR_CAPBSET_DROP, capability)
	}
	p.must("drop capabilities", unix.SYS_CAPSET,
		pin(p, &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}), pin(p, &[2]unix.CapUserData{}))
}

// alternatives are the commands to try, in order.
func alternatives(args []string) [][]string {
	if len(args) == 0 {
		return [][]string{{"bash"}, {"sh"}, {"/bin/sh"}}
	}
	return [][]string{args}
}

// candidates are the files that a program's name may mean. Only the child sees which of them exist.
func (s Spec) candidates(name string) (files []string) {
	if strings.Contains(name, "/") || name == "" {
		return []string{name}
	}
	if at := slices.IndexFunc(s.Env, isVariable("PATH")); at >= 0 {
		for _, dir := range filepath.SplitList(strings.TrimPrefix(s.Env[at], "PATH=")) {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}

func isVariable(name string) func(string) bool {
	return func(variable string) bool { return strings.HasPrefix(variable, name+"=") }
}

// execError says that the job was entered, but the program couldn't be run.
type execError struct {
	program string
	errno   syscall.Errno
}

func (e *execError) Error() string {
	if e.errno == syscall.ENOENT {
		return e.program + ": command not found"
	}
	return fmt.Sprintf("%s: %v", e.program, e.errno)
}

// message is the line for standard error. A terminal in raw mode needs the carriage return.
func (e *execError) message(terminal bool) string {
	if terminal {
		return e.Error() + "\r\n"
	}
	return e.Error() + "\n"
}

// code is the exit status that a shell would give.
func (e *execError) code() int {
	if e.errno == syscall.ENOENT {
		return 127
	}
	return 126
}
