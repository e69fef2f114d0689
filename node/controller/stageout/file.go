package stageout

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"sync/atomic"
	"time"

	"starling/node/data/checksum"
	"starling/node/data/tree"
	"starling/node/problem"
)

// source is a file that is to be sent. It can be opened again, to be sent again.
type source struct {
	tree.Entry
	open tree.Opener
}

// body opens the file. Stop is called when nobody reads on for too long; nil: nobody minds.
func (s source) body(stop context.CancelCauseFunc) (*body, error) {
	content, err := s.open(s.Entry)
	if err != nil {
		return nil, unreadable(s.Name(), err)
	}
	return &body{source: s, content: content, hasher: checksum.NewHasher(), watch: newWatch(stop)}, nil
}

// watch ends a request whose server takes nothing for too long. The zero value never does.
type watch struct{ timer *time.Timer }

func newWatch(stop context.CancelCauseFunc) watch {
	if stop == nil {
		return watch{}
	}
	return watch{time.AfterFunc(stall, func() {
		stop(problem.New(problem.CodeUnavailable, "the server timed out"))
	})}
}

// moved notes that bytes were taken. After the last ones it is the answer that is waited for.
func (w watch) moved(last bool) {
	switch {
	case w.timer == nil:
	case last:
		w.timer.Reset(answering)
	default:
		w.timer.Reset(stall)
	}
}

func (w watch) end() {
	if w.timer != nil {
		w.timer.Stop()
	}
}

// unreadable makes the error of opening a result final, unless its disk may come back.
func unreadable(name string, err error) error {
	for _, final := range []error{fs.ErrNotExist, fs.ErrPermission, tree.ErrNoFile, tree.ErrNoDirectory, tree.ErrChanged} {
		if errors.Is(err, final) {
			return problem.New(problem.CodeGone, "the file /%s can't be read at this site any more: %v", name, final)
		}
	}
	return err
}

// body is an open file that is being sent. It must be what the record says of it: a later
// session may have used the same storage.
type body struct {
	source
	content io.ReadSeekCloser
	hasher  *checksum.Hasher
	whole   atomic.Bool // all of it has been read, and was right
	watch   watch
}

// Read implements io.Reader. The end is given only if the file is the right one: nobody takes
// what was sent by then for a whole file.
func (b *body) Read(p []byte) (n int, err error) {
	left := b.Size - b.hasher.Bytes()
	if left == 0 {
		return 0, io.EOF
	}
	n, err = b.content.Read(p[:min(int64(len(p)), left)])
	b.hasher.Write(p[:n])
	last := int64(n) == left
	b.watch.moved(last)
	if !last && !errors.Is(err, io.EOF) {
		return n, err
	}
	if checksum.Of(b.Size, b.SHA256).Verify(b.hasher.Content()) != nil {
		return 0, problem.New(problem.CodeGone, "the file /%s has changed since the job wrote it", b.Name())
	}
	b.whole.Store(true)
	return n, nil
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.watch.end()
	return b.content.Close()
}
