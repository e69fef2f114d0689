package work

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/meter"
)

// Step is a run that has ended. A task has several, one after the other.
type Step struct {
	despatch.Step
	CPUSeconds *float64 `json:"cpuSeconds,omitempty"` // nil: not known
	MaxRSS     int64    `json:"maxRSS,omitempty"`     // bytes; 0: not known
	// Usage is nil if it wasn't measured.
	Usage *despatch.Usage `json:"usage,omitempty"`
	// Unsaved is that of Ended.
	Unsaved string `json:"unsaved,omitempty"`
	// QueuedSeconds is how long it waited for a machine.
	QueuedSeconds float64 `json:"queuedSeconds,omitempty"`
	// Image is the digest of its image; "" if that is unknown.
	Image string `json:"image,omitempty"`
	// RepoDigests are those of despatch.Provenance.
	RepoDigests []string `json:"repoDigests,omitempty"`
	// Failure is that of a program whose task goes on all the same.
	Failure *despatch.Failure `json:"failure,omitempty"`
}

// Steps are the runs of an attempt that have ended, in their order.
type Steps []Step

// last is the one that ended last: what is printed now comes behind its output.
func (all Steps) last() despatch.Step {
	if len(all) == 0 {
		return despatch.Step{}
	}
	return all[len(all)-1].Step
}

// Printed is how many bytes they have printed: to StdoutFile, or to StderrFile.
func (all Steps) Printed(name string) int64 {
	if name == StderrFile {
		return all.last().Stderr.To
	}
	return all.last().Stdout.To
}

// Spent is how much of the attempt's walltime they have taken.
func (all Steps) Spent() (sum time.Duration) {
	for _, s := range all {
		sum += max(0, s.End.Sub(s.Start))
	}
	return sum
}

// queued is how long they have waited for machines.
func (all Steps) queued() (sum time.Duration) {
	for _, s := range all {
		sum += time.Duration(s.QueuedSeconds * float64(time.Second))
	}
	return sum
}

// total is how they went, as if they were one; nil where there is none.
func (all Steps) total() *Ended {
	if len(all) == 0 {
		return nil
	}
	last := all[len(all)-1]
	sum := &Ended{Start: all[0].Start, End: last.End, ExitCode: last.ExitCode}
	if last.Failure != nil {
		sum.ExitCode = new(int) // it doesn't matter
	}
	seconds, known := 0.0, true
	for _, s := range all {
		sum.MaxRSS = max(sum.MaxRSS, s.MaxRSS)
		if known = known && s.CPUSeconds != nil; known {
			seconds += *s.CPUSeconds
		}
	}
	if known {
		cpu := time.Duration(seconds * float64(time.Second))
		sum.CPU = &cpu
	}
	return sum
}

// usage is what they have used together; nil if none was measured.
func (all Steps) usage() (sum *despatch.Usage) {
	for _, s := range all {
		sum = sum.Then(s.Usage)
	}
	return sum
}

// Started reports whether an earlier life has started a run, or was about to.
func (s *State) Started(id string) bool {
	return s.Run && (s.Action == id || s.Action == "") // earlier versions don't say it: they had one run
}

// awaitEarliestStart waits until the first program may begin. It returns false if ctx ends before.
func (a *Attempt) awaitEarliestStart(ctx context.Context) bool {
	delay, ready := time.Duration(a.Despatch.RunAfterSeconds*float64(time.Second)), time.Now()
	left := delay - max(0, ready.Sub(a.State.Began))
	if left <= 0 {
		return true
	}
	reached := backoff.Sleep(ctx, left)
	a.State.WaitedSeconds += time.Since(ready).Seconds()
	return reached
}

