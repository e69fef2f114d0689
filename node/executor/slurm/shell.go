//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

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
	conn, theirs, err := socketPair()
	if err != nil {
		return 0, err
	}
	defer conn.Close()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	step := exec.CommandContext(ctx, filepath.Join(s.Commands, "srun"),
		"--jobid="+jobs[at].id, "--job-name=shell", "--overlap", "--nodes=1", "--ntasks=1", "--relative=0",
		"--unbuffered", "--quiet", "--mpi=none", "--export=NONE", "--chdir=/",
		s.Program, "shim", process.AttachCommand, string(job.Dir))
	complaints := bounded{most: maxSaid}
	step.Env, step.Stdin, step.Stdout, step.Stderr = s.environment, theirs, theirs, &complaints
	step.Cancel = func() error { return step.Process.Signal(syscall.SIGTERM) } // srun then ends its step
	step.WaitDelay = 5 * time.Second
	err = step.Start()
	theirs.Close()
	if err != nil {
		return 0, err
	}
	code, err := shell.Run(ctx, conn, c)
	// With its input closed the step ends by itself, and isn't listed as cancelled.
	defer time.AfterFunc(time.Second, cancel).Stop()
	_ = step.Wait()
	if errors.Is(err, shell.ErrLost) {
		err = fmt.Errorf("%w: srun: %s", err, cmp.Or(said(complaints.String(), "srun"), "it has ended"))
	}
	return code, err
}

// socketPair returns a connection, and its other end for a child.
func socketPair() (net.Conn, *os.File, error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "step"), os.NewFile(uintptr(fds[1]), "step")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		return nil, nil, errors.Join(err, theirs.Close())
	}
	return conn, theirs, nil
}
