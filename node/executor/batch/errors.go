package batch

import (
	"errors"
	"fmt"

	"starling/api/despatch"
)

// What an error of System.Submit says, if anything, of whether the system has the job.
var (
	// ErrRefused says that the system will never take it: it asks for more than there is, say.
	ErrRefused = errors.New("the batch system refused the job")
	// ErrNotTaken says that the system surely doesn't have it, and may take it later: it is
	// down, or has too many jobs.
	ErrNotTaken = errors.New("the batch system hasn't accepted the job")
	// ErrBusy is an ErrNotTaken that holds for all jobs of the same queue: see Limited.
	ErrBusy = fmt.Errorf("%w yet", ErrNotTaken)
)

// Unusable is an error of System.Room for a system that answers, but can run no job. Its text is for the node's operators.
type Unusable string

// Error implements error.
func (u Unusable) Error() string { return string(u) }

// Refusal is an error of System.Submit that wraps ErrRefused and says how the attempt ends.
type Refusal struct{ despatch.Completion }

// Error implements error.
func (r *Refusal) Error() string { return r.Failure.Message }

// Unwrap says that the system will never take the job.
func (r *Refusal) Unwrap() error { return ErrRefused }
