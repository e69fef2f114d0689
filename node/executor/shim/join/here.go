//go:build linux

package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"starling/api/shell"
)

// Here is the shell.Runner of a process that is inside the job already.
func Here(ctx context.Context, c shell.Command) (int, error) {
	if len(c.Args) == 0 {
		bash, _ := exec.LookPath("bash")
		c.Args = []string{cmp.Or(bash, "/bin/sh")}
	}
	files, err := openStdio(c, nil, false)
	if err != nil {
		return 0, fmt.Errorf("a terminal can't be allocated for the job: %w", err)
	}
	defer files.close()
	command := exec.Command(c.Args[0], c.Args[1:]...)
	command.Stdin, command.Stdout, command.Stderr = files.child[0], files.child[1], files.child[2]
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: c.Terminal != nil}
	if c.Terminal != nil {
		command.Env = append(os.Environ(), c.Terminal.Env()...)
	}
	status, err := Start(command)
	files.closeChild()
	if err != nil {
		fmt.Fprintln(c.Stderr, err)
		return status, nil
	}
	return supervise(ctx, command.Process.Pid, files, c), nil
}

// Start starts a user's command. If that fails, it also returns the exit status that a shell would.
func Start(command *exec.Cmd) (status int, err error) {
	const notExecutable, notFound = 126, 127
	if errors.Is(command.Err, exec.ErrDot) { // the user's own PATH says so
		command.Err = nil
	}
	if err = command.Start(); err == nil {
		return 0, nil
	}
	status = notExecutable
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		status = notFound
	}
	return status, fmt.Errorf("%s can't be started: %w", command.Args[0], cmp.Or(errors.Unwrap(err), err))
}
