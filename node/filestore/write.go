package filestore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"starling/node/data/tree"
	"starling/node/problem"
)

// Write implements Store.
func (t *Tree) Write(_ context.Context, at string, body io.Reader, size int64) (info Info, err error) {
	if t.ReadOnly {
		return Info{}, errReadOnly
	}
	err = t.in(at, func(root *os.Root, name string) error {
		if name == "." || strings.HasSuffix(at, "/") {
			return problem.New(problem.CodeInvalid, "%s names a directory; a file's name has no slash at its end", quoted(at))
		}
		fill := func(part string) error { return t.fill(root, part, body, size) }
		if err := t.creating(root, name, func() error { return t.replace(root, name, fill) }); err != nil {
			return err
		}
		if err := syncPath(root, path.Dir(name)); err != nil {
			return err
		}
		there, err := root.Stat(name)
		if err == nil {
			info, err = infoOf(at, there)
		}
		return err
	})
	return info, err
}

// replace has a file made in the scratch directory, and moves it to its name. Fill counts the
// file's bytes in if it succeeds.
func (t *Tree) replace(root *os.Root, name string, fill func(part string) error) error {
	before := int64(0) // of bytes that are replaced
	if there, err := root.Lstat(name); err == nil && there.Mode().IsRegular() {
		before = allocated(there)
	}
	if there, err := root.Stat(name); err == nil && there.IsDir() {
		return unix.EISDIR
	}
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	if err := root.Mkdir(scratch, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	t.count(-before)
	part := path.Join(scratch, rand.Text())
	err := fill(part)
	if err == nil {
		if err = root.Rename(part, name); err == nil {
			return nil
		}
		if made, gone := root.Lstat(part); gone == nil {
			t.count(-allocated(made))
		}
	}
	_ = root.Remove(part)
	t.count(before)
	return err
}

// fill writes a new file, and to the disk.
func (t *Tree) fill(root *os.Root, name string, body io.Reader, size int64) (err error) {
	source := &source{body: body, take: t.Take}
	defer func() {
		if err != nil {
			source.giveBack()
		}
	}()
	if size >= 0 {
		if err := source.spend(size); err != nil { // before anything is read
			return err
		}
		source.body, source.take = io.LimitReader(body, size+1), nil
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	n, err := io.Copy(&tree.SparseWriter{File: file, Flushing: true}, source)
	switch {
	case err != nil:
		return err
	case size >= 0 && n != size:
		return &problem.Problem{Code: problem.CodeInvalid, Detail: fmt.Sprintf("%d bytes were announced, and %s", size, came(n, size))}
	}
	return file.Sync()
}

func came(n, size int64) string {
	if n > size {
		return "more came"
	}
	return fmt.Sprintf("%d came", n)
}

// count notes bytes that are about to go, as a negative number, or that have stayed after all.
func (t *Tree) count(bytes int64) {
	switch {
	case bytes > 0 && t.countBack != nil:
		t.countBack(bytes)
	case bytes < 0 && t.Take != nil:
		_ = t.Take(bytes, 0)
	}
}

// source is a body that is written: what it has is counted before, and its errors are kept
// apart from those of the disk.
type source struct {
	body  io.Reader
	take  func(bytes, file int64) error
	spent int64
	back  func(bytes, file int64) error
}

func (s *source) spend(n int64) error {
	if s.take == nil {
		return nil
	}
	s.back = s.take
	err := s.take(n, s.spent+n)
	if err == nil {
		s.spent += n
	}
	return err
}

func (s *source) giveBack() {
	if s.spent > 0 {
		_ = s.back(-s.spent, 0)
	}
}

// Read implements io.Reader.
func (s *source) Read(b []byte) (int, error) {
	n, err := s.body.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, bodyError{err}
	}
	if refused := s.spend(int64(n)); refused != nil {
		return 0, refused
	}
	return n, err
}

// bodyError is the error of a body, which is not the store's to explain.
type bodyError struct{ error }

func (b bodyError) Unwrap() error { return b.error }

func syncPath(root *os.Root, name string) error {
	file, err := root.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
