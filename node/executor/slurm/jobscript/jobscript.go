// Package jobscript says what Slurm runs for an attempt. Package slurm uses it for jobs of its own user, and package asuser
// for those of others, so it imports nothing of Starling.
package jobscript

import (
	"fmt"
	"path/filepath"
	"strings"
)

// Files in the job's directory.
const (
	// LogFile is what Slurm and the shim say.
	LogFile = "slurm.log"
	// StepFailedFile says that the step with the other machines has failed.
	StepFailedFile = "step-failed"
	// MemberPrefix is work.MemberPrefix.
	MemberPrefix = "machine-"
)

// AttachCommand is process.AttachCommand.
const AttachCommand = "attach"

// Job is one that runs the shim of a program in a directory.
type Job struct{ Program, Dir string }

// Arguments are the first ones of sbatch.
func (j Job) Arguments(name, comment string) []string {
	log := strings.ReplaceAll(filepath.Join(j.Dir, LogFile), "%", "%%") // which begins what Slurm replaces
	return []string{"--parsable", "--no-requeue", "--job-name=" + name, "--comment=" + comment, "--chdir=" + j.Dir, "--output=" + log, "--open-mode=append"}
}

// Script is the whole job. It inherits the environment of sbatch, whose token for Slurm is nothing for programs.
func (j Job) Script(machines int) string {
	return fmt.Sprintf("#!/bin/sh\nunset SLURM_JWT\n%sexec %s shim run %s\n", j.startMembers(machines-1), quote(j.Program), quote(j.Dir))
}

// startMembers is the line that starts the other machines in one step; "" if there are none. The script itself is machine 0,
// so it is stopped and extended like any job. If the step fails, machine 0 is stopped: it might wait for them for ever.
func (j Job) startMembers(others int) string {
	if others <= 0 {
		return ""
	}
	const member = `exec "$0" shim run "$1$((SLURM_PROCID + 1))"`
	return fmt.Sprintf(`(srun --nodes=%d --ntasks=%[1]d --ntasks-per-node=1 --cpus-per-task="$SLURM_CPUS_PER_TASK" --exclude="$SLURMD_NODENAME" `+
		"--kill-on-bad-exit --wait=0 --mpi=none --export=ALL /bin/sh -c %s %s %s || { : >%s; kill $$; }) &\n",
		others, quote(member), quote(j.Program), quote(filepath.Join(j.Dir, MemberPrefix)), quote(filepath.Join(j.Dir, StepFailedFile)))
}

// AttachArguments are those of an srun that carries bytes between its standard streams and the shim of a running job.
func (j Job) AttachArguments(id string) []string {
	return []string{
		"--jobid=" + id, "--job-name=shell", "--overlap", "--nodes=1", "--ntasks=1", "--relative=0",
		"--unbuffered", "--quiet", "--mpi=none", "--export=NONE", "--chdir=/", j.Program, "shim", AttachCommand, j.Dir,
	}
}

// EmptyScript is the job of an estimate.
const EmptyScript = "#!/bin/sh\n"

// EstimateArguments are the first ones of an sbatch that only says when a job would start.
func EstimateArguments() []string { return []string{"--test-only", "--output=/dev/null"} }

// quote makes a text one word of a shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
