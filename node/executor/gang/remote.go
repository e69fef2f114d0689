//go:build linux

package gang

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// execute runs a command for another machine, until it ends or the caller hangs up.
func (a *agent) execute(caller *link, m message) {
	a.executing.RLock()
	defer a.executing.RUnlock()
	ctx, cancel := context.WithCancel(a.running)
	defer cancel()
	go func() {
		_, _ = caller.receive()
		cancel()
	}()
	p := program{name: m.Argv[0], argv: m.Argv, dir: m.Dir, stdout: stream{caller, stdout}, stderr: stream{caller, stderr}}
	for _, variable := range m.Env {
		if !isLocal(variable) {
			p.env = append(p.env, variable)
		}
	}
	if _, err := os.Stat(p.dir); err != nil {
		fmt.Fprintf(p.stderr, "starling: machine %d has no directory %s; the command starts in the job's own\n", a.Rank, p.dir)
		p.dir = ""
	}
	_ = caller.send(message{Kind: exited, Number: p.run(ctx, a.Grace)})
}

// isLocal reports whether a variable describes the machine, and so must not travel with a command.
func isLocal(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return slices.Contains([]string{"STARLING_RANK", "STARLING_HOSTNAME", "HOSTNAME", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"}, name) ||
		strings.HasSuffix(name, "_VISIBLE_DEVICES")
}

// call runs a line of the shell on a machine, with this process's environment and directory. It returns the exit status.
func (s *Spec) call(rank int, line string, out, errs io.Writer) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), silence)
	defer cancel()
	conn, err := s.dial(ctx, rank, agentService)
	if err != nil {
		return 1, err
	}
	l := newLink(conn)
	defer l.Close()
	dir, _ := os.Getwd()
	err = l.send(message{Kind: execute, Argv: []string{"/bin/sh", "-c", line}, Dir: dir, Env: os.Environ()})
	for err == nil {
		var m message
		switch m, err = l.receive(); m.Kind {
		case stdout:
			_, _ = out.Write(m.Data)
		case stderr:
			_, _ = errs.Write(m.Data)
		case exited:
			return m.Number, nil
		}
	}
	return 1, fmt.Errorf("the connection to machine %d is lost: %w", rank, err)
}

// rsh stands in for ssh: rsh [OPTION...] HOST WORD... It passes on no standard input.
func rsh(s *Spec, args []string) (int, error) {
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		args = args[1:]
	}
	if len(args) < 2 {
		return 2, errors.New("write starling-rsh HOST COMMAND")
	}
	// Open MPI cuts the domain off a name.
	rank := slices.IndexFunc(s.Hosts, func(host string) bool { return host == args[0] || strings.HasPrefix(host, args[0]+".") })
	if rank < 0 {
		return 2, fmt.Errorf("%q is none of the job's machines: %s", args[0], strings.Join(s.Hosts, ", "))
	}
	return s.call(rank, strings.Join(args[1:], " "), os.Stdout, os.Stderr)
}
