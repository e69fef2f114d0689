package work

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/executor"
)

// CheckpointPath is where a program finds its checkpoint directory, if volumes have fixed paths. It is not
// /checkpoint, which images and volumes use for their own purposes.
const CheckpointPath = "/starling-checkpoint"

// Names within an attempt's directory.
const (
	checkpointDir       = "checkpoint"
	checkpointModesFile = "checkpoint-modes"
	restoredFile        = "checkpoint-restored.json"
	preemptionFile      = "preempted.json"
)

// CheckpointDir is the directory to mount at CheckpointPath; "" if the attempt has none.
func (a *Attempt) CheckpointDir() string {
	if a.Despatch.Checkpoint == nil {
		return ""
	}
	return a.Dir.Join(checkpointDir)
}

// restoreCheckpoint makes the checkpoint directory and unpacks the last checkpoint into it, unless the program has
// been started already. The error is executor.ErrDetached or nil.
func (a *Attempt) restoreCheckpoint(ctx context.Context) (*despatch.Completion, error) {
	dir := a.CheckpointDir()
	if dir == "" || a.State.Run {
		return nil, nil
	}
	if err := os.Mkdir(dir, 0o755); errors.Is(err, fs.ErrExist) {
		empty(dir)
	} else if err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	for _, m := range a.Mounts {
		if below("/"+m.Path, CheckpointPath) {
			a.warn(fmt.Sprintf("/%s is in the checkpoint directory, where inputs may be hidden and results may not be kept; use another path", m.Path))
		}
	}
	from := a.Despatch.Checkpoint.Restore
	if from == nil {
		return nil, nil
	}
	if err := a.Keep(); err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	got, err := a.extract(ctx, transfer.Request{URL: from.Location, SHA256: from.SHA256, Bytes: from.Bytes, Here: from.Here}, dir, CheckpointPath)
	if ctx.Err() != nil {
		return Stopped(ctx)
	}
	if err != nil {
		return Failure(stagingCode(err), transfer.Retryable(err), fmt.Errorf("the checkpoint can't be restored: %w", err)), nil
	}
	a.State.BytesStaged += got.Bytes
	a.Report.Log("", fmt.Sprintf("restored the checkpoint (%d bytes)", got.Bytes))
	if a.Despatch.Checkpoint.AtLimit {
		return Failure(executor.CodeInternal, true, a.Dir.Write(restoredFile, a.checkpointVersion())), nil
	}
	return nil, nil
}

// checkpointVersion is a digest of the names, sizes and times of the checkpoint's files; "" if it has none.
func (a *Attempt) checkpointVersion() string {
	sum, found := sha256.New(), false
	_ = tree.Walk(a.CheckpointDir(), tree.Visitor{Enter: func(n *tree.Node) error { // sending it reports an error
		e, err := n.Entry()
		if err == nil && e.Kind == tree.File && !below(e.Path, despatch.CheckpointLogs) {
			found = true
			fmt.Fprintf(sum, "%q %d %d\n", e.Path, e.Size, e.Modified.UnixNano())
		}
		return err
	}})
	if !found {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// checkpointChanged reports whether the program has saved any state.
func (a *Attempt) checkpointChanged() bool {
	var restored string
	_ = a.Dir.Read(restoredFile, &restored) // absent if the directory started empty
	now := a.checkpointVersion()
	return now != "" && now != restored
}

// atLimit reports whether a failed program is one that the node may let go on.
func (a *Attempt) atLimit() bool {
	return a.Despatch.Checkpoint.AtLimit && (a.failedWith(executor.CodeWalltime) || a.failedWith(despatch.ExitRequeue))
}

func (a *Attempt) failedWith(code int) bool {
	return a.failure != nil && a.failure.Failure != nil && a.failure.Failure.Code == code
}

// grantCheckpointAccess opens the checkpoint directory to a program that may run as another user.
func (a *Attempt) grantCheckpointAccess() error {
	dir := a.CheckpointDir()
	if dir == "" || a.Access != AsOtherUser {
		return nil
	}
	if err := os.Chmod(dir, 0o777); err != nil || a.Despatch.Checkpoint.Restore == nil {
		return err
	}
	file, err := os.Create(a.Dir.Join(checkpointModesFile))
	if err != nil {
		return err
	}
	defer file.Close()
	original := tree.NewManifestWriter(file)
	err = tree.Walk(dir, tree.Visitor{Enter: func(n *tree.Node) error {
		if n.Kind() == tree.Link {
			return nil
		}
		return cmp.Or(original.Add(tree.Entry{Path: n.Path(), Kind: n.Kind(), Mode: n.Mode()}), n.Chmod(widened(n.Kind(), n.Mode())))
	}})
	return cmp.Or(err, original.Flush())
}

// preemption is on disk from the order to stop on, so that a restarted executor saves the checkpoint exactly once.
type preemption struct {
	Done    bool   `json:"done,omitzero"`
	Error   string `json:"error,omitzero"` // why the checkpoint was not saved
	Changed bool   `json:"changed,omitzero"`
	TimeUp  bool   `json:"timeUp,omitzero"` // the stop was for the time limit
}

// watchPreemption records an order to stop as soon as it comes. The returned function ends the watch.
func (a *Attempt) watchPreemption(ctx context.Context) (end func()) {
	if a.CheckpointDir() == "" {
		return func() {}
	}
	if a.State.Run {
		if found := new(preemption); a.Dir.Read(preemptionFile, found) == nil {
			a.preemption = found
			return func() {}
		}
	}
	recorded := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(recorded)
		var order *executor.StopError
		timeUp := errors.As(context.Cause(ctx), &order) && order.Reason == despatch.StopWalltime
		if executor.Preempted(ctx) || timeUp && a.Despatch.Checkpoint.AtLimit {
			a.recordPreemption(preemption{TimeUp: timeUp})
		}
	})
	return func() {
		if !stop() {
			<-recorded
		}
	}
}

