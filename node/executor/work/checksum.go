package work

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor"
)

const (
	// readAnyway is how many bytes of an attempt are read for checksums though it is
	// to end: that takes no time.
	readAnyway = 16 << 20
	// readAtOnce is how many are read before it is looked again whether it is.
	readAtOnce = 32 << 10
	// maxSummingAfterStop is half the time after which the node gives up a stopped attempt that sends nothing.
	maxSummingAfterStop = 5 * time.Minute
)

// describe reads a file for its checksum. There is none where the session's files are
// larger than its storage, since what has holes may take days to read, and where the
// work is stopped meanwhile. The error is executor.ErrDetached when the executor is
// ending: its next life does it.
func (a *Attempt) describe(ctx context.Context, root *tree.Root, name string, sync bool) (despatch.File, error) {
	in, err := root.Open(name)
	if err != nil {
		return despatch.File{}, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return despatch.File{}, err
	}
	f := despatch.File{Name: name, Bytes: info.Size()}
	if a.summed+f.Bytes <= a.Storage() {
		f.SHA256, err = a.checksum(ctx, in)
	}
	if err == nil && sync && f.Bytes > 0 {
		err = in.Sync()
	}
	return f, err
}

// checksum is a file's; "" where the work is stopped before it is known. What a program
// that was stopped has left is read all the same, for up to maxSummingAfterStop.
func (a *Attempt) checksum(ctx context.Context, in io.Reader) (string, error) {
	reading := ctx
	if a.stopped {
		if a.sumDeadline.IsZero() {
			a.sumDeadline = time.Now().Add(maxSummingAfterStop)
		}
		var cancel context.CancelFunc
		reading, cancel = context.WithDeadline(executor.Life(ctx), a.sumDeadline)
		defer cancel()
	}
	if a.buffer == nil {
		a.buffer = make([]byte, readAtOnce)
	}
	sum := sha256.New()
	for a.summed <= readAnyway || reading.Err() == nil {
		n, err := in.Read(a.buffer)
		sum.Write(a.buffer[:n])
		a.summed += int64(n)
		if err == io.EOF {
			return hex.EncodeToString(sum.Sum(nil)), nil
		}
		if err != nil {
			return "", err
		}
	}
	if errors.Is(context.Cause(ctx), executor.ErrDetached) {
		return "", executor.ErrDetached
	}
	return "", nil // also at the executor's end: only this life knows why the program was stopped
}
