package batch

import (
	"context"
	"errors"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/federation/text"
	"starling/node/executor"
	"starling/node/executor/work"
)

// Carrier is a System whose jobs may work in a copy of their directory. A copy takes as long as it takes, so these calls
// have no timeout. After an error they are repeated, unless that is a *Refusal.
type Carrier interface {
	System
	// CopyOf returns the path of a job's copy; "" if it works in its own directory.
	CopyOf(job *Job) string
	// HasCopies reports whether its jobs do. UseInCache is then that of work.Options.
	HasCopies() bool
	UseInCache(ctx context.Context, a *work.Attempt, environment string) bool
	// CopyIn is called before a job is submitted.
	CopyIn(ctx context.Context, job *Job) error
	// CopyOut is called once the job has ended, or won't be submitted. It brings the changes back durably, and removes the copy.
	CopyOut(ctx context.Context, job *Job) error
	// Growth is by how many bytes the copy of a running job is larger than its directory.
	Growth(ctx context.Context, job *Job) int64
}

// hasCopy reports whether the job is its user's own, to whom the batch system listens too.
func (w *watch) hasCopy() bool {
	system, is := w.System.(Carrier)
	return is && system.HasCopies()
}

// copyIn returns the failure of a job that is refused. The error is executor.ErrDetached or nil.
func (w *watch) copyIn(ctx context.Context) (*despatch.Completion, error) {
	system, is := w.System.(Carrier)
	if !is || !w.note.Asked.IsZero() || w.ending() {
		return nil, nil
	}
	err := w.repeat(ctx, func() error { return system.CopyIn(ctx, w.order) }, func(err error) {
		w.tell(Status{Reason: "its files can't be copied for it yet: " + err.Error()})
	})
	if refusal, is := errors.AsType[*Refusal](err); is {
		return &refusal.Completion, nil
	}
	if err != nil {
		return work.Stopped(ctx)
	}
	return nil, nil
}

// copyOut returns a failure if the job's files stay in their copy. Only a cancel ends the tries, and never the first: a job
// that was cancelled has results too, for which it has Timing.Return. The error is executor.ErrDetached or nil.
func (w *watch) copyOut(ctx context.Context) (*despatch.Completion, error) {
	system, is := w.System.(Carrier)
	if !is {
		return nil, nil
	}
	life, told := executor.Life(ctx), ""
	wanted, cancel := executor.PastWalltime(ctx)
	defer cancel()
	allowed, end := outlast(life, wanted, w.Timing.Return)
	defer end()
	stays := "; they lie in " + system.CopyOf(w.order)
	err := w.repeat(wanted, func() error { return system.CopyOut(allowed, w.order) }, func(err error) {
		if err.Error() != told {
			told = err.Error()
			w.Report.Log(w.id, "the job's files can't be copied back yet: "+told+stays)
		}
	})
	switch refusal, isFinal := errors.AsType[*Refusal](err); {
	case life.Err() != nil && err != nil:
		return nil, executor.ErrDetached
	case isFinal:
		return &refusal.Completion, nil
	case err != nil && allowed.Err() != nil:
		err = errors.New("that has taken more than " + text.Duration(w.Timing.Return) + " since the stop")
	case err == nil:
		return nil, nil
	}
	failure := errors.New("the job's files were not copied back: " + err.Error() + stays)
	w.Warn(failure.Error()) // a cancelled job shows no failure
	return work.Failure(executor.CodeResults, false, failure), nil
}

// outlast returns a context that ends with its parent, or some time after another.
func outlast(parent, other context.Context, by time.Duration) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(parent)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		defer cancel()
		select {
		case <-other.Done():
			backoff.Sleep(ctx, by)
		case <-ctx.Done():
		}
	})
	return ctx, func() { cancel(); waiting.Wait() }
}

// reportSlowReturn frees the booking of a job that has ended and still waits for its copy, which its user can delay for ever.
func (w *watch) reportSlowReturn(ctx context.Context) (end func()) {
	if !w.hasCopy() {
		return func() {}
	}
	message := "the job has ended in the batch system, and waits for its files to be copied back from " + w.System.(Carrier).CopyOf(w.order)
	ctx, cancel := context.WithCancel(executor.Life(ctx))
	var waiting sync.WaitGroup
	waiting.Go(func() {
		if backoff.Sleep(ctx, w.Timing.Stuck) {
			w.Report(despatch.Update{Type: despatch.LogLine, Action: w.id, Message: message, Vacated: true})
		}
	})
	return func() { cancel(); waiting.Wait() }
}

// repeat tries until that succeeds or is refused, or ctx is done. It returns the last error.
func (w *watch) repeat(ctx context.Context, try func() error, tell func(error)) error {
	for pauses := (backoff.Backoff{Min: w.Timing.Soon, Max: w.Timing.Away}); ; {
		err := try()
		if err == nil || errors.Is(err, ErrRefused) || ctx.Err() != nil {
			return err
		}
		w.log.Warn("a job's files can't be copied; it is tried again", "job", w.order.Name, "error", err)
		tell(err)
		if !pauses.Wait(ctx) {
			return err
		}
	}
}

// growth is the argument of work.Attempt.Watch.
func (w *watch) growth() func(context.Context) int64 {
	system, is := w.System.(Carrier)
	if !is {
		return nil
	}
	order := w.order
	return func(ctx context.Context) int64 { return system.Growth(ctx, order) }
}
