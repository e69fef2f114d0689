package tree

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// Writer makes entries in a directory on disk. Files and links replace what is in their place,
// but never a directory. Missing parents are made. Whoever writes among a user's own files calls CheckReplace first.
type Writer struct {
	*Root
	directories []Entry // which get their modes and times when they are full
	buffer      []byte
}

// NewWriter makes a directory, unless it is there, and opens it. Close completes the work.
func NewWriter(dir string) (*Writer, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &Writer{Root: root, buffer: make([]byte, 256<<10)}, nil
}

// Put makes an entry. For a file it reads e.Size bytes of content; if that fails, what was in the
// file's place stays.
func (w *Writer) Put(e Entry, content io.Reader) error {
	n, err := w.node(e.Path, true)
	if err != nil {
		return err
	}
	switch e.Kind {
	case Directory:
		return w.putDirectory(n, e)
	case Link:
		return create(n, e, func(name string) error { return unix.Symlinkat(e.Target, n.dir, name) })
	case File:
		return create(n, e, func(name string) error { return w.putFile(n.dir, name, e, content) })
	}
	return fmt.Errorf("%.200q is not a file, a directory or a link", e.Path)
}

// PutPipe makes a named pipe, where nothing is.
func (w *Writer) PutPipe(path string) error {
	n, err := w.node(path, true)
	if err != nil {
		return err
	}
	return n.fail("mkfifo", mkfifoat(n.dir, n.Name))
}

// Clone is Put for a file whose content is all of another on this machine. It makes a reflink where the file system
// can, as XFS and Btrfs do, and else a copy.
func (w *Writer) Clone(ctx context.Context, e Entry, from *os.File) error {
	if info, err := from.Stat(); err != nil || info.Size() != e.Size {
		return cmp.Or(err, fmt.Errorf("%.200q %w", e.Path, ErrChanged))
	}
	return w.Put(e, wholeFile{cancellable{ctx, from}, from})
}

// wholeFile is content that may be reflinked instead of read.
type wholeFile struct {
	cancellable
	file *os.File
}

func (w *Writer) putDirectory(n *Node, e Entry) error {
	err := unix.Mkdirat(n.dir, n.Name, 0o700)
	if err == unix.EEXIST {
		if err := n.lstat(); err != nil {
			return err
		}
		if err = fmt.Errorf("it is %w", ErrNoDirectory); n.Kind() == Directory {
			err = nil
			unlock(n)
		}
	}
	if err != nil {
		return n.fail("mkdir", err)
	}
	w.directories = append(w.directories, e)
	return nil
}

// create makes a file or a link under its name. Where that is taken it makes it under another
// and renames it.
func create(n *Node, e Entry, makeAs func(name string) error) error {
	err := makeAs(n.Name)
	if err == unix.EEXIST {
		temporary := ".starling-" + rand.Text()
		if err = makeAs(temporary); err == nil {
			if err = unix.Renameat(n.dir, temporary, n.dir, n.Name); err != nil {
				_ = unix.Unlinkat(n.dir, temporary, 0)
			}
		}
	}
	if err != nil {
		return n.fail("write", err)
	}
	return n.setTime(e)
}

func (w *Writer) putFile(dir int, name string, e Entry, content io.Reader) error {
	fd, err := openat(dir, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	file := os.NewFile(uintptr(fd), name)
	out := SparseWriter{File: file}
	if from, is := content.(wholeFile); is {
		if err = CloneFile(from.ctx, file, from.file); err == nil {
			if out.Offset, err = file.Seek(0, io.SeekEnd); err == nil && !hasSize(from.file, out.Offset, e.Size) {
				err = ErrChanged
			}
		}
	}
	for err == nil && out.Offset < e.Size {
		chunk := w.buffer[:min(int64(len(w.buffer)), e.Size-out.Offset)]
		if _, err = io.ReadFull(content, chunk); err == nil {
			_, err = out.Write(chunk)
		}
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if err = cmp.Or(err, unix.Fchmod(fd, uint32(e.Mode.Perm())), file.Close()); err != nil {
		_ = unix.Unlinkat(dir, name, 0)
	}
	return err
}

// hasSize reports whether a file and its copy both have the size that was listed.
func hasSize(file *os.File, copied, listed int64) bool {
	info, err := file.Stat()
	return err == nil && info.Size() == listed && copied == listed
}

// OpenPartial opens the file in which the content of an entry is gathered over several tries, or
// makes it. Commit gives it its name.
func (w *Writer) OpenPartial(path string) (*os.File, error) {
	n, err := w.node(path, true)
	if err != nil {
		return nil, err
	}
	fd, err := openat(n.dir, n.Name, unix.O_RDWR|unix.O_CREAT, 0o600)
	if err != nil {
		return nil, n.fail("open", err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

// Commit turns a partial file into an entry of the same directory.
func (w *Writer) Commit(partial *os.File, e Entry) error {
	n, err := w.node(e.Path, false)
	if err != nil {
		return err
	}
	_, name := Split(partial.Name())
	if err := unix.Renameat(n.dir, name, n.dir, n.Name); err != nil {
		return n.fail("write", err)
	}
	return errors.Join(partial.Chmod(e.Mode.Perm()), n.setTime(e))
}

// Restore gives what is at an entry's path the entry's mode and time.
func (w *Writer) Restore(e Entry) error {
	n, err := w.node(e.Path, false)
	if err != nil {
		return err
	}
	return cmp.Or(n.Chmod(e.Mode), n.setTime(e))
}

func (n *Node) setTime(e Entry) error {
	if e.Modified.IsZero() {
		return nil
	}
	at, err := unix.TimeToTimespec(e.Modified)
	if err == nil {
		err = unix.UtimesNanoAt(n.dir, n.Name, []unix.Timespec{at, at}, unix.AT_SYMLINK_NOFOLLOW)
	}
	return n.fail("set the time of", err)
}

// Close gives the directories their modes and times, the innermost first.
func (w *Writer) Close() (first error) {
	slices.SortStableFunc(w.directories, func(a, b Entry) int { return Compare(b.Path, a.Path) })
	for _, e := range w.directories {
		first = cmp.Or(first, w.Restore(e))
	}
	w.directories = nil
	return cmp.Or(first, w.Root.Close())
}

// Cause is an error without the operation and the path, for messages that name the entry
// themselves.
func Cause(err error) error {
	for {
		path, is := err.(*fs.PathError)
		if !is {
			return err
		}
		err = path.Err
	}
}
