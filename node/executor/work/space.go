package work

import (
	"context"
	"errors"
	"os"
	"slices"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
)

// spaceReminder is how often an attempt says that it waits for disk space. Once a job's time is up, the node gives up
// an attempt that says nothing for ten minutes.
const spaceReminder = 5 * time.Minute

func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// awaitSpace repeats a write while the disk is full, so that what a program has computed isn't lost. It returns the
// write's error if the job is cancelled or has failed for lack of space, and executor.ErrDetached if the executor ends.
func (a *Attempt) awaitSpace(ctx context.Context, action string, write func() error) error {
	err := write()
	if !isDiskFull(err) || a.failure != nil && a.failure.Failure.Code == executor.CodeSpace {
		return err
	}
	ctx, cancel := executor.PastWalltime(ctx)
	defer cancel()
	empty(a.Dir.Tmp())
	pauses := backoff.Backoff{Min: 100 * time.Millisecond, Max: 5 * time.Second}
	for reported := (time.Time{}); isDiskFull(err); err = write() {
		if time.Since(reported) >= spaceReminder {
			reported = time.Now()
			a.Report.Log(action, "the disk is full: the job is waiting for space to save its results")
			a.Logger.Warn("the disk is full; a job waits for room to save its results", "session", a.Despatch.Session.UUID)
		}
		if pauses.Wait(ctx) {
			if _, err := executor.AwaitDirectory(ctx); err != nil {
				return err
			}
			continue
		}
		if errors.Is(context.Cause(ctx), executor.ErrDetached) {
			return executor.ErrDetached
		}
		break
	}
	return err
}

// probeBytes is more than the end of a program frees.
const probeBytes = 64 << 10

// probeSpace returns an error if the disk is full. Only a write tells, since quotas don't show in the free space.
func (a *Attempt) probeSpace() error {
	probe := a.Dir.Join("space")
	defer os.Remove(probe)
	if err := os.WriteFile(probe, make([]byte, probeBytes), 0o600); isDiskFull(err) {
		return err
	}
	return nil
}

// DiskLacksRoom reports whether the disk is full, or may have been until a program removed its unfinished files.
func (a *Attempt) DiskLacksRoom() bool {
	return freeBytes(string(a.Dir)) < a.Storage() || a.probeSpace() != nil
}

// freeSpace removes inputs and scratch files before the release does: they may be what fills the disk.
func (a *Attempt) freeSpace() {
	if !slices.ContainsFunc(a.Despatch.Storage, despatch.Storage.Kept) {
		a.removeAllButResults()
	}
}
