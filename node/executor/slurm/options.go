package slurm

import (
	"cmp"
	"context"
	"log/slog"
	"os/exec"
	"time"

	"starling/api/despatch"
	"starling/node/executor/process"
)

// Options says how jobs are submitted; each zero value but that of Program means that
// Slurm's own defaults count.
type Options struct {
	// Program is starling, at a path that all machines share. With AsUser, the helpers' settings name it.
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

// AsUser has each job run under the login of its despatch.Queue, in a copy of its directory.
type AsUser struct {
	// Directory has the copies of the login that stands for {login}.
	Directory string
	Launcher  Launcher
	// Readable and Writable are the directories from which jobs may have mounts, whatever a node says.
	Readable, Writable []string
	// Lifetime is how long one helper gets new requests: 5 minutes. sudo then judges its login again.
	Lifetime time.Duration
	// Pause is how long a helper isn't started again after a refusal: 30 s. sudo logs each, and may send mail.
	Pause time.Duration
	// Withdrawal is how long a login must have been refused until its jobs are ended: 10 minutes.
	Withdrawal time.Duration
}

func (u AsUser) withDefaults() *AsUser {
	u.Lifetime = cmp.Or(u.Lifetime, 5*time.Minute)
	u.Pause = cmp.Or(u.Pause, 30*time.Second)
	u.Withdrawal = cmp.Or(u.Withdrawal, 10*time.Minute)
	return &u
}

// A Launcher starts the helpers of package asuser.
type Launcher interface {
	// Command serves as a login, on its standard input. It exits with status 1 if the login is refused.
	Command(login string) *exec.Cmd
	// CheckUser returns an error for a login that no helper ever serves.
	CheckUser(login string, uid int) error
	// Faults says for operators what is missing, so that no helper can work for these options.
	Faults(ctx context.Context, o Options) []string
}
