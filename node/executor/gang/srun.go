//go:build linux

package gang

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/pflag"
)

// Slurm's own srun would start tasks outside the sandbox, as the account that all sessions share. This one starts them
// in the session, and so works wherever the session runs. It goes through mpirun if there is one, so that the tasks of
// an MPI program find each other.

// step is what srun is asked to start.
type step struct {
	tasks, nodes, perNode int
	label, plain          bool
	argv                  []string
}

// parseStep reads the arguments of srun. tasks is the job's own number of them.
func parseStep(args []string, machines, tasks int) (s step, err error) {
	flags := pflag.NewFlagSet("srun", pflag.ContinueOnError)
	flags.SetInterspersed(false)
	flags.SetOutput(io.Discard)
	flags.IntVarP(&s.tasks, "ntasks", "n", 0, "")
	flags.IntVarP(&s.nodes, "nodes", "N", 0, "")
	flags.IntVar(&s.perNode, "ntasks-per-node", 0, "")
	flags.BoolVarP(&s.label, "label", "l", false, "")
	mpi, export := flags.String("mpi", "", ""), flags.String("export", "ALL", "")
	// These only choose among the resources that the session has anyway.
	for _, option := range strings.Fields("account/A cpus-per-task/c gpus/G job-name/J partition/p time/t cpu-bind cpu_bind gpu-bind gpus-per-node gpus-per-task gres hint mem mem-per-cpu") {
		name, short, _ := strings.Cut(option, "/")
		flags.StringP(name, short, "", "")
	}
	for _, option := range strings.Fields("kill-on-bad-exit/K overcommit/O quiet/Q oversubscribe/s unbuffered/u verbose/v exact exclusive overlap") {
		name, short, _ := strings.Cut(option, "/")
		flags.BoolP(name, short, false, "")
	}
	if err := flags.Parse(args); err != nil {
		return s, fmt.Errorf("%w; this srun knows -n, -N, --ntasks-per-node, -l and --mpi", err)
	}
	s.argv, s.plain = flags.Args(), *mpi == "none"
	switch {
	case len(s.argv) == 0:
		return s, errors.New("no command is given")
	case *export != "ALL":
		return s, errors.New("--export isn't supported here; set the variables in the script")
	case min(s.tasks, s.nodes, s.perNode) < 0 || s.nodes > machines || s.perNode > maxTasks:
		return s, fmt.Errorf("the job has %d nodes, and numbers must be positive", machines)
	}
	s.tasks = cmp.Or(s.tasks, s.perNode*cmp.Or(s.nodes, machines), tasks, s.nodes, machines)
	if s.tasks < 1 || s.tasks > maxTasks {
		return s, fmt.Errorf("a step has 1 to %d tasks", maxTasks)
	}
	if s.nodes = min(cmp.Or(s.nodes, machines), s.tasks); s.perNode > 0 {
		needed := (s.tasks + s.perNode - 1) / s.perNode
		if needed > s.nodes {
			return s, fmt.Errorf("%d tasks need %d nodes with %d on each, and the step has %d", s.tasks, needed, s.perNode, s.nodes)
		}
	}
	return s, nil
}

const maxTasks = 1 << 20

// tasksOn is how many tasks the step's nth node gets. Consecutive tasks share a node.
func (s step) tasksOn(n int) int { return (s.tasks + s.nodes - 1 - n) / s.nodes }

// refusedFile marks, in the agent's directory, that srun has refused a step.
const refusedFile = "srun.refused"

func srun(spec *Spec, args []string) (int, error) {
	bin := spec.bin()
	tasks, _ := strconv.Atoi(os.Getenv("SLURM_NTASKS"))
	s, err := parseStep(args, len(spec.Hosts), tasks)
	if err != nil {
		err = fmt.Errorf("srun: %w", err)
		return 1, errors.Join(err, os.WriteFile(filepath.Join(bin, refusedFile), []byte(err.Error()), 0o600))
	}
	ranks, first := make([]int, s.nodes), 0
	if s.nodes < len(spec.Hosts) {
		first = nextTurns(bin, s.nodes)
	}
	for n := range ranks {
		ranks[n] = (first + n) % len(spec.Hosts)
	}
	setenv(append(spec.threads(s.tasksOn(0)), "SLURM_NTASKS="+strconv.Itoa(s.tasks), "SLURM_NPROCS="+strconv.Itoa(s.tasks)), true)
	if _, err := exec.LookPath("mpirun"); err != nil || s.plain || s.tasks == 1 {
		return s.direct(spec, ranks)
	}
	return s.underMPI(spec, ranks), nil
}

// nextTurns lets steps that need only some of the machines take turns among them, and returns the first machine.
func nextTurns(dir string, nodes int) int {
	turns, err := os.OpenFile(filepath.Join(dir, "srun.turns"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return 0
	}
	defer turns.Close()
	_, _ = turns.Write(make([]byte, nodes))
	end, _ := turns.Seek(0, io.SeekCurrent)
	return max(0, int(end)-nodes)
}

// asTask is shell code that sets the variables of a task, whose numbers are in $task and $local, and runs "$@".
const asTask = `export SLURM_PROCID=$task SLURM_LOCALID=$local SLURM_NODEID=$STARLING_RANK SLURMD_NODENAME=$STARLING_HOSTNAME; exec "$@"`

// direct has the agents start the tasks. The first failure ends all.
func (s step) direct(spec *Spec, ranks []int) (int, error) {
	words := "set --"
	for _, word := range s.argv {
		words += " " + quote(word)
	}
	type ending struct {
		code int
		err  error
	}
	endings, task := make(chan ending, s.tasks), 0
	for n, rank := range ranks {
		for local := range s.tasksOn(n) {
			line := fmt.Sprintf("task=%d local=%d; %s; %s", task, local, words, asTask)
			out, errs := s.output(os.Stdout, task), s.output(os.Stderr, task)
			go func() {
				code, err := spec.call(rank, line, out, errs)
				out.flush()
				errs.flush()
				endings <- ending{code, err}
			}()
			task++
		}
	}
	for range s.tasks {
		if e := <-endings; e.code != 0 {
			return e.code, e.err // the agents end the others when this process hangs up
		}
	}
	return 0, nil
}

func (s step) output(to io.Writer, task int) *lines {
	if s.label {
		return labelled(to, task)
	}
	return &lines{to: to, edit: func(line []byte) []byte { return line }}
}

func (s step) underMPI(spec *Spec, ranks []int) int {
	var hosts []string
	for n, rank := range ranks {
		hosts = append(hosts, fmt.Sprintf("%s:%d", spec.Hosts[rank], s.tasksOn(n)))
	}
	p := program{name: "mpirun", stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr}
	p.argv = []string{"mpirun", "-n", strconv.Itoa(s.tasks), "-host", strings.Join(hosts, ",")}
	if isOpenMPI() {
		p.argv = append(p.argv, "--oversubscribe")
		if s.label {
			p.argv, p.stdout, p.stderr = append(p.argv, "--tag-output"), relabelled(p.stdout), relabelled(p.stderr)
		}
	} else if s.label {
		p.argv = append(p.argv, "-prepend-rank")
	}
	const numbers = `task=${OMPI_COMM_WORLD_RANK:-$PMI_RANK} local=${OMPI_COMM_WORLD_LOCAL_RANK:-$MPI_LOCALRANKID}; `
	p.argv = append(append(p.argv, "/bin/sh", "-c", numbers+asTask, "srun"), s.argv...)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	return p.run(ctx, spec.Grace)
}
