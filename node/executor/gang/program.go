//go:build linux

package gang

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// program is a process that an agent runs, with all that it starts.
type program struct {
	name           string // for messages
	argv, env      []string
	dir            string
	stdin          io.Reader
	stdout, stderr io.Writer
	// rank says that mpirun controls it: it stays in our process group, and prints to a terminal.
	rank bool
	// family is nil unless an agent runs it.
	family *family
	// jobStops, if not nil, reports that the agent has asked all processes to end.
	jobStops func() bool
}

// Exit statuses of a program that couldn't be started, as shells have them.
const codeNotExecutable, codeNotFound = 126, 127

// run returns the program's exit status. When ctx is done the program is asked to end, and killed after the grace.
func (p program) run(ctx context.Context, grace time.Duration) int {
	if ctx.Err() != nil {
		return 128 + int(syscall.SIGTERM)
	}
	cmd := exec.Command(p.argv[0], p.argv[1:]...)
	if errors.Is(cmd.Err, exec.ErrDot) { // the user's PATH says so
		cmd.Err = nil
	}
	cmd.Env, cmd.Dir, cmd.Stdin, cmd.SysProcAttr = append(os.Environ(), p.env...), p.dir, p.stdin, &syscall.SysProcAttr{Setpgid: !p.rank}
	open := os.Pipe
	if p.rank {
		open = openTerminal
	}
	out, endOut, err := p.pipeTo(p.stdout, open)
	if err != nil {
		return p.unstarted(err)
	}
	defer endOut()
	errs, endErrs, err := p.pipeTo(p.stderr, os.Pipe)
	if err != nil {
		return p.unstarted(err)
	}
	defer endErrs()
	cmd.Stdout, cmd.Stderr = out, errs
	switch err := p.family.start(cmd); {
	case errors.Is(err, errStopping):
		return 128 + int(syscall.SIGTERM)
	case err != nil:
		return p.unstarted(err)
	}
	group, stopped := -cmd.Process.Pid, make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		_ = syscall.Kill(group, syscall.SIGTERM)
		awaitGroup(group, grace)
	})
	p.family.wait(cmd)
	switch {
	case !stop():
		<-stopped
	case p.jobStops != nil && p.jobStops():
		awaitGroup(group, grace)
	case !p.family.stopping(): // else its children have their grace
		_ = syscall.Kill(group, syscall.SIGKILL)
	}
	return statusOf(cmd.ProcessState)
}

// awaitGroup waits for all processes of a group, and kills them after the grace. A script often ends before its programs
// have saved their state.
func awaitGroup(group int, grace time.Duration) {
	for deadline := time.Now().Add(grace); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if syscall.Kill(group, 0) != nil {
			return
		}
	}
	_ = syscall.Kill(group, syscall.SIGKILL)
}

func (p program) unstarted(err error) int {
	fmt.Fprintf(p.stderr, "%s can't be started: %v\n", p.name, err)
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return codeNotFound
	}
	return codeNotExecutable
}

func statusOf(state *os.ProcessState) int {
	if status, is := state.Sys().(syscall.WaitStatus); is && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}

// pipeTo returns a pipe that is copied to w. end copies the rest, however slow w is, but doesn't wait for a daemon
// that keeps the pipe open. Only while the job stops does end wait: the program's children may be saving, and printing.
func (p program) pipeTo(w io.Writer, open func() (r, w *os.File, err error)) (pipe *os.File, end func(), err error) {
	const patience = 100 * time.Millisecond
	const maxRest = 4 << 20 // more than a pipe holds
	r, pipe, err := open()
	if err != nil {
		return nil, nil, err
	}
	var ending atomic.Bool
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		buffer := make([]byte, 32<<10)
		for rest := maxRest; rest > 0; {
			last := ending.Load()
			_ = r.SetReadDeadline(time.Now().Add(patience))
			n, err := r.Read(buffer)
			if n > 0 {
				_, _ = w.Write(buffer[:n]) // a lost link ends the program by other means
			}
			if last {
				rest -= n
			}
			if err != nil && (!errors.Is(err, os.ErrDeadlineExceeded) || last && !readable(r)) {
				return
			}
		}
	}()
	return pipe, func() {
		pipe.Close()
		if p.family.stopping() {
			select {
			case <-copied:
			case <-p.family.ended:
			}
		}
		ending.Store(true)
		<-copied
		r.Close()
		if l, is := w.(*lines); is {
			l.flush()
		}
	}, nil
}

// readable reports whether a pipe holds data. On a busy machine a deadline can pass before the read is tried.
func readable(pipe *os.File) (holds bool) {
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			n, _ := unix.IoctlGetInt(int(fd), unix.TIOCINQ)
			holds = n > 0
		})
	}
	return holds
}

// lines passes on whole lines, so that those of different machines don't mix.
type lines struct {
	to    io.Writer
	label string // goes before each
	open  []byte
}

// maxLine is the length at which a line is broken, in bytes.
const maxLine = 1 << 20

// labelled puts a rank before each line.
func labelled(to io.Writer, rank int) *lines {
	return &lines{to: to, label: fmt.Sprintf("[%d] ", rank)}
}

func (l *lines) Write(p []byte) (int, error) {
	var whole []byte
	for part := range bytes.Lines(p) {
		if l.open = append(l.open, part...); bytes.HasSuffix(part, []byte("\n")) {
			whole, l.open = append(append(whole, l.label...), l.open...), l.open[:0]
		}
	}
	if len(whole) > 0 {
		if _, err := l.to.Write(whole); err != nil {
			return 0, err
		}
	}
	if len(l.open) >= maxLine {
		l.flush()
	}
	return len(p), nil
}

// flush passes on an unfinished line. Only a labelled line gets a newline: other output may be binary data.
func (l *lines) flush() {
	switch {
	case len(l.open) == 0:
	case l.label == "":
		_, _ = l.to.Write(l.open)
		l.open = l.open[:0]
	default:
		_, _ = l.Write([]byte("\n"))
	}
}
