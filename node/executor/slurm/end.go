//go:build linux

package slurm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/meter"
	"starling/node/executor/process"
	"starling/node/executor/shim"
	"starling/node/executor/slurm/jobscript"
	"starling/node/executor/work"
)

// Remove implements batch.System: Slurm forgets jobs by itself.
func (s *System) Remove(context.Context, string) error { return nil }

// End implements batch.System. How the program ended is in exit.json; Slurm says why, where
// something else than the program has ended it.
func (s *System) End(ctx context.Context, job *batch.Job) (batch.End, error) {
	end, err := s.end(ctx, job)
	if err != nil {
		return end, err
	}
	return s.accountOfJob(job).review(ctx, job, withMembers(job, end))
}

func (s *System) end(ctx context.Context, job *batch.Job) (end batch.End, err error) {
	exit, err := s.exit(ctx, job)
	if err != nil {
		return end, err
	}
	if exit != nil {
		end.Ended = *process.Ended(exit)
	} else { // Slurm's own end would include the time for which the shim has waited for the directory
		last := cmp.Or(meter.Read(string(job.Dir)), &despatch.Usage{})
		end.Measured = new(time.Duration(last.Seconds * float64(time.Second)))
	}
	jobs, err := s.awaitVerdict(ctx, job.Name)
	if err != nil {
		return end, err
	}
	endedByItself := exit != nil && exit.Reason != shim.ReasonStopped && syscall.Signal(exit.Signal) != syscall.SIGKILL && exit.Code != killed
	if endedByItself && !slices.ContainsFunc(jobs, listed.isOutOfMemory) {
		end.Failure = process.Judge(job.Attempt, exit)
		end.ExitCode = codeOf(exit)
		return end, nil
	}
	last := listed{}
	for _, j := range jobs {
		if last.id == "" || phase(j.state) != batch.Waiting {
			last = j
		}
		if phase(j.state) != batch.Ended { // Slurm may have queued it again
			if err := s.accountOf(j.login).cancel(ctx, j); err != nil {
				return end, err
			}
		}
	}
	if last.id == "" && exit == nil { // the job may be there all the same, and mustn't run beside the next attempt
		if err := s.accountOfJob(job).cancelUnlisted(ctx, job.Name); err != nil {
			return end, err
		}
	}
	end.Failure = fate(job, last)
	switch {
	case end.Failure != nil:
		end.ExitCode = nil
		if exit == nil && end.Failure.Failure.Code == executor.CodeWalltime {
			end.Failure.Failure.Message += ", and the program's exit status is unknown"
		}
	case exit == nil:
		end.Failure = s.lost(job, last)
	case exit.Reason == shim.ReasonStopped:
		done := executor.Stopped(errors.New("the cluster's administrator has stopped the program"))
		end.Failure = &done
	default:
		end.Failure = process.Judge(job.Attempt, exit)
		end.ExitCode = codeOf(exit)
	}
	return end, nil
}

// verdictTimeout bounds the wait for Slurm to notice the end of a job, which takes minutes after its restart.
const verdictTimeout = 15 * time.Second

// awaitVerdict lists a job once Slurm has noticed its end. Only Slurm knows that it has killed a step of a script for memory.
func (s *System) awaitVerdict(ctx context.Context, name string) ([]listed, error) {
	deadline, pauses := time.Now().Add(verdictTimeout), backoff.Backoff{Min: look, Max: 2 * time.Second}
	for {
		jobs, err := s.jobs(ctx, name)
		runs := slices.ContainsFunc(jobs, func(j listed) bool { return j.state == "RUNNING" })
		if err != nil || !runs || time.Now().After(deadline) {
			return jobs, err
		}
		pauses.Wait(ctx)
	}
}

// isOutOfMemory also reads the reason, since the state is COMPLETING during the epilog.
func (j listed) isOutOfMemory() bool { return j.state == "OUT_OF_MEMORY" || j.reason == "OutOfMemory" }

