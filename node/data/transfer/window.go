package transfer

import (
	"context"

	"golang.org/x/sync/semaphore"

	"starling/node/data/tree"
)

const (
	// FilesAtOnce is how many large files move at a time. Each waits two or three round trips, and a new connection
	// is slow for as many more.
	FilesAtOnce = 24
	// WindowShare is the size up to which several files move at a time, in bytes. Of larger ones fewer fill a link, and
	// disks prefer it so.
	WindowShare = 32 << 20
	windowBytes = 7 * WindowShare
)

// Window lets several files move at a time, so that their round trips overlap.
type Window struct{ bytes *semaphore.Weighted }

// NewWindow returns an empty one.
func NewWindow() Window { return Window{semaphore.NewWeighted(windowBytes)} }

// Enter waits until a file may move. Its requests are to be made with the context that it returns.
func (w Window) Enter(ctx context.Context, size int64) (_ context.Context, leave func(), err error) {
	if size <= tree.MaxPacked { // it is no more than a call
		return ctx, func() {}, nil
	}
	weight := min(max(size, windowBytes/FilesAtOnce), windowBytes)
	if err := w.bytes.Acquire(ctx, weight); err != nil {
		return nil, nil, err
	}
	return context.WithValue(ctx, ownConnectionKey{}, true), func() { w.bytes.Release(weight) }, nil
}

// ownConnectionKey marks requests that a Transport keeps off the one connection of HTTP/2.
type ownConnectionKey struct{}
