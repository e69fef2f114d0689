package transfer

import (
	"context"
	"errors"
	"io"
	"time"

	"starling/node/data/tree"
)

// Upload is a file on its way to a node, which takes it piece by piece and always answers how much
// it has.
type Upload struct {
	Retry
	Content io.ReadSeeker
	Size    int64
	From    int64 // how much the node is known to have
	// Put sends length bytes from an offset on. An empty piece asks.
	Put func(ctx context.Context, offset int64, body io.Reader, length int64) (have int64, err error)
	// Idle is how long a request may stand still.
	Idle     time.Duration
	Position *Position // may be nil
}

// askAbove is the size from which it is worth a round trip to ask what the node has already.
const askAbove = 1 << 20

// ErrStalled says that a transfer stood still for too long. It is always temporary.
var ErrStalled = errors.New("the transfer has stalled")

// Send sends what the node lacks of the file.
func (u Upload) Send(ctx context.Context) error {
	temporary := u.Temporary
	u.Temporary = func(err error) bool {
		return errors.Is(err, ErrStalled) || !errors.As(err, new(*ReadError)) && temporary(err)
	}
	have, ask := u.From, u.Size-u.From > askAbove
	return u.Do(ctx, func() (progress bool, err error) {
		if ask {
			arrived, err := u.put(ctx, have, 0)
			if err != nil || arrived >= u.Size {
				return false, err
			}
			have, progress = arrived, arrived > have
		}
		ask = true
		arrived, err := u.put(ctx, have, u.Size-have)
		if err == nil && arrived < u.Size {
			err = ErrStalled
		}
		return progress, err
	})
}

func (u Upload) put(ctx context.Context, offset, length int64) (int64, error) {
	if _, err := u.Content.Seek(offset, io.SeekStart); err != nil {
		return 0, &ReadError{err}
	}
	u.Position.Jump(offset)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idle := time.AfterFunc(u.Idle, func() { cancel(ErrStalled) })
	defer idle.Stop()

	// An HTTP client may go on reading a body after it has returned. With a pipe in between,
	// Content is free for the next try once the copy has ended.
	body, feed := io.Pipe()
	source := &counted{Reader: io.LimitReader(u.Content, length), moved: func(n int64) {
		if idle.Reset(u.Idle); n == length {
			idle.Reset(u.Idle + verifying(u.Size))
		}
		u.Position.Move(offset + n)
	}}
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		_, err := io.CopyBuffer(feed, source, make([]byte, min(length+1, copyBuffer)))
		feed.CloseWithError(err)
	}()
	have, err := u.Put(ctx, offset, body, length)
	body.Close()
	<-copied
	if err != nil && context.Cause(ctx) == ErrStalled {
		err = ErrStalled
	}
	if source.err == nil && source.ended && source.total < length {
		source.err = tree.ErrChanged
	}
	if source.err != nil {
		return 0, &ReadError{source.err}
	}
	return have, err
}

// ReadError is the error of a file that is being sent, rather than that of the network.
type ReadError struct{ error }

// Unwrap returns the cause.
func (r *ReadError) Unwrap() error { return r.error }

// verifying is how long a node may need to check and flush a file, at 10 MB/s.
func verifying(size int64) time.Duration { return time.Duration(size/10e6) * time.Second }

// counted reports how much has been read, and keeps the error of reading.
type counted struct {
	io.Reader
	moved func(total int64)
	total int64
	ended bool
	err   error
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.total += int64(n)
	c.moved(c.total)
	if c.ended = err == io.EOF; !c.ended {
		c.err = err
	}
	return n, err
}