// killed is the exit status of a program that was killed, as shells have it.
const killed = 128 + int(syscall.SIGKILL)

// codeOf is the exit status, which a judgement may have put right; nil where there is none.
func codeOf(exit *shim.Exit) *int { return process.Ended(exit).ExitCode }

// visible is how long a file may take to be seen by other machines than the one that has
// written it.
const visible = 10 * time.Second

// exit reads how the program ended; nil: nobody has written it down.
func (s *System) exit(ctx context.Context, job *batch.Job) (*shim.Exit, error) {
	for deadline := time.Now().Add(visible); ; {
		job.Dir.Refresh()
		if err := s.accountOfJob(job).refreshEnd(ctx, job); err != nil {
			return nil, err
		}
		exit := process.Exit(job.Dir)
		if exit != nil || !process.HasBegun(job.Dir, job.State.Action) || time.Now().After(deadline) {
			return exit, nil
		}
		select {
		case <-time.After(visible / 50):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// fate is why Slurm has ended a job; nil: it hasn't.
func fate(job *batch.Job, j listed) *despatch.Completion {
	where := ""
	if j.machine != "" {
		where = " " + j.machine
	}
	if j.reason == "TimeLimit" { // while it is still COMPLETING
		j.state = "TIMEOUT"
	}
	if j.isOutOfMemory() {
		return job.OutOfMemory()
	}
	switch j.state {
	case "TIMEOUT", "DEADLINE":
		return work.Failure(executor.CodeWalltime, false, errors.New("the job reached its time limit in the cluster"))
	case "PREEMPTED":
		return work.Failure(executor.CodeLost, true, errors.New("the cluster has preempted the program for a job of higher priority"))
	case "NODE_FAIL", "BOOT_FAIL":
		return work.Failure(executor.CodeLost, true, fmt.Errorf("the cluster machine%s has failed", where))
	}
	return nil
}

// lost is the failure of a job whose program has left no exit.
func (s *System) lost(job *batch.Job, j listed) *despatch.Completion {
	if process.HasBegun(job.Dir, job.State.Action) {
		return work.Failure(executor.CodeLost, true, errors.New("the program and its supervisor were killed; the exit status is unknown"))
	}
	if j.state == "CANCELLED" {
		done := executor.Stopped(errors.New("the cluster's administrator has cancelled the job"))
		return &done
	}
	said := lastLine(job.Dir.Join(jobscript.LogFile))
	if said == "" && s.AsUser != nil { // Slurm couldn't even make that file
		said = fmt.Sprintf("the cluster ended the job in state %s. Perhaps the machine %s lacks %s, or your disk quota is full", j.state, j.machine, s.CopyOf(job))
	} else if said == "" {
		s.Logger.Error("the cluster has ended a job before it began; do its machines have the directory executor.slurm.directory, at the same path, and may they write there?",
			"job", j.id, "state", j.state, "machine", j.machine, "directory", s.Root)
		said = fmt.Sprintf("the cluster ended the job in state %s. Tell the site's operator: perhaps the machine %s doesn't share the directory in which jobs run", j.state, j.machine)
	}
	done := work.Failure(executor.CodeInternal, true, fmt.Errorf("the program wasn't started: %s", said))
	done.Failure.Unstarted = len(job.Steps) == 0 && process.ClaimStart(job.Dir, job.State.Action) == nil
	return done
}

// lastLine is the last line of a file that isn't empty.
func lastLine(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	const most = 2000
	if info, err := file.Stat(); err == nil && info.Size() > most {
		_, _ = file.Seek(-most, io.SeekEnd)
	}
	text, _ := io.ReadAll(io.LimitReader(file, most))
	text = bytes.TrimSpace(text)
	return strings.ToValidUTF8(string(text[bytes.LastIndexByte(text, '\n')+1:]), "\uFFFD")
}
