//go:build linux

package slurm

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/node/executor/process"
	"starling/node/executor/work"
)

const (
	// copyWait is how long a copy waits for a machine, in seconds. Then the executor makes it itself.
	copyWait = "60"
	// slowestCopy sets the time limit of a copy, in bytes a second.
	slowestCopy = 20 << 20
)

// Copy implements batch.Copier, by a job of one core.
func (s *System) Copy(ctx context.Context, a *work.Attempt, bytes int64) error {
	if s.AsUser != nil {
		return errors.New("the account that may use sudo runs no job")
	}
	c, to := s.known(ctx), s.queue(a.Despatch.Queue)
	walltime := tighter(5*time.Minute+time.Duration(bytes/slowestCopy)*time.Second, c.maxTime(to))
	partitions, limit, _ := c.route(to, demand{walltime: walltime}) // srun has the last word
	if err := s.calls.Wait(ctx); err != nil {
		return err
	}
	job := exec.CommandContext(ctx, filepath.Join(s.Commands, "srun"), slices.Concat(
		[]string{"--job-name=starling-copy", "--comment=" + comment(a.Despatch), "--immediate=" + copyWait, "--quiet", "--mpi=none", "--export=NONE", "--chdir=/"},
		s.size(c, 1, despatch.Capacity{}, nil, limit), s.choices(a.Despatch.Queue), onlyIn(to, partitions),
		[]string{s.Program, "shim", process.CopyCommand, string(a.Dir)})...)
	complaints := bounded{most: maxSaid}
	job.Env, job.Stderr, job.WaitDelay = s.environment, &complaints, patience
	job.Cancel = func() error { return job.Process.Signal(syscall.SIGTERM) } // srun then ends its job
	job.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}       // the executor's next life copies anew
	if err := job.Run(); err != nil {
		return &commandError{name: "srun", said: said(complaints.String(), "srun"), err: err}
	}
	return nil
}
