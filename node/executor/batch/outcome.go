package batch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/work"
)

// ending is how a job ended.
type ending struct {
	Ended   *work.Ended          `json:"ended,omitempty"`   // nil: its program never ran
	Failure *despatch.Completion `json:"failure,omitempty"` // nil: well
	// QueuedSeconds is how long it waited for a machine.
	QueuedSeconds float64 `json:"queuedSeconds"`
}

// tell tells the attempt how its run ended.
func (e *ending) tell(a *work.Attempt) *despatch.Completion {
	a.Ended, a.Queued = e.Ended, seconds(e.QueuedSeconds)
	return e.Failure
}

// printTries is how often it is tried to collect the rest of what a program has printed.
const printTries = 3

// perform has the system run the job, and keeps all that is to know of its end. The error is
// executor.ErrDetached or nil.
func (w *watch) perform(ctx context.Context) (*ending, error) {
	if system, is := w.System.(Follower); is {
		defer system.Follow(w.order)()
	}
	failure, err := w.copyIn(ctx)
	found := &ending{Failure: failure}
	if failure == nil && err == nil {
		found, err = w.wait(ctx)
	}
	if err != nil {
		return nil, err
	}
	defer w.reportSlowReturn(ctx)()
	if found == nil {
		found, err = w.conclude(ctx)
	}
	if err != nil {
		return nil, err
	}
	failure, err = w.copyOut(ctx)
	if err != nil {
		return nil, err
	}
	if failure != nil {
		found.Failure = failure
	}
	if err := w.Dir.WriteDurably(endedFile, found); err != nil {
		w.log.Error("how a job ended can't be noted; a restart would ask the batch system again", "job", w.order.Name, "error", err)
	}
	return found, nil
}

// conclude finds out how a job has ended. The error is executor.ErrDetached or nil.
func (w *watch) conclude(ctx context.Context) (*ending, error) {
	var end End
	noticed := time.Now() // what follows may wait for the directory
	if !w.note.Asked.IsZero() {
		life, attempt := executor.Life(ctx), ctx
		err := w.ask(life, -1, func(ctx context.Context) (err error) {
			if _, err := executor.AwaitDirectory(attempt); err != nil {
				return err
			}
			order := *w.order
			order.IsStopped = attempt.Err() != nil
			end, err = w.System.End(ctx, &order)
			return err
		})
		if err != nil {
			return nil, executor.ErrDetached
		}
		err = w.ask(life, printTries, func(ctx context.Context) error { return w.System.Collect(ctx, w.order) })
		if life.Err() != nil {
			return nil, executor.ErrDetached
		}
		if err != nil {
			w.Report.Log(w.id, "the program's output is incomplete: "+err.Error())
		}
	}
	found := w.outcome(end, noticed)
	if w.note.Taken {
		w.lines.jobEnded()
	}
	return found, nil
}

// ask asks the system for something until it answers, so many times at most, or until ctx is
// done. It returns the last error.
func (w *watch) ask(ctx context.Context, tries int, question func(context.Context) error) error {
	for retry := (backoff.Backoff{Min: w.Timing.Soon, Max: w.Timing.Away}); ; {
		asking, cancel := context.WithTimeout(ctx, w.Timing.Answer)
		err := question(asking)
		cancel()
		if tries--; err == nil || tries == 0 || ctx.Err() != nil {
			return err
		}
		w.log.Warn("the batch system doesn't say how a job ended; it is asked again", "job", w.order.Name, "error", err)
		if !retry.Wait(ctx) {
			return err
		}
	}
}

// outcome judges how a job ended.
func (w *watch) outcome(end End, noticed time.Time) *ending {
	found := &ending{Failure: end.Failure, QueuedSeconds: time.Since(w.note.Since).Seconds()}
	if ran := !end.Start.IsZero() || end.ExitCode != nil || w.running; ran {
		w.begun(end.Start)
		if end.Start.IsZero() || w.isTooLong(end, noticed) {
			end.Start = w.note.Began
		}
		if end.Ended.End.Before(end.Start) {
			took := max(0, noticed.Sub(end.Start))
			if end.Measured != nil {
				took = min(took, *end.Measured)
			}
			end.Ended.End = end.Start.Add(took)
		}
		end.Start, end.Ended.End = end.Start.UTC(), end.Ended.End.UTC() // as they are read again
		found.Ended, found.QueuedSeconds = &end.Ended, w.note.Began.Sub(w.note.Since).Seconds()
	}
	switch {
	case w.ending() && !w.hasSucceededBefore(end):
		found.Failure = w.note.Failure
		if w.hasCopy() && found.Failure.Failure.Message == errRestart.Error() {
			found.Failure = work.Failure(1, false, errors.New("the job was queued again in the batch system, which its user can do too, so it isn't tried again"))
		}
		if found.Ended != nil {
			found.Ended.ExitCode = nil
		}
	case end.Failure != nil:
	case end.ExitCode == nil:
		found.Failure = work.Failure(executor.CodeLost, true, errors.New("the batch system doesn't know how the program ended"))
	default:
		found.Failure = w.misfortune(*end.ExitCode)
	}
	return found
}

// isTooLong reports whether a system claims a longer run than the time since the job's submission. It compares durations,
// since the machine has a clock of its own.
func (w *watch) isTooLong(end End, noticed time.Time) bool {
	const tolerance = time.Minute
	return cmp.Or(end.Ended.End, noticed).Sub(end.Start) > noticed.Add(tolerance).Sub(w.note.Asked)
}

// hasSucceededBefore reports whether a program had ended well by itself when it was taken for late or lost. A node of an
// earlier release goes by its own clock, and a controller that has crashed may list the job as waiting.
func (w *watch) hasSucceededBefore(end End) bool {
	code := w.note.Failure.Failure.Code
	if end.ExitCode == nil || *end.ExitCode != 0 {
		return false
	}
	if w.keepsTime() {
		return code == executor.CodeWalltime || code == executor.CodeLost
	}
	// The limit may have passed while the system didn't answer. Some systems tell times in whole seconds.
	latest := end.Ended.End.Add(time.Second)
	inTime := latest.Sub(end.Start) < w.walltime() && latest.Before(cmp.Or(w.stopped, w.note.Began.Add(w.walltime())))
	return code == executor.CodeWalltime && end.Failure == nil && inTime
}

// misfortune explains an exit status; nil: there was none.
func (w *watch) misfortune(code int) *despatch.Completion {
	if code == 0 {
		return nil
	}
	line := w.LastLine()
	if line == "" {
		line = fmt.Sprintf("exit status %d", code)
	}
	return work.Failure(code, false, errors.New(line))
}
