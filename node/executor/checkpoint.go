package executor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"starling/api/despatch"
)

// checkpointTimeout bounds the upload of a checkpoint, during which an urgent job may wait for the machine. It
// is enough for 4 GiB at 7 MB/s.
const checkpointTimeout = 10 * time.Minute

// Preempted reports whether the node has stopped a backend's work in order to run it again later.
func Preempted(work context.Context) bool {
	var stop *StopError
	return errors.As(context.Cause(work), &stop) && stop.Reason == despatch.StopPreempted
}

// attemptKey is the key of the attempt in the context of a backend's work.
type attemptKey struct{}

// SendCheckpoint uploads the archive of a checkpoint, given the context of a backend's work, which may be done.
// It returns ErrDetached if the executor ends first.
func SendCheckpoint(work context.Context, archive io.ReadSeeker) error {
	a, ok := work.Value(attemptKey{}).(*attempt)
	if !ok {
		return errors.New("there is no node to send it to")
	}
	sum := sha256.New()
	size, err := io.Copy(sum, archive)
	if err != nil {
		return err
	}
	ctx, cancel := a.checkpointContext(work)
	defer cancel()
	sender := errand{courier: &courier{client: a.Client, timing: a.Timing}, despatch: a.despatch}
	err = sender.send(ctx, despatch.File{Name: "checkpoint.tar", Role: despatch.RoleCheckpoint, Bytes: size, SHA256: hex.EncodeToString(sum.Sum(nil))}, archive)
	refusal := new(despatch.Problem)
	switch {
	case err == nil:
		return nil
	case Life(work).Err() != nil:
		return ErrDetached
	case ctx.Err() != nil:
		return fmt.Errorf("it did not reach the node within %.0f minutes", checkpointTimeout.Minutes())
	case errors.As(err, &refusal) && !refusal.FromProxy:
		return fmt.Errorf("the node refused it: %s", refusal.Detail)
	}
	return err
}

// checkpointContext lets a checkpoint wait for a proxy as a result does, unless another job may be waiting for the machine.
func (a *attempt) checkpointContext(work context.Context) (context.Context, context.CancelFunc) {
	if Preempted(work) {
		return context.WithTimeout(context.WithValue(Life(work), attemptKey{}, nil), checkpointTimeout)
	}
	ctx, cancel := context.WithCancel(context.WithValue(Life(work), attemptKey{}, a))
	timeout := time.AfterFunc(checkpointTimeout, func() {
		if !a.refused.hasWaited() {
			cancel()
		}
	})
	return ctx, func() {
		timeout.Stop()
		cancel()
	}
}
