package batch

import (
	"context"
	"time"

	"starling/api/despatch"
	"starling/node/executor/work"
)

// System is a batch system: it queues jobs and runs them on machines of its own.
// Its methods may be called from any goroutine.
type System interface {
	// Submit hands a job over. An error that wraps ErrRefused says that this job will never
	// be taken, one that wraps ErrNotTaken that it surely wasn't now; after any other, the
	// system may have it or not, which List tells.
	Submit(ctx context.Context, job *Job) error

	// List tells, with one question to the system, how all jobs are that this executor has
	// submitted, by their names. Ended ones are there for as long as the system knows them.
	List(ctx context.Context) (map[string]Status, error)

	// Collect brings what the program has printed so far into the files work.StdoutFile and
	// work.StderrFile of the job's directory, behind what earlier steps of a task have printed
	// there. Attempt.Printing takes care of that.
	Collect(ctx context.Context, job *Job) error

	// End tells how a job ended that List has as Ended, or doesn't know any more. It is asked
	// again after an error. When it returns, the job's files are in its directory.
	End(ctx context.Context, job *Job) (End, error)

	// Cancel ends a job: its program is asked to, and killed when the grace is over.
	// A job that has ended, or isn't known, is no error.
	Cancel(ctx context.Context, name string, grace time.Duration) error

	// Remove makes the system forget a job whose end is on record. One that it doesn't know is
	// no error.
	Remove(ctx context.Context, name string) error

	// Room tells what the system has.
	Room(ctx context.Context) (Room, error)
}

// Watcher is a System that says when its jobs have changed, so that List is asked at once.
type Watcher interface {
	System
	// Watch calls changed whenever a job may have changed, until ctx is done. Where it can't
	// watch, it tries again: List is asked now and then all the same.
	Watch(ctx context.Context, changed func())
}

// Follower is a System that has to know a job before List can tell of it.
type Follower interface {
	System
	// Follow says that it is going to be asked for a job, which may be one of an earlier life, until leave is called.
	Follow(job *Job) (leave func())
}

// Observer is a System that keeps connections to running jobs, for their output or their usage.
type Observer interface {
	System
	// Observe is called when a job's program has begun. ctx is done when the job has ended, or the executor
	// stops. End isn't called before it has returned.
	Observe(ctx context.Context, job *Job)
}

// Extender is a System that can give a job more time. Users of others ask for it before their
// session begins.
type Extender interface {
	System
	// Extend lets a job that was submitted run for its Walltime, which is another now.
	Extend(ctx context.Context, job *Job) error
}

// Timekeeper is a System that ends programs at their Walltime itself. A program that was stopped has no exit status there.
type Timekeeper interface {
	System
	KeepsTime()
}

// Copier is a System whose machines can make large copies, which would otherwise all pass through the executor's.
type Copier interface {
	System
	// Copy is work.Options.Copy.
	Copy(ctx context.Context, a *work.Attempt, bytes int64) error
}

// Limited is a System that limits how many jobs it takes, or how fast. The jobs of a queue are
// submitted one at a time, and after ErrBusy all of them wait until the first is taken.
type Limited interface {
	System
	// QueueOf names the queue whose limits count for a job.
	QueueOf(job *Job) string
}

// Estimator is a System that can say when a job would start.
type Estimator interface {
	System
	// Estimate returns the zero value if it doesn't know. A user is waiting for it.
	Estimate(ctx context.Context, shape despatch.Shape) despatch.Estimate
}

// Impersonator is a System whose programs don't always run as the executor's own user.
type Impersonator interface {
	System
	// MayRunAsOtherUser reports whether any program of an attempt may.
	MayRunAsOtherUser(*despatch.Despatch) bool
}

// Job is a run of an attempt, as a system gets it.
type Job struct {
	// Name has the session's UUID, the attempt and the step: the same in every life of the
	// executor, and of no other job. Small letters, digits and hyphens, at most 63.
	Name string
	*work.Attempt
	Run *despatch.Run
	// Walltime is how long the program may run; 0: for ever. Grace is how long it then has
	// to save what it has. The Backend cancels the job in time, so that a limit of the system's
	// own had better be a little later: it is for when nobody is there to do that.
	Walltime, Grace time.Duration
	// IsStopped tells End that the node has ordered a stop, and won't wait long.
	IsStopped bool
}

// Phase is where a job stands.
type Phase int

// The values of Phase.
const (
	Waiting Phase = iota
	Running
	Ended
)

// Status is how a job is.
type Status struct {
	Phase Phase
	// Reason is why a job waits, for its user: one plain sentence. Empty: not known.
	Reason string
	// Hopeless says that no waiting will help.
	Hopeless bool
	// Vague says that the system calls a job Waiting also for a moment after its program has
	// ended. So it is taken for one that was queued again only after Timing.Stuck.
	Vague bool
	// Start is when it began, or is expected to. Zero: not known.
	Start time.Time
	// Machine is where it runs. Zero: not known.
	Machine despatch.Machine
}

// End is how a job ended.
type End struct {
	// Ended has the program's exit status, if it had one. Its Start is zero where it never ran.
	work.Ended
	// Measured is how long a program had run at its last sign of life, where its end is unknown. It may be nil.
	Measured *time.Duration
	// Failure says what an exit status doesn't: that the program used too much memory
	// (Attempt.OutOfMemory), say. One whose machine was lost, or that was preempted, may be
	// tried again. Nil: the exit status, and what was printed last, say enough. Nobody knows how
	// a program ended that has neither: it is tried again.
	Failure *despatch.Completion
}

// Room is what a system has for this executor.
type Room struct {
	Capacity despatch.Capacity
	// Machines are the sizes of its machines, or of the largest jobs that it takes: one of them
	// has to hold a job. None: not known.
	Machines []despatch.Capacity
	// Away are the sizes of the machines that are out of service.
	Away []despatch.Capacity
	// Expected is what others leave of it, from each instant to the next; this executor's own
	// jobs don't count. None: nobody else has jobs there, so that starts are promised.
	Expected []despatch.Level
	// Windows are the times in which it runs jobs; none: always.
	Windows []despatch.Window
	// MaxWalltime is the most time that a job can have; 0: any.
	MaxWalltime time.Duration
	// Attributes describe its machines, such as the models of their GPUs.
	Attributes map[string][]string
	// groups counts Machines before they are reduced to the largest.
	groups []despatch.MachineGroup
	// Images are patterns of those that it runs, where it doesn't run all: see
	// despatch.Registration.
	Images []string
	// ListedImages narrows them to exactly these.
	ListedImages []string
	// Trouble tells the node's operators why it has less than it could, and what to set.
	Trouble string
	// Faults are those of despatch.Registration.
	Faults []string
}
