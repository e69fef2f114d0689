package bench

import (
	"context"
	"errors"
	"fmt"
	"io"

	"starling/federation/backoff"
	"starling/node/executor/slurm/slurmtest"
)

// slurm is a Slurm of this machine that does the same as the nodes, in turn with them. Its commands
// are what its users have: they begin a process for each request.
type slurm struct {
	*slurmtest.Cluster
	Version string
	said    io.Writer
	ends    []func()
}

// errAbsent says that Slurm isn't installed.
var errAbsent = errors.New("it is not installed")

// startSlurm starts one. End it with stop.
func startSlurm(said io.Writer) (s *slurm, err error) {
	s = &slurm{said: said}
	defer func() {
		if failure, is := recover().(error); is {
			s.stop()
			s, err = nil, failure
		}
	}()
	s.Cluster = slurmtest.Start(s, "PartitionName=main Nodes=ALL Default=YES MaxTime=INFINITE", "MaxJobCount=2000000")
	s.Version, err = s.Try("sbatch", "--version")
	return s, err
}

func (s *slurm) stop() {
	for _, end := range s.ends {
		end()
	}
}

// hold submits a job that is to wait.
func (s *slurm) hold(context.Context) error {
	return s.run("sbatch", "--hold", "--mem=100M", "--output=/dev/null", "--wrap=true")
}

// holdMany submits a thousand of them.
func (s *slurm) holdMany() error {
	return s.run("sbatch", "--hold", "--array=1-1000", "--mem=100M", "--output=/dev/null", "--wrap=true")
}

// list lists all jobs that there are.
func (s *slurm) list(context.Context) error { return s.run("squeue", "--array", "--states=all") }

// submit submits one that is to run.
func (s *slurm) submit(context.Context) error {
	return s.run("sbatch", "--mem=100M", "--output=/dev/null", "--wrap=true")
}

// array runs so many, and waits for their end. sbatch --wait would look only every few seconds.
func (s *slurm) array(ctx context.Context, jobs int) error {
	if err := s.run("sbatch", fmt.Sprint("--array=1-", jobs), "--mem=100M", "--output=/dev/null", "--wrap=true"); err != nil {
		return err
	}
	for ; ctx.Err() == nil; backoff.Sleep(ctx, 5*lookAgain) {
		if left, err := s.Try("squeue", "--noheader"); err != nil || left == "" {
			return err
		}
	}
	return ctx.Err()
}

// program runs one, and waits for its end.
func (s *slurm) program(context.Context) error { return s.run("srun", "--quiet", "--mem=100M", "true") }

func (s *slurm) run(command string, args ...string) error {
	if said, err := s.Try(command, args...); err != nil {
		return fmt.Errorf("%s %v: %w: %.500s", command, args, err, said)
	}
	return nil
}

// What follows is slurmtest.T, for who is no test.

// Errorf is described there.
func (s *slurm) Errorf(format string, args ...any) { fmt.Fprintf(s.said, format+"\n", args...) }

// Logf is described there.
func (s *slurm) Logf(format string, args ...any) { s.Errorf(format, args...) }

// Skipf is described there.
func (s *slurm) Skipf(string, ...any) { panic(errAbsent) }

// FailNow is described there.
func (s *slurm) FailNow() { panic(errors.New("it could not be used")) }

// Helper is described there.
func (s *slurm) Helper() {}

// Failed is described there.
func (s *slurm) Failed() bool { return false }

// Cleanup is described there.
func (s *slurm) Cleanup(end func()) { s.ends = append(s.ends, end) }
