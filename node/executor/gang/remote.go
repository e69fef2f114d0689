//go:build linux

package gang

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"

	"starling/node/executor/shim/procs"
)

// execute runs a command for another machine, until it ends or the caller stops it or hangs up.
func (a *agent) execute(caller *link, m message) {
	a.executing.RLock()
	ended := sync.OnceFunc(a.executing.RUnlock)
	defer ended()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	chunks := make(chan []byte, 1) // feed asks for one at a time
	hungUp := make(chan struct{})
	go func() {
		defer close(hungUp)
		for got, _ := caller.receive(); got.Kind == stdin; got, _ = caller.receive() {
			chunks <- got.Data
		}
		if !a.family.stopping() { // else the command gets its SIGTERM with all others
			cancel()
		}
	}()
	p := program{name: m.Argv[0], argv: m.Argv, dir: m.Dir, stdout: stream{caller, stdout}, stderr: stream{caller, stderr}}
	p.family = a.family
	for _, variable := range m.Env {
		if !isLocal(variable) {
			p.env = append(p.env, variable)
		}
	}
	if _, err := os.Stat(p.dir); err != nil {
		fmt.Fprintf(p.stderr, "starling: machine %d has no directory %s; the command starts in the job's working directory\n", a.Rank, p.dir)
		p.dir = ""
	}
	if m.HasInput {
		r, w, err := os.Pipe()
		if err != nil {
			_ = caller.send(message{Kind: exited, Number: p.unstarted(err)})
			return
		}
		defer r.Close()
		defer w.Close()
		p.stdin = r
		go feed(ctx, w, caller, chunks)
	}
	_ = caller.send(message{Kind: exited, Number: p.run(ctx, a.Grace)})
	cancel()
	ended()
	if m.HasInput { // closing with a chunk unread would reset the connection, and drop the end of the output
		<-hungUp
	}
}

// isLocal reports whether a variable describes the machine, and so must not travel with a command.
func isLocal(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return slices.Contains([]string{"STARLING_RANK", "STARLING_HOSTNAME", "HOSTNAME", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"}, name) ||
		strings.HasSuffix(name, "_VISIBLE_DEVICES")
}

// connect reaches the agent of a machine that has started.
func (s *Spec) connect(ctx context.Context, rank int) (*link, error) {
	ctx, cancel := context.WithTimeout(ctx, silence)
	defer cancel()
	conn, err := s.dial(ctx, rank, agentService)
	if err != nil {
		return nil, err
	}
	return newLink(conn), nil
}

// call runs a line of the shell on a machine, with this process's environment and directory. It returns the exit status.
// When ctx is done, the command is asked to end. in may be nil.
func (s *Spec) call(ctx context.Context, rank int, line string, in *os.File, out, errs io.Writer) (int, error) {
	l, err := s.connect(ctx, rank)
	if err != nil {
		return 1, err
	}
	defer l.Close()
	dir, _ := os.Getwd()
	// copyOutput reports a lost link.
	_ = l.send(message{Kind: execute, Argv: []string{"/bin/sh", "-c", line}, Dir: dir, Env: os.Environ(), HasInput: in != nil})
	defer context.AfterFunc(ctx, func() { _ = l.send(message{Kind: stop}) })()
	requests, unreadable := make(chan struct{}, 1), make(chan error, 1)
	defer close(requests)
	go func() { // a read may block until this process ends
		if err := sendInput(l, in, requests); err != nil {
			unreadable <- err
			l.Close()
		}
	}()
	code, err := l.copyOutput(out, errs, requests)
	if len(unreadable) > 0 {
		return 1, fmt.Errorf("read the standard input: %w", <-unreadable)
	}
	if err != nil {
		return 1, fmt.Errorf("the connection to machine %d was lost: %w", rank, err)
	}
	return code, nil
}

// rsh stands in for ssh: rsh [OPTION...] HOST WORD... Of the options, only -n has an effect.
func rsh(s *Spec, args []string) (int, error) {
	in := os.Stdin
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		if args[0] == "-n" {
			in = nil
		}
		args = args[1:]
	}
	if len(args) < 2 {
		return 2, errors.New("usage: starling-rsh HOST COMMAND")
	}
	// Open MPI cuts the domain off a name.
	rank := slices.IndexFunc(s.Hosts, func(host string) bool { return host == args[0] || strings.HasPrefix(host, args[0]+".") })
	if rank < 0 {
		return 2, fmt.Errorf("%q is not one of the job's machines: %s", args[0], strings.Join(s.Hosts, ", "))
	}
	line := strings.Join(args[1:], " ")
	if !procs.IsLauncher(os.Getppid()) {
		return s.call(context.Background(), rank, line, in, os.Stdout, os.Stderr)
	}
	// A stop of the job ends the shell around MPI's daemon. If mpirun saw that failure, it would kill all ranks.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	code, err := s.call(ctx, rank, line, nil, os.Stdout, os.Stderr)
	if s.stopping() {
		return 0, err
	}
	return code, err
}
