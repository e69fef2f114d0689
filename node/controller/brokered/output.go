package brokered

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/data/blob"
	"starling/node/foreign"
	"starling/node/store"
)

const (
	maxOutput = 64 << 20 // bytes of stdout and stderr together
	// copyTimeout bounds a copy while the program runs, and any pause in the last copy.
	copyTimeout = time.Minute
	// lastCopyTimeout allows maxOutput at 75 kB/s.
	lastCopyTimeout = 15 * time.Minute
	// maxCopyTries is how often the end of a session waits for the rest of its output.
	maxCopyTries = 4
	// overlap is how many bytes of a copy are read again, to see that the broker's stream is still the same one.
	// The last copy compares all bytes.
	overlap = 4 << 10
)

func outputRoles() []string { return []string{despatch.RoleStdout, despatch.RoleStderr} }

// errPartial marks a failure that leaves a part of a stream here, which a reader would take for the whole.
type errPartial struct{ error }

func (e errPartial) Unwrap() error { return e.error }

// errOutage marks a failure that may pass.
var errOutage = errors.New("it is unavailable")

// download marks a connection that breaks as an outage.
type download struct {
	io.Reader
	idle *time.Timer
}

func (d download) Read(p []byte) (int, error) {
	n, err := d.Reader.Read(p)
	d.idle.Reset(copyTimeout)
	if err != nil && err != io.EOF {
		err = fmt.Errorf("%w: %w", errOutage, err)
	}
	return n, err
}

// copyOutput appends what is new of stdout and stderr to this node's copy. Users read that, as
// they read what an executor sends, and need neither the broker nor a token for it.
func (svc *Service) copyOutput(ctx context.Context, b *foreign.Broker, attempt identity.UUID, r foreign.Report) error {
	if svc.Uploads == nil {
		return errors.New("this node doesn't store files from other machines")
	}
	defer svc.Uploads.Ended(attempt)
	var failure error
	for _, role := range outputRoles() {
		file := blob.File{Attempt: attempt, Role: role, Name: role}
		var err error
		if r.Output[role] != "" {
			err = svc.copyFile(ctx, b, r, file)
		} else if svc.hasCopy(file) {
			err = errors.New("its connector is gone")
		}
		if err == nil {
			continue
		}
		err = fmt.Errorf("%s: %w", role, err)
		if svc.hasCopy(file) {
			err = errPartial{err}
		}
		if failure != nil {
			err = fmt.Errorf("%w; %w", failure, err)
		}
		failure = err
	}
	if failure == nil && len(r.Output) == 0 {
		return errors.New("it has no connector for stdout or stderr")
	}
	return failure
}

func (svc *Service) hasCopy(f blob.File) bool {
	file, err := svc.Uploads.Open(f, "")
	if err == nil {
		file.Close()
	}
	return err == nil
}

func (svc *Service) copyFile(ctx context.Context, b *foreign.Broker, r foreign.Report, f blob.File) error {
	have := svc.Uploads.Received(f)
	from, timeout := max(0, have-overlap), copyTimeout
	if store.Terminal(r.Phase) {
		from, timeout = 0, lastCopyTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, giveUp := context.WithCancelCause(ctx)
	idle := time.AfterFunc(copyTimeout, func() { giveUp(context.DeadlineExceeded) })
	defer idle.Stop()
	content, from, err := b.Output(ctx, r.Output[f.Role], from)
	if err != nil && !errors.Is(err, foreign.ErrElsewhere) { // a broker that restarts may answer with any status
		return fmt.Errorf("%w: %w", errOutage, err)
	}
	if err != nil {
		return err
	}
	defer content.Close()
	body, truncated := io.Reader(download{content, idle}), false
	if from == 0 {
		if body, truncated, err = foreign.Truncated(body); err != nil {
			return err
		}
	}
	if truncated && have > 0 { // the tail doesn't continue the copy
		return foreign.ErrTruncated
	}
	if err := svc.skipCopied(body, f, from, have); err != nil {
		return err
	}
	_, err = svc.Uploads.Put(f, blob.Piece{Offset: have, Body: body, Limit: maxOutput})
	if errors.Is(err, blob.ErrTooLarge) {
		return fmt.Errorf("only %s of output are copied", text.Bytes(maxOutput))
	}
	if err == nil && truncated {
		return foreign.ErrTruncated
	}
	return err
}

// skipCopied reads the bytes of a stream between two offsets, and fails unless the copy has the same bytes.
func (svc *Service) skipCopied(stream io.Reader, f blob.File, from, to int64) error {
	if from == to {
		return nil
	}
	file, err := svc.Uploads.Open(f, "")
	if err != nil {
		return err
	}
	defer file.Close()
	here, there := sha256.New(), sha256.New()
	if _, err := io.Copy(here, io.NewSectionReader(file, from, to-from)); err != nil {
		return err
	}
	if _, err := io.Copy(there, io.LimitReader(stream, to-from)); err != nil {
		return err
	}
	if !bytes.Equal(here.Sum(nil), there.Sum(nil)) {
		return errors.New("the broker's stream doesn't continue this node's copy, perhaps after a restart of the program; run the job again")
	}
	return nil
}
