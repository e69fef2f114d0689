package work

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
)

// Attempt is an attempt that is being performed.
type Attempt struct {
	*Area
	Despatch *despatch.Despatch
	Dir      Dir
	State    *State
	Report   executor.Reporter
	Mounts   Mounts // of the run
	// Access is what the program needs of modes. The backend sets it before Begin.
	Access Access
	// Ended is how the run's program ended, well or not; nil where none has run.
	Ended *Ended
	// Queued is how long the run waited for a machine, which is no use of any.
	Queued time.Duration
	Steps  Steps // the runs that have ended
	// AfterPrograms frees what only programs need, before their results are saved. It may be nil, and may be called twice.
	AfterPrograms func(*Attempt)

	taken         map[string]bool // paths of the inputs
	linked        map[string]bool // paths to which delivered links lead
	changedCopies map[string]bool // the writable inputs that the program has changed
	moved         map[string]bool // directories that weren't at their paths when the program started
	inherited     inheritance
	announced     bool                 // what is printed can be read
	failure       *despatch.Completion // the first; nil while all is well
	files         []despatch.File
	manifest      *despatch.Manifest // nil: there are no results
	buffer        []byte             // for checksums
	cloned        int64              // bytes of inputs that no action has transferred
	extraStorage  int64              // GiB beyond the booking, while packages are installed
	summed        int64              // bytes that were read for checksums
	preemption    *preemption        // nil: the attempt isn't known to be preempted
	stopped       bool               // by the node, before it came to saving
	resumed       bool               // it began before the executor restarted
	savedBefore   bool               // the results were saved before the executor restarted
	sumDeadline   time.Time          // for the checksums of a stopped attempt; zero before the first
}

// Run runs an attempt's program, or finds again one that an earlier life has
// started: see Attempt.Perform. It reports that the action has started when the
// program starts, and leaves in Ended how it ended. The completion says why
// it failed, nil that it did not; the error is executor.ErrDetached or nil.
type Run func(ctx context.Context, id string, r *despatch.Run) (*despatch.Completion, error)

// Perform does the sequence's actions in order. After a failure only those that
// save and tidy are done, so that a failed program's output can be seen. The
// error is executor.ErrDetached or nil. The directory of an attempt that nobody
// will ask for is removed.
func (a *Attempt) Perform(ctx context.Context, run Run) (despatch.Completion, error) {
	if !a.State.Run { // what an earlier life has fetched is fetched anew
		a.State.Staged, a.State.Sums, a.State.Unpacked, a.State.BytesStaged = nil, nil, nil, 0
		a.State.Placed, a.State.Inputs, a.taken = nil, nil, map[string]bool{}
	}
	if a.failure = a.prepare(); a.failure == nil {
		var err error
		if a.failure, err = a.restoreCheckpoint(ctx); err != nil {
			return despatch.Completion{}, err
		}
	}
	endWatch := sync.OnceFunc(a.watchPreemption(ctx))
	defer endWatch()
	checkpoint := sync.OnceValue(func() error { endWatch(); return a.checkpoint(ctx) })
	for _, action := range a.Despatch.Sequence {
		tidying := action.Kind == despatch.ActionSave || action.Kind == despatch.ActionRelease
		if a.failure != nil && !tidying {
			continue
		}
		if tidying && a.AfterPrograms != nil {
			a.AfterPrograms(a)
		}
		if tidying && checkpoint() != nil {
			return despatch.Completion{}, executor.ErrDetached
		}
		if action.Kind != despatch.ActionRun {
			a.Report.Started(action.ID)
		}
		before := a.State.BytesStaged
		failure, err := a.act(ctx, action, run)
		if err != nil {
			return despatch.Completion{}, err
		}
		if !tidying {
			var stop *executor.StopError
			a.stopped = errors.As(context.Cause(ctx), &stop)
		}
		if action.Kind == despatch.ActionRun {
			a.tell(action.ID, failure)
			a.failure = failure
			continue
		}
		if failure != nil {
			a.Report.Failed(action.ID, failure.Failure.Message)
			if a.failure == nil {
				a.failure = failure
			}
			continue
		}
		if action.Kind == despatch.ActionStageData {
			a.Report.Staged(action.ID, a.State.BytesStaged-before)
			continue
		}
		a.Report.Completed(action.ID)
	}
	done, err := a.completion(ctx)
	if err != nil {
		return despatch.Completion{}, err
	}
	// The node also refuses an attempt whose completion it received just before the executor crashed.
	if errors.Is(context.Cause(ctx), executor.ErrRefused) && !a.savedBefore {
		a.Dir.Remove()
	}
	return done, nil
}

