//go:build linux

package slurm

import (
	"errors"
	"os"

	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/slurm/jobscript"
	"starling/node/executor/work"
)

// withMembers amends how machine 0 has ended by what is known of the others.
func withMembers(job *batch.Job, end batch.End) batch.End {
	cpu, failure := process.Members(job.Attempt)
	if end.CPU != nil {
		*end.CPU += cpu
	}
	if _, err := os.Lstat(job.Dir.Join(jobscript.StepFailedFile)); err == nil && failure == nil && end.ExitCode == nil && end.Failure != nil && end.Failure.Failure.Retry {
		failure = work.Failure(executor.CodeLost, true, errors.New("one of the job's machines was lost: "+lastLine(job.Dir.Join(jobscript.LogFile))))
	}
	if failure != nil && end.Failure != nil {
		end.Failure, end.ExitCode = failure, nil
	}
	return end
}
