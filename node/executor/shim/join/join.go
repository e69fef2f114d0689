//go:build linux

package join

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/shell"
)

// The files that Main inherits. Its standard input is the Spec.
const (
	// ConnFD is the connection to the client.
	ConnFD = 3
	// TargetFD is the directory in /proc of the process whose namespaces are joined.
	TargetFD = 4
)

// Spec is what a command shares with the job's program, beside its namespaces.
type Spec struct {
	Env []string `json:"env"`
	Cwd string   `json:"cwd"`
	// Sandboxed drops all capabilities, and takes the terminal from the job's own /dev.
	Sandboxed  bool                `json:"sandboxed"`
	NoNewPrivs bool                `json:"noNewPrivs"`
	Limits     map[int]unix.Rlimit `json:"limits"` // by resource
	Nice       *int                `json:"nice,omitempty"`
}

// hangupGrace is how long a command has between SIGHUP and SIGKILL when its client has gone.
const hangupGrace = 2 * time.Second

// Main serves one shell, and returns the exit status of this process. started is called with the
// command's pid.
func Main(started func(spec Spec, pid int)) int {
	// A job that is stopped has its grace, and so has its shell.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	file := os.NewFile(ConnFD, "client")
	conn, err := net.FileConn(file)
	file.Close()
	var spec Spec
	if err = errors.Join(err, json.UnmarshalRead(os.Stdin, &spec)); err != nil {
		fmt.Fprintln(os.Stderr, "shim: shell:", err)
		return 1
	}
	shell.Serve(context.Background(), conn, func(ctx context.Context, c shell.Command) (int, error) {
		return spec.run(ctx, c, started)
	})
	return 0
}

func (s Spec) run(ctx context.Context, c shell.Command, started func(Spec, int)) (int, error) {
	target, err := openTarget(TargetFD)
	if err != nil {
		return 0, fmt.Errorf("the job can't be entered: %w", err)
	}
	defer target.close()
	if s.Sandboxed && !target.inSandbox() {
		return 0, errors.New("the job's sandbox can't be found")
	}
	files, err := openStdio(c, target, s.Sandboxed)
	if err != nil {
		return 0, fmt.Errorf("a terminal can't be allocated for the job: %w", err)
	}
	defer files.close()
	if c.Terminal != nil {
		for _, variable := range c.Terminal.Env() {
			name, _, _ := strings.Cut(variable, "=")
			s.Env = append(slices.DeleteFunc(s.Env, func(v string) bool { return strings.HasPrefix(v, name+"=") }), variable)
		}
	}
	pid, err := s.spawn(target, c.Request, files.child)
	files.closeChild()
	if err != nil {
		return 0, fmt.Errorf("the job can't be entered: %w", err)
	}
	started(s, pid)
	code := supervise(ctx, pid, files, c)
	if code == 128+int(syscall.SIGKILL) && target.ended() {
		return 0, shell.ErrJobEnded
	}
	return code, nil
}

// supervise copies a command's input and output until it has ended, or ends it when ctx is done.
func supervise(ctx context.Context, pid int, files *stdio, c shell.Command) int {
	ended := make(chan struct{})
	var tasks sync.WaitGroup
	tasks.Go(func() { files.copyOutput(c, ended) })
	tasks.Go(func() { files.resize(c.Resized, ended) })
	go files.copyInput(c) // see shell.Runner

	hungUp := make(chan struct{})
	stay := context.AfterFunc(ctx, func() {
		defer close(hungUp)
		files.close()
		select {
		case <-ended: // perhaps long ago, and its pid is another's by now. What it has left ends with the job
		default:
			hangUp(pid)
		}
	})
	status := wait(pid)
	close(ended)
	files.drain()
	tasks.Wait()
	if !stay() {
		<-hungUp
	}
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

// hangUp ends a process group.
func hangUp(group int) {
	_ = syscall.Kill(-group, syscall.SIGHUP)
	for deadline := time.Now().Add(hangupGrace); syscall.Kill(-group, 0) == nil; time.Sleep(hangupGrace / 40) {
		if time.Now().After(deadline) {
			_ = syscall.Kill(-group, syscall.SIGKILL)
			return
		}
	}
}

func wait(pid int) (status syscall.WaitStatus) {
	for {
		if _, err := syscall.Wait4(pid, &status, 0, nil); err != syscall.EINTR {
			return status
		}
	}
}
