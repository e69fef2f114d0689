//go:build linux

package slurm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/shim"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/jobscript"
	"starling/node/executor/work"
)

// An account is a Unix user under which jobs run. It is the only way to a job's files, and to the commands that need its
// owner. All else reads the executor's own directory of the attempt, which refresh and copyOut bring up to date.
type account interface {
	copyIn(ctx context.Context, job *batch.Job) error
	// submit runs sbatch for a job that is prepared, and returns what that prints.
	submit(ctx context.Context, job *batch.Job, options []string) (string, error)
	// estimate runs sbatch --test-only, and returns what that says.
	estimate(ctx context.Context, options []string) (string, error)
	// refresh gets what the program has printed and used so far, and refreshEnd also how it has begun and ended.
	refresh(ctx context.Context, job *batch.Job) error
	refreshEnd(ctx context.Context, job *batch.Job) error
	// reach says how users reach the program now.
	reach(ctx context.Context, job *batch.Job) (batch.Reach, error)
	growth(ctx context.Context, job *batch.Job) int64
	// request leaves a request for a job's shim, and signals it if it runs.
	request(ctx context.Context, j listed, r shim.Request) error
	cancel(ctx context.Context, j listed) error
	// cancelUnlisted cancels a job that squeue doesn't show, if it is there all the same.
	cancelUnlisted(ctx context.Context, name string) error
	// attach connects to the shim of a running job. end closes the connection, and says why srun has ended.
	attach(ctx context.Context, job *batch.Job, id string) (conn net.Conn, end func() string, err error)
	// review corrects how a job has ended by the files in its directory, as far as these can't be trusted.
	review(ctx context.Context, job *batch.Job, end batch.End) (batch.End, error)
	copyOut(ctx context.Context, job *batch.Job) error
}

// accountOf returns the account of a login. With AsUser no job has this process's own, which may use sudo.
func (s *System) accountOf(login string) account {
	if s.AsUser == nil {
		return ownAccount{s}
	}
	return mappedAccount{s, login}
}

func (s *System) accountOfJob(job *batch.Job) account { return s.accountOf(job.Despatch.Queue.Login) }

// directoryOf returns where the login of a job has its copies and caches; "" without AsUser.
func (s *System) directoryOf(d *despatch.Despatch) string {
	if s.AsUser == nil {
		return ""
	}
	return asuser.DirectoryOf(s.AsUser.Directory, d.Queue.Login)
}

// CopyOf implements batch.Carrier.
func (s *System) CopyOf(job *batch.Job) string {
	if s.AsUser == nil {
		return ""
	}
	return filepath.Join(s.directoryOf(job.Despatch), job.Name)
}

// HasCopies implements batch.Carrier.
func (s *System) HasCopies() bool { return s.AsUser != nil }

// UseInCache implements batch.Carrier. Without an answer, the packages are installed again.
func (s *System) UseInCache(ctx context.Context, a *work.Attempt, environment string) bool {
	ctx, cancel := context.WithTimeout(ctx, helperTimeout)
	defer cancel()
	_, err := mappedAccount{s, a.Despatch.Queue.Login}.call(ctx, asuser.Request{Verb: asuser.Use, File: environment}, nil)
	return err == nil
}

// CopyIn implements batch.Carrier.
func (s *System) CopyIn(ctx context.Context, job *batch.Job) error {
	return s.accountOfJob(job).copyIn(ctx, job)
}

// CopyOut implements batch.Carrier.
func (s *System) CopyOut(ctx context.Context, job *batch.Job) error {
	return s.accountOfJob(job).copyOut(ctx, job)
}

// Growth implements batch.Carrier.
func (s *System) Growth(ctx context.Context, job *batch.Job) int64 {
	return s.accountOfJob(job).growth(ctx, job)
}

// Collect implements batch.System.
func (s *System) Collect(ctx context.Context, job *batch.Job) error {
	return s.accountOfJob(job).refresh(ctx, job)
}

// ownAccount runs jobs as this process's user, in the executor's own directory.
type ownAccount struct{ *System }

func (ownAccount) copyIn(_ context.Context, job *batch.Job) error {
	if job.Despatch.Queue.Login != "" {
		return refuse(executor.CodeUnsupported, "this executor no longer runs jobs under their users' logins")
	}
	return nil
}

func (ownAccount) refreshEnd(context.Context, *batch.Job) error { return nil }
func (ownAccount) copyOut(context.Context, *batch.Job) error    { return nil }
func (ownAccount) refresh(context.Context, *batch.Job) error    { return nil }
func (ownAccount) growth(context.Context, *batch.Job) int64     { return 0 }

func (ownAccount) review(_ context.Context, _ *batch.Job, end batch.End) (batch.End, error) {
	return end, nil
}

func (a ownAccount) scriptOf(job *batch.Job) jobscript.Job {
	return jobscript.Job{Program: a.Program, Dir: string(job.Dir)}
}

func (a ownAccount) submit(ctx context.Context, job *batch.Job, options []string) (string, error) {
	script := a.scriptOf(job)
	return a.run(ctx, script.Script(job.Despatch.Machines()), "sbatch", slices.Concat(script.Arguments(job.Name, comment(job.Despatch)), options)...)
}

func (a ownAccount) estimate(ctx context.Context, options []string) (string, error) {
	_, said, err := a.exec(ctx, jobscript.EmptyScript, "sbatch", append(jobscript.EstimateArguments(), options...)...)
	return said, err
}

func (a ownAccount) request(ctx context.Context, j listed, r shim.Request) error {
	if err := process.Request(j.dir, r); err != nil {
		return err
	}
	if j.state != "RUNNING" {
		return nil // it finds that when it begins or is resumed
	}
	return a.scancel(ctx, &a.signals, j.id, "--batch", fmt.Sprintf("--signal=%d", shim.RequestSignal))
}

func (a ownAccount) cancel(ctx context.Context, j listed) error {
	return a.scancel(ctx, &a.kills, j.id)
}

func (a ownAccount) cancelUnlisted(ctx context.Context, name string) error {
	_, err := a.run(ctx, "", "scancel", "--me", "--name="+name)
	return err
}

func (a ownAccount) attach(ctx context.Context, job *batch.Job, id string) (net.Conn, func() string, error) {
	conn, theirs, err := socketPair(syscall.SOCK_STREAM)
	if err != nil {
		return nil, nil, err
	}
	defer theirs.Close()
	ctx, cancel := context.WithCancel(ctx)
	step := exec.CommandContext(ctx, filepath.Join(a.Commands, "srun"), a.scriptOf(job).AttachArguments(id)...)
	complaints := bounded{most: maxSaid}
	step.Env, step.Stdin, step.Stdout, step.Stderr = a.environment, theirs, theirs, &complaints
	step.Cancel = func() error { return step.Process.Signal(syscall.SIGTERM) } // srun then ends its step
	step.WaitDelay = 5 * time.Second
	if err := step.Start(); err != nil {
		cancel()
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, func() string {
		defer cancel()
		conn.Close() // with its input closed the step ends by itself, and isn't listed as cancelled
		defer time.AfterFunc(time.Second, cancel).Stop()
		_ = step.Wait()
		return said(complaints.String(), "srun")
	}, nil
}
