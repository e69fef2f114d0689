//go:build linux

package podagent

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/join"
)

// run runs a program, and appends its standard output and error to two files. Like Docker's init, it passes
// signals on and reaps orphans.
func run(stdin string, outputs [2]string, argv []string) (status int, err error) {
	program := exec.Command(argv[0], argv[1:]...)
	if program.Stdin, err = os.Open(stdin); err != nil {
		return 0, err
	}
	stdout, err := openStream(outputs[0])
	if err != nil {
		return 0, err
	}
	defer func() { err = cmp.Or(err, stdout.close()) }()
	stderr, err := openStream(outputs[1])
	if err != nil {
		return 0, err
	}
	defer func() { err = cmp.Or(err, stderr.close()) }()
	program.Stdout, program.Stderr = stdout.writeEnd, stderr.writeEnd
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // or a script's "kill 0" would reach it twice

	signals := make(chan os.Signal, 8)
	signal.Notify(signals, unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT, unix.SIGUSR1, unix.SIGUSR2)
	if status, err := join.Start(program); err != nil {
		return status, err
	}
	go func() { // ends with this process
		for s := range signals {
			_ = program.Process.Signal(s)
		}
	}()
	return reapUntil(program.Process.Pid)
}

// reapUntil reaps children until one of them has ended, and returns its exit status.
func reapUntil(program int) (int, error) {
	for {
		var status unix.WaitStatus
		switch pid, err := unix.Wait4(-1, &status, 0, nil); {
		case err != nil && err != unix.EINTR:
			return 0, fmt.Errorf("wait for the program: %w", err)
		case pid == program && status.Signaled():
			return 128 + int(status.Signal()), nil
		case pid == program:
			return status.ExitStatus(), nil
		}
	}
}

// stream is a pipe into a file. If the program had the file itself, "echo >/dev/stderr" would truncate it.
type stream struct {
	readEnd, writeEnd *os.File
	copied            chan error
}

func openStream(path string) (*stream, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	s := &stream{copied: make(chan error, 1)}
	if s.readEnd, s.writeEnd, err = os.Pipe(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go func() { s.copied <- cmp.Or(s.copyTo(file), file.Close(), s.readEnd.Close()) }()
	return s, nil
}

// copyTo copies until close is called, and then what the pipe still holds. A daemon may keep it open for ever.
func (s *stream) copyTo(file *os.File) error {
	if _, err := io.Copy(file, s.readEnd); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	_ = s.readEnd.SetReadDeadline(time.Time{})
	left, err := unix.IoctlGetUint32(int(s.readEnd.Fd()), unix.TIOCINQ)
	if err == nil {
		_, err = io.CopyN(file, s.readEnd, int64(left))
	}
	return err
}

func (s *stream) close() error {
	defer s.writeEnd.Close()
	_ = s.readEnd.SetReadDeadline(time.Now())
	if err := <-s.copied; err != nil {
		return fmt.Errorf("the program's output can't be saved: %w", err)
	}
	return nil
}
