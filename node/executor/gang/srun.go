//go:build linux

package gang

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// step is what package srun has placed on the machines.
type step struct {
	shares []share
	tasks  int
	// killOnFailure ends all tasks when one fails. mpirun always does.
	killOnFailure bool
	argv          []string
}

// share is a machine's part of a step.
type share struct{ machine, tasks int }

const maxTasks = 1 << 20

// startTasks runs a step. The arguments are MACHINE:TASKS,..., the values of --mpi and --kill-on-bad-exit, and the command.
func startTasks(spec *Spec, args []string) (int, error) {
	if len(args) < 4 {
		return 2, errors.New("use srun to start tasks")
	}
	s := step{killOnFailure: args[2] == "1", argv: args[3:]}
	for text := range strings.SplitSeq(args[0], ",") {
		var on share
		_, err := fmt.Sscanf(text, "%d:%d", &on.machine, &on.tasks)
		if err != nil || on.machine < 0 || on.machine >= len(spec.Hosts) || on.tasks < 1 || on.tasks > maxTasks {
			return 2, fmt.Errorf("the task specification %q is not valid for this job", text)
		}
		s.shares, s.tasks = append(s.shares, on), s.tasks+on.tasks
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if args[1] == "none" {
		return s.direct(ctx, spec)
	}
	return s.underMPI(ctx, spec)
}

// direct has the agents start the tasks, and returns their highest exit status.
func (s step) direct(ctx context.Context, spec *Spec) (code int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	warnOfInput("srun")
	words := "exec"
	for _, word := range s.argv {
		words += " " + quote(word)
	}
	type ending struct {
		code int
		err  error
	}
	endings, task := make(chan ending, s.tasks), 0
	for _, on := range s.shares {
		for local := range on.tasks {
			line := fmt.Sprintf("export _rank=%d _local=%d; %s", task, local, words)
			go func() {
				out, errs := &lines{to: os.Stdout}, &lines{to: os.Stderr}
				code, err := spec.call(ctx, on.machine, line, out, errs)
				out.flush()
				errs.flush()
				endings <- ending{code, err}
			}()
			task++
		}
	}
	for range s.tasks {
		e := <-endings
		if code, err = max(code, e.code), errors.Join(err, e.err); e.code != 0 && s.killOnFailure {
			cancel()
		}
	}
	return code, err
}

func (s step) underMPI(ctx context.Context, spec *Spec) (int, error) {
	var hosts []string
	for _, on := range s.shares {
		hosts = append(hosts, fmt.Sprintf("%s:%d", spec.Hosts[on.machine], on.tasks))
	}
	options := []string{"-n", strconv.Itoa(s.tasks), "-host", strings.Join(hosts, ",")}
	if isOpenMPI() {
		options = append(options, "--oversubscribe", "--map-by", "slot") // else version 5 fills the first machine
	}
	wrapper, end, err := spec.collectRanks(false)
	if err != nil {
		return 1, err
	}
	defer end()
	p := program{name: "mpirun", stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr}
	p.argv = slices.Concat([]string{"mpirun"}, options, wrapper, s.argv)
	p.jobStops = spec.stopping
	aborted, abort := context.WithCancel(context.Background())
	defer abort()
	defer context.AfterFunc(ctx, func() {
		// When the job stops, the agents signal the ranks. A signal to mpirun would cut their grace short.
		if !p.jobStops() {
			abort()
		}
	})()
	return p.run(aborted, spec.Grace), nil
}