func (a *Attempt) recordPreemption(p preemption) {
	if err := a.Dir.Write(preemptionFile, p); err != nil {
		a.Logger.Error("a preemption can't be recorded; a restart would lose the checkpoint", "error", err)
	}
}

// checkpoint saves the checkpoint of a program that was preempted or has reached its limit. The error is executor.ErrDetached or nil.
func (a *Attempt) checkpoint(ctx context.Context) error {
	switch {
	case a.CheckpointDir() == "" || !a.State.Run:
		return nil
	case a.preemption != nil && a.preemption.TimeUp && !a.failedWith(executor.CodeSpace):
		// After a restart, the backend may not know why the program was stopped.
		a.failure = Failure(executor.CodeWalltime, false, errors.New("stopped at its time limit"))
	case a.preemption != nil && a.failure == nil:
		// The stop was ordered before the executor restarted, so the backend takes exit status 0 for success.
		stopped := executor.Stopped(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopPreempted}})
		a.failure = &stopped
	case a.preemption == nil && (a.failure == nil || !executor.Preempted(ctx) && !a.atLimit()):
		return nil
	}
	if a.preemption != nil && a.preemption.Done {
		return nil
	}
	err := a.sendCheckpoint(ctx)
	if errors.Is(err, executor.ErrDetached) {
		return executor.ErrDetached
	}
	a.preemption = &preemption{Done: true, Changed: err == nil && a.atLimit() && a.checkpointChanged()}
	a.preemption.TimeUp = a.failedWith(executor.CodeWalltime)
	if err != nil {
		a.preemption.Error = despatch.Clip(err.Error(), despatch.MaxText)
	}
	a.recordPreemption(*a.preemption)
	return nil
}

// sendCheckpoint sends the checkpoint directory as an archive. An empty one is sent only to replace an earlier checkpoint.
func (a *Attempt) sendCheckpoint(ctx context.Context) error {
	entries, err := a.listCheckpoint()
	if err != nil || len(entries) == 0 && a.Despatch.Checkpoint.Restore == nil {
		return err
	}
	if a.failedWith(executor.CodeSpace) {
		return errors.New("the job's storage was full, so its files may be incomplete")
	}
	root, err := tree.OpenRoot(a.CheckpointDir())
	if err != nil {
		return tree.Cause(err)
	}
	defer root.Close()
	archive, err := tree.NewArchive(entries, func(e tree.Entry) (io.ReadSeekCloser, error) { return root.Open(e.Path) })
	if err != nil {
		return err
	}
	defer archive.Close()
	switch limit := a.Despatch.Checkpoint.MaxBytes; {
	case limit == 0:
		return errors.New("this site stores no user files (userFiles.space is 0)")
	case archive.Size() > limit:
		return fmt.Errorf("its archive has %d bytes, but this site keeps at most %d (userFiles.largest)", archive.Size(), limit)
	}
	return executor.SendCheckpoint(ctx, archive)
}

// listCheckpoint lists the checkpoint directory. It leaves out pipes, sockets and devices, and reports the first.
func (a *Attempt) listCheckpoint() (entries []tree.Entry, err error) {
	_ = os.Chmod(a.CheckpointDir(), 0o700) // the program may have locked it; if it stays so, Walk fails
	var omitted []tree.Entry
	err = tree.Walk(a.CheckpointDir(), tree.Visitor{Enter: func(n *tree.Node) error {
		e, err := n.Entry()
		switch {
		case err != nil:
			return err
		case len(e.Path) > tree.MaxPath:
			return fmt.Errorf("it has paths of more than %d bytes", tree.MaxPath)
		case len(entries)+len(omitted) == tree.MaxEntries:
			return fmt.Errorf("it has more than %d files", tree.MaxEntries)
		case e.Kind == tree.Omitted:
			omitted = append(omitted, e)
			return nil
		case e.Kind == tree.Directory:
			letOwner(n, 0o500)
		case e.Kind == tree.File:
			letOwner(n, 0o400)
		}
		entries = append(entries, e)
		return nil
	}})
	if len(omitted) > 0 {
		a.Report.Log("", fmt.Sprintf("the checkpoint leaves out %d of its entries, such as %.300q: %s", len(omitted), omitted[0].Path, omitted[0].Reason))
	}
	return entries, cmp.Or(err, a.restoreModes(checkpointModesFile, entries))
}
