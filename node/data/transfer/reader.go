package transfer

import (
	"context"
	"errors"
	"io"
	"time"
)

// Opener opens a remote file from an offset on.
type Opener func(ctx context.Context, offset int64) (io.ReadCloser, error)

// Reader reads a remote file, and resumes where a connection has broken.
type Reader struct {
	ctx    context.Context
	retry  Retry
	idle   time.Duration
	open   Opener
	offset int64

	body    io.ReadCloser // nil: no request is under way
	request context.Context
	cancel  context.CancelCauseFunc
	stall   *time.Timer
}

// NewReader returns a reader from an offset on. A request may stand still for idle.
func NewReader(ctx context.Context, retry Retry, idle time.Duration, offset int64, open Opener) *Reader {
	temporary := retry.Temporary
	retry.Temporary = func(err error) bool {
		return errors.Is(err, ErrStalled) || errors.As(err, new(brokenError)) || temporary(err)
	}
	return &Reader{ctx: ctx, retry: retry, idle: idle, open: open, offset: offset}
}

// brokenError is that of a body which has broken off.
type brokenError struct{ error }

func (b brokenError) Error() string { return "the connection broke: " + b.error.Error() }
func (b brokenError) Unwrap() error { return b.error }

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (n int, err error) {
	ended := false
	err = r.retry.Do(r.ctx, func() (bool, error) {
		var err error
		n, err = r.readOnce(p)
		if ended = err == io.EOF; err == nil || ended {
			return true, nil
		}
		if context.Cause(r.request) == ErrStalled {
			err = ErrStalled
		}
		r.Close()
		if n > 0 { // the next Read resumes without a pause
			return true, nil
		}
		return false, err
	})
	if r.offset += int64(n); ended {
		err = io.EOF
	}
	return n, err
}

func (r *Reader) readOnce(p []byte) (n int, err error) {
	if r.body == nil {
		request, cancel := context.WithCancelCause(r.ctx)
		r.request, r.cancel, r.stall = request, cancel, time.AfterFunc(r.idle, func() { cancel(ErrStalled) })
		if r.body, err = r.open(request, r.offset); err != nil {
			r.body = nil
			return 0, err
		}
	}
	r.stall.Reset(r.idle)
	defer r.stall.Stop() // the caller may take its time between reads
	if n, err = r.body.Read(p); err != nil && err != io.EOF {
		err = brokenError{err}
	}
	return n, err
}

// Close ends the request that is under way.
func (r *Reader) Close() error {
	if r.cancel != nil {
		r.stall.Stop()
		r.cancel(nil)
	}
	if r.body != nil {
		r.body.Close()
		r.body = nil
	}
	return nil
}