// prepare finds out what is mounted where, and takes what earlier sessions have
// left.
func (a *Attempt) prepare() *despatch.Completion {
	for _, action := range a.Despatch.Sequence {
		if action.Run == nil {
			continue
		}
		all, err := mounts(action.Run)
		if err != nil {
			return Failure(executor.CodeUnsupported, false, err)
		}
		a.Mounts = all
	}
	if failure := a.takeStorage(); failure != nil || a.State.Run {
		return failure
	}
	a.discardHalfInherited()
	for _, m := range a.Mounts { // data are fetched to there, and programs see what is there
		if link := a.Dir.link(m.Path); link != "" {
			return Failure(executor.CodeStaging, false, fmt.Errorf("volume /%s can't be created: an earlier job has left a link at /%s", m.Path, link))
		}
	}
	return nil
}

// act performs one action.
func (a *Attempt) act(ctx context.Context, action despatch.Action, run Run) (*despatch.Completion, error) {
	if _, err := executor.AwaitDirectory(ctx); err != nil {
		return nil, err
	}
	switch {
	case action.Kind == despatch.ActionStageData && action.Stage != nil:
		return a.stage(ctx, action.ID, action.Stage)
	case action.Kind == despatch.ActionRun && action.Run != nil:
		if failure, err := a.providePackages(ctx, action, run); failure != nil || err != nil {
			return failure, err
		}
		return a.run(ctx, action, run)
	case action.Kind == despatch.ActionSave:
		return a.save(ctx, action.ID)
	case action.Kind == despatch.ActionRelease:
		return a.release(ctx, action.ID)
	}
	return Failure(executor.CodeUnsupported, false, fmt.Errorf("actions of kind %q are not supported here", action.Kind)), nil
}

// Keep notes that there is an attempt, so that the executor's next life takes it
// up where it stands.
func (a *Attempt) Keep() error { return a.Dir.save(a.State) }

// Begin notes, before it is done, that a run's program is about to be started. For the first
// it makes the volumes. Of the one before, the files that the backend names are removed, by
// which its end would be found again.
func (a *Attempt) Begin(id string, leftovers ...string) error {
	if _, err := os.Lstat(string(a.Dir)); err != nil { // or its volumes would be made on a bare mount point
		return err
	}
	if len(a.Steps) > 0 {
		if err := a.next(leftovers); err != nil {
			return err
		}
	} else {
		if err := makeMounts(a.Dir.Work(), a.Mounts); err != nil {
			return err
		}
		if err := a.checkPlaces(); err != nil {
			return err
		}
		if err := a.unlockCopies(); err != nil {
			return fmt.Errorf("make the inputs writable: %w", err)
		}
		if err := a.grantAccess(); err != nil {
			return fmt.Errorf("set the modes in the volumes: %w", err)
		}
		if err := a.grantCheckpointAccess(); err != nil {
			return fmt.Errorf("set the modes in the checkpoint: %w", err)
		}
		if err := a.seal(); err != nil {
			return err
		}
	}
	a.State.Run, a.State.Action = true, id
	return a.Keep()
}

// Storage is how many bytes the session may use.
func (a *Attempt) Storage() int64 {
	return (max(a.Despatch.Resources.Storage, a.Unbooked) + a.extraStorage) << 30
}

// room is how many of them are left for data.
func (a *Attempt) room() int64 { return max(1, a.Storage()-a.State.BytesStaged-a.cloned) }

// release removes everything but the outputs. Empty directories stay until the
// attempt is swept: on ext4, files that were just deleted make it slow to create
// others.
func (a *Attempt) release(ctx context.Context, id string) (*despatch.Completion, error) {
	switch err := a.awaitSpace(ctx, id, a.keepStorage); {
	case errors.Is(err, executor.ErrDetached):
		return nil, err
	case err != nil:
		return Failure(executor.CodeInternal, false, fmt.Errorf("storage can't be kept: %w", err)), nil
	}
	a.removeAllButResults()
	return nil, nil
}

func (a *Attempt) removeAllButResults() {
	empty(a.Dir.Tmp())
	if len(a.State.Placed) > 0 {
		empty(a.Dir.Join(linkedDir))
	}
	if dir := a.CheckpointDir(); dir != "" {
		empty(dir)
	}
	a.removeInputs()
	a.removeUnchanged()
	a.removeScratch(".")
}
