package executor

import (
	"cmp"
	"context"
	"errors"
	"time"

	"starling/api/despatch"
)

// Backend does the work of attempts.
type Backend interface {
	// Adopt lists the attempts that are known from an earlier life of this
	// executor: still under way, or ended and not settled. Run is called for
	// each, and takes up the work where it stands.
	Adopt(ctx context.Context) ([]*despatch.Despatch, error)

	// Run performs an attempt and returns how it ended: outcome, failure,
	// resources, files, exit code. Fence, key and ids are the runtime's. It
	// returns soon after the Grace once ctx is done, whose cause says why: a
	// *StopError, ErrRefused, or ErrDetached. In answer to the latter a
	// backend whose work can go on without it leaves it running and returns
	// ErrDetached; all others end the work and return a completion. Any other
	// error means that the attempt failed and may be tried again.
	Run(ctx context.Context, d *despatch.Despatch, report Reporter) (despatch.Completion, error)

	// Settle says that the node has the completion, or doesn't want it:
	// what the backend kept to find the attempt again can go.
	Settle(d *despatch.Despatch)
}

// Surveyor is a Backend whose machines aren't its own: what there is for it changes.
type Surveyor interface {
	Backend
	// Survey says what has changed of the registration whenever something has, until ctx is
	// done.
	Survey(ctx context.Context, amend func(change func(*despatch.Registration)))
}

// ErrDetached is the cause when the executor itself is ending.
var ErrDetached = errors.New("the executor is shutting down")

// lifeKey is under what the context of a backend's work has the executor's own.
type lifeKey struct{}

// Life is the context of the executor itself, given that of a backend's work. It says
// that the executor is ending also where the work was stopped before.
func Life(work context.Context) context.Context {
	if life, ok := work.Value(lifeKey{}).(context.Context); ok {
		return life
	}
	return context.WithoutCancel(work)
}

// PastWalltime returns a context that ends with that of a backend's work, except when the job's time is up. The
// walltime limits the program, and not how long its results wait for a disk.
func PastWalltime(work context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(work))
	onStop := context.AfterFunc(work, func() {
		if stop := new(StopError); !errors.As(context.Cause(work), &stop) || stop.Reason != despatch.StopWalltime {
			cancel(context.Cause(work))
		}
	})
	onEnd := context.AfterFunc(Life(work), func() { cancel(ErrDetached) })
	return ctx, func() { onStop(); onEnd(); cancel(nil) }
}

// ErrRefused is the cause when the node refuses the attempt's reports: it has
// been taken for lost and somebody else has it now, or nobody knows it.
var ErrRefused = errors.New("the node refused this attempt")

// StopError is the cause when the node orders a stop.
type StopError struct{ despatch.Stop }

// Error implements error.
func (s *StopError) Error() string {
	if s.Message == "" {
		return s.Reason
	}
	return s.Reason + ": " + s.Message
}

// DefaultGrace is how long a program has to save what it has, where nothing else is said.
const DefaultGrace = 30 * time.Second

// GraceOf is the grace period of an attempt: the executor's own, unless that is 0, or else the site's.
func GraceOf(d *despatch.Despatch, own time.Duration) time.Duration {
	return cmp.Or(own, time.Duration(max(0, d.GraceSeconds)*float64(time.Second)), DefaultGrace)
}

// Grace is how long a program that is stopped may go on to save what it has: as long as
// its backend lets it, up to the node's deadline. Where nobody will ask for it, not at all.
func Grace(cause error, standard time.Duration) time.Duration {
	if errors.Is(cause, ErrRefused) {
		return 0
	}
	var stop *StopError
	if !errors.As(cause, &stop) || stop.Deadline.IsZero() {
		return standard
	}
	if left := time.Until(stop.Deadline); left > 0 { // or one of the clocks is wrong
		return min(standard, left)
	}
	return standard
}

// Codes of failures that are not a program's exit status, which ends at 255.
const (
	CodeCancelled    = 601                       // stopped on the node's order
	CodeWalltime     = despatch.CodeWalltime     // the walltime was over
	CodeStaging      = despatch.CodeStaging      // data could not be staged
	CodeSpace        = despatch.CodeSpace        // out of disk, or over the booked storage
	CodeLost         = despatch.CodeLost         // the work vanished: the machine or the executor died
	CodeUnsupported  = 606                       // an action or an executable that this executor doesn't know
	CodeInternal     = despatch.CodeInternal     // the executor itself failed
	CodeResults      = despatch.CodeResults      // not all results could be kept, or sent to the node
	CodeRequirements = despatch.CodeRequirements // the installer has refused the job's Python packages
)

// Stopped is the completion of an attempt that was stopped, by the cause of its
// context.
func Stopped(cause error) despatch.Completion {
	var stop *StopError
	if errors.As(cause, &stop) && stop.Reason == despatch.StopWalltime {
		return Failure(CodeWalltime, stop.Error(), false)
	}
	if errors.As(cause, &stop) {
		done := Failure(CodeCancelled, stop.Error(), false)
		done.Outcome, done.Cause = despatch.Abandoned, despatch.CauseStop
		return done
	}
	done := Failure(CodeLost, cause.Error(), true)
	done.Outcome = despatch.Abandoned
	return done
}

// Failure is a completion with outcome FAILED.
func Failure(code int, message string, retry bool) despatch.Completion {
	done := despatch.Completion{Outcome: despatch.Failed, Failure: &despatch.Failure{Code: code, Message: message, Retry: retry}}
	if code == CodeWalltime {
		done.Cause = despatch.CauseTime
	}
	return done
}
