package slurm

import (
	"log/slog"
	"os/exec"

	"starling/api/despatch"
	"starling/node/executor/process"
)

// Options says how jobs are submitted; each zero value but that of Program means that
// Slurm's own defaults count.
type Options struct {
	// Program is starling, at a path that all machines share.
	Program string
	// Root is below which jobs have their directories.
	Root string
	// Storage is how much there is for them, in GiB.
	Storage int64
	// Config is the path of slurm.conf, where Slurm's commands don't find it.
	Config string
	// Commands is a directory that has Slurm's commands; "": they are on the PATH.
	Commands string

	Partition, Account, QOS, Reservation, Constraint string
	// Queues are those to which the site's policy sends some jobs instead.
	Queues []despatch.Queue
	// Threads counts each hardware thread as a core.
	Threads bool
	// CallsPerMinute limits how often Slurm's commands are run: DefaultCallsPerMinute.
	CallsPerMinute int
	// GPUs is the argument of sbatch by which a job gets {gpus} GPUs: --gres=gpu:{gpus}.
	GPUs string
	// Arguments are more arguments of sbatch.
	Arguments []string
	// Dedicated says that nobody else has jobs in the partition or the reservation, so that
	// starts are promised.
	Dedicated bool
	// AsUser is nil where all jobs run as this process's user.
	AsUser *AsUser

	// Process says how programs run. Its Root, Shim and Stager don't matter.
	Process process.Options
	Logger  *slog.Logger // nil: slog.Default()
}

// AsUser has jobs run under their users' logins, each in a copy of its directory.
type AsUser struct {
	// LoginOf returns the login for a job's queue.
	LoginOf func(despatch.Queue) string
	// Command starts asuser.Serve as a login, with the socket as its standard input.
	Command func(login string) *exec.Cmd
}
