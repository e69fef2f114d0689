package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"starling/node/data/checksum"
	"starling/node/data/tree"
)

// Unhashed is how a Download gets the files that a store has listed without their checksums.
type Unhashed struct {
	// WithTrailer returns the opener of a file and its trailer. That fails with tree.ErrChanged if the file isn't as listed.
	WithTrailer func(tree.Entry) Opener
	// List returns the entry of a file as it is now, with its checksum. The node reads all of the file for that.
	List func(context.Context, tree.Entry) (tree.Entry, error)
}

func (d *Download) isUnhashed(e tree.Entry) bool { return e.SHA256 == "" && d.Unhashed != nil }

// canVerify is false for a result that is still being written.
func (d *Download) canVerify(e tree.Entry) bool { return e.SHA256 != "" || d.Unhashed != nil }

// Hashed returns an entry with its checksum. A file that has grown since it was listed, as a log does, has its new size.
// One that has another time may only have been touched, which the checksum tells.
func (d *Download) Hashed(ctx context.Context, e tree.Entry) (tree.Entry, error) {
	if !d.isUnhashed(e) {
		return e, nil
	}
	now, err := d.Unhashed.List(ctx, e)
	if err != nil {
		return e, err
	}
	if now.Size < e.Size {
		return e, tree.ErrChanged
	}
	now.Path = e.Path
	return now, nil
}

// Stream writes a file and verifies it. The hasher has seen the beginning that the writer has already. It returns the
// entry of what it has written.
func (d *Download) Stream(ctx context.Context, e tree.Entry, to io.Writer, hasher *checksum.Hasher) (_ tree.Entry, err error) {
	to = io.MultiWriter(to, hasher)
	if d.isUnhashed(e) && hasher.Bytes() < e.Size {
		in := NewReader(ctx, d.Retry, d.Idle, hasher.Bytes(), d.Unhashed.WithTrailer(e))
		if err = d.copy(to, io.LimitReader(in, e.Size-hasher.Bytes()), e); err == nil {
			e.SHA256, err = ReadTrailer(in)
		}
		in.Close()
		if err != nil && !errors.Is(err, tree.ErrChanged) {
			return e, err
		}
	}
	listed := e
	if e, err = d.Hashed(ctx, e); err != nil {
		return e, err
	}
	if hasher.Bytes() < e.Size || hasher.Bytes() == 0 {
		in := NewReader(ctx, d.Retry, d.Idle, hasher.Bytes(), d.File(e))
		defer in.Close()
		if err := d.copy(to, Listed(in, e, hasher.Bytes()), e); err != nil {
			return e, err
		}
	}
	err = verify(e, hasher.Content())
	if err != nil && e.Size == listed.Size && !tree.SameTime(e.Modified, listed.Modified) {
		return e, tree.ErrChanged
	}
	return e, err
}

func (d *Download) copy(to io.Writer, from io.Reader, e tree.Entry) error {
	source := &counted{Reader: from, moved: (&Position{Progress: d.Progress}).Move}
	_, err := io.CopyBuffer(to, source, make([]byte, min(e.Size+1, copyBuffer)))
	return err
}

// Listed ends the content of a file, read from an offset on, where its checksum does: a log may have grown since.
func Listed(content io.Reader, e tree.Entry, offset int64) io.Reader {
	if e.SHA256 == "" {
		return content
	}
	return io.LimitReader(content, e.Size-offset)
}

func verify(e tree.Entry, arrived checksum.Content) error {
	if e.SHA256 == "" {
		return nil
	}
	if err := checksum.Of(e.Size, e.SHA256).Verify(arrived); err != nil {
		return fmt.Errorf("%w: the file was corrupted in transfer, or rewritten meanwhile", err)
	}
	return nil
}

func isMismatch(err error) bool { return errors.As(err, new(*checksum.Mismatch)) }

// isCopy reports whether a local file of an entry's size has its content. It returns the entry with its checksum, if
// it has had to ask for that.
func (d *Download) isCopy(ctx context.Context, local *os.File, e tree.Entry) (_ tree.Entry, is bool) {
	if d.isUnhashed(e) && e.Size > MaxHashedFirst && !d.Resembles(ctx, e, local) {
		return e, false
	}
	listed := make(chan tree.Entry, 1)
	go func() {
		now, _ := d.Hashed(ctx, e) // the download says what is wrong
		listed <- now
	}()
	compared := &Position{Progress: d.Progress}
	sum, err := Hash(ctx, local, e.Size, compared.Jump)
	e = <-listed
	if err != nil || sum != e.SHA256 {
		compared.Jump(0)
		return e, false
	}
	return e, true
}

// Resembles reports whether a remote file has the same ends as another of its size, and so may have the same content.
func (d *Download) Resembles(ctx context.Context, e tree.Entry, other io.ReadSeeker) bool {
	remote := d.Open(ctx, e)
	defer remote.Close()
	theirs, err := checksum.Sample(remote, e.Size)
	if err != nil {
		return false
	}
	ours, err := checksum.Sample(other, e.Size)
	return err == nil && ours == theirs
}

// Open returns a file that can be read from any offset. It isn't verified.
func (d *Download) Open(ctx context.Context, e tree.Entry) io.ReadSeekCloser {
	return &remoteFile{ctx: ctx, from: d, entry: e}
}

type remoteFile struct {
	ctx    context.Context
	from   *Download
	entry  tree.Entry
	offset int64
	body   *Reader   // nil: nothing was read since the last seek
	listed io.Reader // the part of body that the entry describes
}

func (f *remoteFile) Read(p []byte) (int, error) {
	if f.body == nil {
		f.body = NewReader(f.ctx, f.from.Retry, f.from.Idle, f.offset, f.from.File(f.entry))
		f.listed = Listed(f.body, f.entry, f.offset)
	}
	return f.listed.Read(p)
}

func (f *remoteFile) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	f.offset = offset
	return offset, f.Close()
}

func (f *remoteFile) Close() error {
	if f.body != nil {
		f.body.Close()
		f.body = nil
	}
	return nil
}
