package docker

import (
	"cmp"
	"context"
	"crypto/rand"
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
	// scriptVariable holds the script. As an argument of sh, it would match the user's pkill -f.
	scriptVariable = "STARLING_SHELL"
	startScript    = `unset ` + scriptVariable + `; echo $$; [ $# -gt 0 ] || set -- "$(command -v bash || echo /bin/sh)"; `
	// terminalScript follows startScript, with the terminal's size: engines before 23 ignore ConsoleSize.
	terminalScript = `stty rows %d cols %d 2>/dev/null; exec "$@"`
	// pipeScript follows startScript, with a mark. Two seconds after a process has ended, the engine drops the
	// output that it still has. So sh reports the command's status and stays, until all can be read without a pause.
	pipeScript = `exec 3>&2 2>/dev/null; (exec 2>&3 3>&-; exec "$@"); printf '%s%%03d' $? >&3; kill -STOP $$`
	// releaseScript ends that sh.
	releaseScript = `kill -KILL $1`
	// hangupScript gives the command two seconds between SIGHUP and SIGKILL.
	hangupScript = `kill -HUP -$1 && sleep 2; kill -KILL -$1`
	// noDetachKeys replaces Ctrl-P Ctrl-Q, which would cut the connection and hold back every Ctrl-P.
	// The engine always watches for some sequence; nobody types this one.
	noDetachKeys = "ctrl-^,ctrl-@,ctrl-^,ctrl-@,ctrl-_,ctrl-@,ctrl-^,ctrl-_"
	// shellTimeout is how long sh may take to print its pid, or to end.
	shellTimeout = 10 * time.Second
)

// shell is the shell.Runner of the container. The engine gives the command the container's user,
// environment, working directory and limits.
func (j *job) shell(ctx context.Context, c shell.Command) (code int, err error) {
	mark := "\x01" + rand.Text()
	id, attached, err := j.startShell(ctx, c.Request, mark)
	if err != nil {
		return 0, fmt.Errorf("the container can't be entered: %w", err)
	}
	defer attached.Close()
	ended := make(chan struct{})
	outTail, errTail := &tail{to: c.Stdout, ended: ended}, &tail{to: c.Stderr, ended: ended}
	stdout := &afterPid{to: outTail, known: make(chan struct{})}
	stderr := &statusFilter{to: errTail, mark: []byte(mark), ended: ended}
	running, end := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer end()
	if c.Terminal != nil {
		tasks.Go(func() { j.resize(running, id, c, stdout.known) })
	}
	go feedShell(attached, c, stdout.known, running.Done()) // see shell.Runner

	copied := make(chan error, 1)
	tasks.Go(func() { copied <- cmp.Or(copyShell(attached, c, stdout, stderr), outTail.flush(), errTail.flush()) })
	if err := j.awaitOutput(ctx, stdout, ended, copied); err != nil {
		_ = j.signal(ctx, stdout, hangupScript) // it fails if the container has ended, which is as good
		attached.Close()
		return 0, err
	}
	switch {
	case stdout.pid == 0:
		return 0, fmt.Errorf("a shell needs /bin/sh in the job's image, and a command of less than 128 KiB: %s", strings.TrimSpace(stdout.first.String()))
	case stderr.found():
		return stderr.status, nil
	case c.Terminal == nil: // sh was killed, or the engine has gone
		err = shell.ErrLost
	default:
		code, err = j.shellStatus(ctx, id)
	}
	if err != nil {
		_ = j.signal(ctx, stdout, hangupScript)
	}
	return code, err
}

// awaitOutput returns when all output is copied. It releases the sh of pipeScript when the command has ended.
func (j *job) awaitOutput(ctx context.Context, stdout *afterPid, ended <-chan struct{}, copied <-chan error) error {
	var stuck <-chan time.Time
	for {
		select {
		case <-ended:
			ended = nil
			if j.signal(ctx, stdout, releaseScript) != nil { // if the container has just ended, so does the output
				stuck = time.After(shellTimeout)
			}
		case <-stuck:
			return shell.ErrLost
		case err := <-copied:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (j *job) startShell(ctx context.Context, r shell.Request, mark string) (id string, attached client.HijackedResponse, err error) {
	options := client.ExecCreateOptions{
		AttachStdin: true, AttachStdout: true, AttachStderr: true, DetachKeys: noDetachKeys,
	}
	script := fmt.Sprintf(pipeScript, mark)
	if t := r.Terminal; t != nil {
		options.TTY, options.Env = true, t.Env()
		options.ConsoleSize = client.ConsoleSize{Height: uint(t.Size.Rows), Width: uint(t.Size.Columns)}
		script = fmt.Sprintf(terminalScript, t.Size.Rows, t.Size.Columns)
	}
	options.Cmd = []string{"/bin/sh", "-c", `eval "$` + scriptVariable + `"`, "sh"}
	options.Env = append(options.Env, scriptVariable+"="+setArguments(r.Args)+startScript+script)
	ctx, cancel := timely(ctx)
	defer cancel()
	made, err := j.engine.ExecCreate(ctx, j.name, options)
	if err != nil {
		return "", attached, err
	}
	got, err := j.engine.ExecAttach(ctx, made.ID, client.ExecAttachOptions{TTY: options.TTY, ConsoleSize: options.ConsoleSize})
	return made.ID, got.HijackedResponse, err
}

// setArguments is the command of sh that sets "$@".
func setArguments(args []string) string {
	words := []string{"set", "--"}
	for _, arg := range args {
		words = append(words, "'"+strings.ReplaceAll(arg, "'", `'\''`)+"'")
	}
	return strings.Join(words, " ") + "; "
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

func copyShell(from client.HijackedResponse, c shell.Command, stdout, stderr io.Writer) (err error) {
	if c.Terminal != nil {
		_, err = io.Copy(stdout, from.Reader)
	} else {
		_, err = stdcopy.StdCopy(stdout, stderr, from.Reader)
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

// signal starts a script in the container, with the pid that the shell has printed.
func (j *job) signal(ctx context.Context, stdout *afterPid, script string) error {
	select {
	case <-stdout.known:
	case <-time.After(shellTimeout):
		return errors.New("the command's pid isn't known")
	}
	ctx, cancel := timely(ctx)
	defer cancel()
	made, err := j.engine.ExecCreate(ctx, j.name, client.ExecCreateOptions{Cmd: []string{"/bin/sh", "-c", script, "sh", strconv.Itoa(stdout.pid)}})
	if err == nil {
		_, err = j.engine.ExecStart(ctx, made.ID, client.ExecStartOptions{Detach: true})
	}
	return err
}
