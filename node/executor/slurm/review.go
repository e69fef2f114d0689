//go:build linux

package slurm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/federation/text"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/work"
)

// A user can write her job's exit.json. So Slurm alone says for how long the job has run, and whether its end was the site's
// fault, which is neither counted nor charged.

// codeTampered is the exit status of a job whose files claim what Slurm doesn't confirm.
const codeTampered = 1

// maxExitStatus is the largest that a program can have. Larger codes are Starling's.
const maxExitStatus = 255

func (a mappedAccount) review(ctx context.Context, job *batch.Job, end batch.End) (batch.End, error) {
	record, found, err := a.verdictOn(ctx, job)
	if err != nil {
		return end, err
	}
	seen := a.following.historyOf(job.Name)
	if seen.longest > record.elapsed { // the record is of a later submission, which may never have started
		record.start, record.elapsed = seen.start, seen.longest
	}
	end.Start, end.Ended.End, end.CPU, end.MaxRSS, end.Measured = time.Time{}, time.Time{}, nil, 0, nil
	if found {
		end.Measured = &record.elapsed
	}
	if found && (record.elapsed > 0 || end.ExitCode != nil) {
		end.Start, end.Ended.End = record.start, record.start.Add(record.elapsed)
	}
	if end.ExitCode != nil && (*end.ExitCode < 0 || *end.ExitCode > maxExitStatus) {
		end.ExitCode = new(codeTampered)
	}
	if end.Usage != nil && end.Usage.Check() != nil { // the node would refuse the completion
		end.Usage = nil
	}
	if end.Unsaved != "" && end.Failure == nil {
		end.Failure = work.Failure(codeTampered, false, errors.New(text.Line(end.Unsaved, maxHelperText)))
	}
	end.Unsaved = ""
	switch bySlurm := endBySlurm(job, record, seen); {
	case bySlurm != nil:
		end.Failure, end.ExitCode = bySlurm, nil
	case end.Failure == nil && end.ExitCode == nil:
		end.Failure = work.Failure(codeTampered, false, errors.New("the program's exit status is unknown"))
	case end.Failure != nil && !isProgramsFault(end.Failure):
		end.Failure = work.Failure(codeTampered, false, errors.New(text.Line(end.Failure.Failure.Message, maxHelperText)))
	}
	return end, nil
}

// endBySlurm is the failure of a job that Slurm has ended; nil for any other. In doubt it is the user's.
func endBySlurm(job *batch.Job, record listed, seen history) *despatch.Completion {
	failure, by := fate(job, record), record.cancelledBy
	switch {
	case failure == nil && record.state != "CANCELLED":
		return nil
	case failure != nil && !(failure.Failure.Retry && seen.isMixed):
		return failure
	case by != nil && *by == record.uid:
		return work.Failure(codeTampered, false, errors.New("its user has cancelled it in Slurm"))
	case by != nil && !seen.isMixed:
		return new(executor.Stopped(errors.New("the cluster's administrator has cancelled the job")))
	}
	return work.Failure(codeTampered, false, fmt.Errorf("it has ended in Slurm as %s, which may be its user's doing", record.state))
}

// isProgramsFault reports whether a failure is one that a program could also bring about honestly.
func isProgramsFault(done *despatch.Completion) bool {
	code := done.Failure.Code
	isKnown := 0 < code && code <= maxExitStatus || code == executor.CodeWalltime || code == executor.CodeSpace
	return done.Outcome == despatch.Failed && !done.Failure.Retry && isKnown
}

// accountingLag is how long slurmdbd is given to hear who has cancelled a job.
const accountingLag = 15 * time.Second

// verdictOn returns what Slurm knows of a job that has ended. Of several with its name, the longest counts.
func (a mappedAccount) verdictOn(ctx context.Context, job *batch.Job) (last listed, found bool, err error) {
	jobs, err := a.jobs(ctx, job.Name)
	if err != nil {
		return last, false, err
	}
	for _, j := range jobs {
		if phase(j.state) != batch.Ended { // its files may still change
			return last, false, errors.New("the cluster has not ended the job yet")
		}
		if !found || j.elapsed > last.elapsed || j.elapsed == last.elapsed && last.state == "CANCELLED" { // as a second one is, before it runs
			last, found = j, true
		}
	}
	if found && last.state != "CANCELLED" {
		return last, true, nil
	}
	made := a.following.get(job.Name)
	if found { // the noted number is the helper's word
		made.ID, made.Asked, made.Answered = last.id, last.submitted, last.submitted
	}
	for deadline := time.Now().Add(accountingLag); ; backoff.Sleep(ctx, time.Second) {
		record, isRecorded, err := a.recordOf(ctx, made)
		switch {
		case isRecorded && phase(record.state) == batch.Ended && (found || strings.EqualFold(record.login, a.login)):
			return record, true, nil
		case err != nil || !found || time.Now().After(deadline): // a cluster needn't have accounting
			return last, found, ctx.Err()
		}
	}
}
