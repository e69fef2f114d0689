//go:build linux

package join

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"starling/api/shell"
)

// spawn starts a command in the job, as a child of this process and leader of a new session.
func (s Spec) spawn(t *target, r shell.Request, files [3]*os.File) (pid int, err error) {
	starter := -1
	if s.Sandboxed {
		if starter, err = t.open(envProgram, unix.O_PATH); err != nil {
			return 0, fmt.Errorf("open %s: %w", envProgram, err)
		}
		defer unix.Close(starter)
	}
	inherited, err := inheritedFiles()
	if err != nil {
		return 0, fmt.Errorf("list open files: %w", err)
	}
	p := &script{}
	// No directory of the machine may be open in the child: /proc/self/fd would lead there.
	for _, fd := range inherited {
		p.must("close a file", unix.SYS_CLOSE, fd)
	}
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
	argv, env := p.texts(slices.Concat([]string{"env", "--"}, s.command(t, r.Args))), p.texts(s.Env)
	if s.Sandboxed {
		p.must("run "+envProgram, unix.SYS_EXECVEAT, uintptr(starter), p.text(""), argv, env, unix.AT_EMPTY_PATH)
	} else {
		p.must("run "+envProgram, unix.SYS_EXECVE, p.text(envProgram), argv, env)
	}
	return p.run()
}

// inheritedFiles lists the descriptors that this process was started with, such as TargetFD, except
// for the standard streams. Those that it has opened itself are close-on-exec.
func inheritedFiles() (fds []uintptr, err error) {
	entries, err := os.ReadDir("/proc/self/fd")
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 && fd > unix.Stderr {
			fds = append(fds, uintptr(fd))
		}
	}
	return fds, err
}

// envProgram finds and starts the command. The child must not exec a name that the job or its owner
// chooses: /proc/self/exe is still Starling's program then, a file outside the sandbox. So it execs a
// descriptor that was opened inside. If that were a script, the kernel would refuse it, because of O_CLOEXEC.
const envProgram = "/usr/bin/env"

// command returns the arguments for env.
func (s Spec) command(t *target, args []string) []string {
	switch {
	case len(args) == 0 && s.has(t, "/bin/bash"):
		return []string{"/bin/bash"}
	case len(args) == 0:
		return []string{"/bin/sh"}
	case args[0] == "-" || strings.Contains(args[0], "="): // which env wouldn't take for a program
		return append([]string{"/bin/sh", "-c", `exec "$@"`, "sh"}, args...)
	}
	return args
}

// has reports whether the job has a file.
func (s Spec) has(t *target, path string) bool {
	if !s.Sandboxed {
		return unix.Access(path, unix.F_OK) == nil
	}
	fd, err := t.open(path, unix.O_PATH)
	if err == nil {
		unix.Close(fd)
	}
	return err == nil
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
