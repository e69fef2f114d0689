//go:build linux

package podagent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim"
)

// maxSignal is the last of Linux's real-time signals.
const maxSignal = 64

// initialise takes the place of a runtime's init: it starts a program, passes signals on, reaps orphans, and ends with the
// program. In a container without a PID namespace it becomes the program.
func initialise(argv []string) (status int, err error) {
	if err := unpackVariables(); err != nil {
		return 0, err
	}
	if os.Getpid() != 1 {
		return launch(argv, func(path string, argv []string) error { return syscall.Exec(path, argv, os.Environ()) })
	}
	signals := make(chan os.Signal, maxSignal)
	for s := syscall.Signal(1); s <= maxSignal; s++ {
		if s != unix.SIGCHLD && s != unix.SIGURG { // Go's runtime sends the second to itself
			signal.Notify(signals, s)
		}
	}
	if status := skipPIDs(signals); status != 0 {
		return status, nil
	}
	var program int
	status, err = launch(argv, func(path string, argv []string) (err error) {
		program, err = syscall.ForkExec(path, argv, &syscall.ProcAttr{
			Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: &syscall.SysProcAttr{Setpgid: true},
		})
		return err
	})
	if err != nil {
		return status, err
	}
	go func() { // ends with this process
		for s := range signals {
			_ = syscall.Kill(program, s.(syscall.Signal))
		}
	}()
	return reapUntil(program)
}

// launch starts a program as execvp does, which the runtimes' inits use. If that fails, it returns a shell's exit status.
func launch(argv []string, start func(path string, argv []string) error) (status int, err error) {
	path, err := exec.LookPath(argv[0])
	if err == nil || errors.Is(err, exec.ErrDot) { // the user's own PATH says so
		err = start(path, argv)
	}
	if errors.Is(err, unix.ENOEXEC) {
		err = start("/bin/sh", append([]string{"sh", path}, argv[1:]...))
	}
	if err == nil {
		return 0, nil
	}
	status = shim.CodeNotExecutable
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		status = shim.CodeNotFound
	}
	return status, fmt.Errorf("%s can't be started: %w", argv[0], err)
}