// run runs a program, unless an earlier life has seen its end and gone on with the next.
func (a *Attempt) run(ctx context.Context, action despatch.Action, run Run) (*despatch.Completion, error) {
	if n := len(a.Steps); n < len(a.State.Steps) {
		a.Steps = append(a.Steps, a.State.Steps[n])
		return nil, nil
	}
	a.Ended = nil
	if !a.State.Started(action.ID) {
		if !a.awaitEarliestStart(ctx) {
			return Stopped(ctx)
		}
		if len(a.Steps) > 0 {
			_ = os.Remove(a.Dir.Join(meter.File)) // of the step before, if there is one
			if a.awaitSpace(ctx, action.ID, a.probeSpace) != nil {
				return Stopped(ctx)
			}
		}
		if err := a.checkVolumes(); err != nil {
			return Failure(executor.CodeStaging, false, err), nil
		}
		a.AwaitMounts(ctx)
		if a.resumed && !executor.ConfirmWanted(ctx) { // it may have been cancelled while the executor was down
			return Stopped(ctx)
		}
	}
	before, dir := a.Steps.usage(), string(a.Dir)
	executor.ReportUsage(ctx, func() *despatch.Usage { return before.Then(meter.Read(dir)) })
	failure, err := run(ctx, action.ID, action.Run)
	if err == nil {
		_, err = executor.AwaitDirectory(ctx)
	}
	if err != nil {
		return nil, err
	}
	if a.Elsewhere {
		shared.RefreshTree(executor.Life(ctx), string(a.Dir), "") // or a changed input might pass for unchanged
		a.warnOfLentHome()
	}
	set := settingOf(action.Run)
	ignored := set.IgnoreFailure && failure != nil && failure.Outcome == despatch.Failed && a.Ended != nil && a.Ended.ExitCode != nil
	if failure == nil || failure.Outcome == despatch.Failed {
		// It may have ended before it was looked at, or for want of room.
		if over := a.overfull(ctx, 0); over != nil {
			failure, ignored = Failure(executor.CodeSpace, false, over), false
		}
	}
	if a.Ended == nil {
		return failure, nil
	}
	// On a full disk a program can't even print why it has failed.
	if failure != nil && a.Ended.ExitCode != nil && failure.Failure.Code == *a.Ended.ExitCode && a.probeSpace() != nil {
		failure, ignored = Failure(executor.CodeSpace, true, fmt.Errorf("the disk was full when the program failed: %s", failure.Failure.Message)), false
	}
	step := a.ended(action.ID)
	if err = a.copyPrinted(set, step.Step); isDiskFull(err) && (failure == nil || ignored) {
		err = a.awaitSpace(ctx, action.ID, func() error { return a.copyPrinted(set, step.Step) })
	}
	if errors.Is(err, executor.ErrDetached) {
		return nil, err
	}
	if err != nil && (failure == nil || ignored) {
		failure, ignored = Failure(executor.CodeStaging, false, err), false
	}
	if step.Unsaved != "" && (failure == nil || ignored) {
		failure, ignored = Failure(executor.CodeResults, false, errors.New(step.Unsaved)), false
	}
	if ignored {
		step.Failure, failure = failure.Failure, nil
	}
	a.Steps = append(a.Steps, step)
	return failure, nil
}

// checkVolumes returns an error if a file lies where a volume belongs, or a link: backends would mount what
// that leads to on this machine.
func (a *Attempt) checkVolumes() error {
	for _, m := range a.Mounts {
		if link := a.Dir.link(m.Path); link != "" {
			return fmt.Errorf("volume /%s can't be mounted: an earlier step has left a link at /%s", m.Path, link)
		}
		if err := a.checkDirectory(m.Path); err != nil {
			return err
		}
	}
	return nil
}

// checkDirectory returns an error if a file is in the way of a directory.
func (a *Attempt) checkDirectory(dir string) error {
	for at := dir; at != "."; at = path.Dir(at) {
		if info, err := os.Lstat(filepath.Join(a.Dir.Work(), at)); err == nil && !info.IsDir() {
			return fmt.Errorf("/%s is a file, but the job asks for a directory there: --output and input mount points must be directories", at)
		}
	}
	return nil
}

// ended is the run that has just ended.
func (a *Attempt) ended(id string) Step {
	part := func(name string) despatch.Part {
		from := a.Steps.Printed(name)
		to := from
		if info, err := os.Stat(a.Dir.Join(name)); err == nil {
			to = max(from, info.Size())
		}
		return despatch.Part{From: from, To: to}
	}
	step := Step{MaxRSS: a.Ended.MaxRSS, Usage: a.Ended.Usage, QueuedSeconds: a.Queued.Seconds(), Step: despatch.Step{
		Action: id, Start: a.Ended.Start, End: a.Ended.End, ExitCode: a.Ended.ExitCode, Stdout: part(StdoutFile), Stderr: part(StderrFile),
	}}
	a.Queued, step.Unsaved = 0, a.Ended.Unsaved
	step.Image, step.RepoDigests = a.Dir.imageDigests()
	if a.Ended.CPU != nil {
		used := a.Ended.CPU.Seconds()
		step.CPUSeconds = &used
	}
	return step
}

// told are the steps of a task as the node hears of them; nil where there is one run that is
// no step.
func (a *Attempt) told() []despatch.Step {
	var all []despatch.Step
	for _, s := range a.Steps {
		if a.isStep(s.Action) {
			all = append(all, s.Step)
		}
	}
	return all
}

func (a *Attempt) isStep(id string) bool {
	return slices.ContainsFunc(a.Despatch.Sequence, func(action despatch.Action) bool {
		return action.ID == id && action.Run != nil && action.Run.Step > 0
	})
}

// tell reports how a run went.
func (a *Attempt) tell(id string, failure *despatch.Completion) {
	u := despatch.Update{Type: despatch.ActionCompleted, Action: id}
	if n := len(a.Steps); n > 0 && a.Steps[n-1].Action == id {
		if a.isStep(id) {
			u.Step = &a.Steps[n-1].Step
		}
		if ignored := a.Steps[n-1].Failure; ignored != nil {
			u.Type, u.Message = despatch.ActionFailed, ignored.Message+"; the task continues"
		}
	}
	if failure != nil {
		u.Type, u.Message = despatch.ActionFailed, failure.Failure.Message
	}
	a.Report(u)
}

// next makes ready for the run after another: what is known of that is on the disk before its
// files go, by which an earlier life would find it.
func (a *Attempt) next(leftovers []string) error {
	a.State.Steps = a.Steps
	if err := a.Keep(); err != nil {
		return err
	}
	for _, name := range leftovers {
		if err := os.Remove(a.Dir.Join(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	empty(a.Dir.Tmp())
	return nil
}
