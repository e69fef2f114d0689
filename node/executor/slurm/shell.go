//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"starling/api/shell"
	"starling/node/executor/batch"
	"starling/node/executor/process"
)

// Shell implements batch.ShellRunner. A step on the job's first machine only carries the bytes to
// the job's shim, which starts the command. So no port is opened, and Slurm decides who may connect.
func (s *System) Shell(ctx context.Context, job *batch.Job, c shell.Command) (int, error) {
	if err := process.CheckShell(job.Run.Executable, s.Process); err != nil {
		return 0, err
	}
	jobs, err := s.jobs(ctx, job.Name)
	if err == nil {
		err = s.calls.Wait(ctx)
	}
	if err != nil {
		return 0, fmt.Errorf("find the job in Slurm: %w", err)
	}
	at := slices.IndexFunc(jobs, func(j listed) bool { return j.state == "RUNNING" })
	if at < 0 {
		return 0, errors.New("the job isn't running in Slurm at the moment")
	}
	conn, end, err := s.accountOfJob(job).attach(ctx, job, jobs[at].id)
	if err != nil {
		return 0, err
	}
	code, err := shell.Run(ctx, conn, c)
	if why := end(); errors.Is(err, shell.ErrLost) {
		err = fmt.Errorf("%w: srun: %s", err, cmp.Or(why, "it has ended"))
	}
	return code, err
}
