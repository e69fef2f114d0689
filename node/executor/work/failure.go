package work

import (
	"context"
	"errors"
	"fmt"

	"starling/api/despatch"
	"starling/node/executor"
)

// Failure is what an action that has failed comes to; nil without an error.
func Failure(code int, retry bool, err error) *despatch.Completion {
	if err == nil {
		return nil
	}
	done := executor.Failure(code, err.Error(), retry)
	return &done
}

// Stopped is what becomes of an action when ctx is done.
func Stopped(ctx context.Context) (*despatch.Completion, error) {
	cause := context.Cause(ctx)
	if errors.Is(cause, executor.ErrDetached) {
		return nil, executor.ErrDetached
	}
	done := executor.Stopped(cause)
	return &done, nil
}

// OutOfMemory is the failure of a session of which a program was killed since all of it
// used more memory than is booked.
func (a *Attempt) OutOfMemory() *despatch.Completion {
	done := Failure(despatch.CodeKilled, false, fmt.Errorf("a program was killed: the job used more than its %d %s", max(1, a.Despatch.Resources.Memory), despatch.OutOfMemory))
	done.Cause = despatch.CauseMemory
	return done
}
