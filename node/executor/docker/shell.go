package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"starling/api/shell"
	"starling/federation/backoff"
)

// The engine can't signal what it has started in a container, and leaves it running when its
// client goes. So sh first prints the command's pid, and a second sh signals that process group.
const (
	startScript = `echo $$; [ $# -gt 0 ] || set -- "$(command -v bash || echo /bin/sh)"; exec "$@"`
	// hangupScript gives the command two seconds between SIGHUP and SIGKILL.
	hangupScript = `kill -HUP -$1 && sleep 2; kill -KILL -$1`
	// noDetachKeys replaces Ctrl-P Ctrl-Q, which would cut the connection and hold back every Ctrl-P.
	// The engine always watches for some sequence; nobody types this one.
	noDetachKeys = "ctrl-^,ctrl-@,ctrl-^,ctrl-@,ctrl-_,ctrl-@,ctrl-^,ctrl-_"
	// pidTimeout is how long a command whose client has gone may take to print its pid.
	pidTimeout = 10 * time.Second
)

// shell is the shell.Runner of the container. The engine gives the command the container's user,
// environment, working directory and limits.
func (j *job) shell(ctx context.Context, c shell.Command) (int, error) {
	id, attached, err := j.startShell(ctx, c.Request)
	if err != nil {
		return 0, fmt.Errorf("the container can't be entered: %w", err)
	}
	defer attached.Close()
	stdout := &afterPid{to: c.Stdout, known: make(chan struct{})}
	running, end := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer end()
	if c.Terminal != nil {
		tasks.Go(func() { j.resize(running, id, c, stdout.known) })
	}
	go feedShell(attached, c, stdout.known, running.Done()) // see shell.Runner

	copied := make(chan error, 1)
	tasks.Go(func() { copied <- copyShell(attached, c, stdout) })
	select {
	case err = <-copied:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		j.hangUp(ctx, stdout)
		attached.Close()
		return 0, err
	}
	if stdout.pid == 0 {
		return 0, fmt.Errorf("a shell needs /bin/sh in the job's image: %s", strings.TrimSpace(stdout.first.String()))
	}
	code, err := j.shellStatus(ctx, id)
	if err != nil {
		j.hangUp(ctx, stdout)
	}
	return code, err
}

func (j *job) startShell(ctx context.Context, r shell.Request) (id string, attached client.HijackedResponse, err error) {
	options := client.ExecCreateOptions{
		AttachStdin: true, AttachStdout: true, AttachStderr: true, DetachKeys: noDetachKeys,
	}
	script := startScript
	if t := r.Terminal; t != nil {
		options.TTY, options.Env = true, t.Env()
		options.ConsoleSize = client.ConsoleSize{Height: uint(t.Size.Rows), Width: uint(t.Size.Columns)}
		script = fmt.Sprintf("stty rows %d cols %d 2>/dev/null; %s", t.Size.Rows, t.Size.Columns, script) // engines before 23 ignore ConsoleSize
	}
	options.Cmd = append([]string{"/bin/sh", "-c", script, "sh"}, r.Args...)
	ctx, cancel := timely(ctx)
	defer cancel()
	made, err := j.engine.ExecCreate(ctx, j.name, options)
	if err != nil {
		return "", attached, err
	}
	got, err := j.engine.ExecAttach(ctx, made.ID, client.ExecAttachOptions{TTY: options.TTY, ConsoleSize: options.ConsoleSize})
	return made.ID, got.HijackedResponse, err
}

// feedShell waits for the pid: a terminal would echo the input before it.
func feedShell(to client.HijackedResponse, c shell.Command, pidKnown, ended <-chan struct{}) {
	select {
	case <-pidKnown:
	case <-ended:
		return
	}
	if _, err := io.Copy(to.Conn, c.Stdin); err == nil && c.Terminal == nil {
		_ = to.CloseWrite()
	}
	_, _ = io.Copy(io.Discard, c.Stdin) // what the command won't read
}

func copyShell(from client.HijackedResponse, c shell.Command, stdout io.Writer) (err error) {
	if c.Terminal != nil {
		_, err = io.Copy(stdout, from.Reader)
	} else {
		_, err = stdcopy.StdCopy(stdout, c.Stderr, from.Reader)
	}
	if errors.Is(err, syscall.ECONNRESET) { // the engine has closed with input unread, after all output
		return nil
	}
	return err
}

// resize sets the terminal's size when the command has started, for images without stty, and whenever it changes.
func (j *job) resize(ctx context.Context, id string, c shell.Command, started <-chan struct{}) {
	for size := c.Terminal.Size; ; {
		select {
		case <-started:
			started = nil
		case size = <-c.Resized:
		case <-ctx.Done():
			return
		}
		_, _ = j.engine.ExecResize(ctx, id, client.ExecResizeOptions{Height: uint(size.Rows), Width: uint(size.Columns)})
	}
}

// shellStatus waits for the command's end, which may come after that of its output.
func (j *job) shellStatus(ctx context.Context, id string) (int, error) {
	for retry := (backoff.Backoff{Min: 10 * time.Millisecond, Max: time.Second}); ; retry.Wait(ctx) {
		got, err := j.engine.ExecInspect(ctx, id, client.ExecInspectOptions{})
		if err != nil {
			return 0, shell.ErrLost
		}
		if !got.Running {
			return got.ExitCode, nil
		}
	}
}

// hangUp ends a command whose client has gone. That fails if the container has ended, which is as good.
func (j *job) hangUp(ctx context.Context, stdout *afterPid) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pidTimeout)
	defer cancel()
	select {
	case <-stdout.known:
	case <-ctx.Done():
		return
	}
	made, err := j.engine.ExecCreate(ctx, j.name, client.ExecCreateOptions{Cmd: []string{"/bin/sh", "-c", hangupScript, "sh", strconv.Itoa(stdout.pid)}})
	if err == nil {
		_, _ = j.engine.ExecStart(ctx, made.ID, client.ExecStartOptions{Detach: true})
	}
}

// afterPid reads the first line of the output as a pid, and passes the rest on. If that line is
// something else, it is the engine's error, and is kept in first.
type afterPid struct {
	to    io.Writer
	first bytes.Buffer
	pid   int
	known chan struct{} // closed when pid is set
}

func (w *afterPid) Write(p []byte) (int, error) {
	if w.pid != 0 {
		return w.to.Write(p)
	}
	const maxError = 4 << 10
	if w.first.Len() < maxError {
		w.first.Write(p)
	}
	line, rest, whole := bytes.Cut(w.first.Bytes(), []byte("\n"))
	pid, err := strconv.Atoi(string(bytes.TrimSpace(line)))
	if !whole || err != nil || pid <= 1 {
		return len(p), nil
	}
	w.pid = pid
	close(w.known)
	_, err = w.to.Write(rest)
	return len(p), err
}
