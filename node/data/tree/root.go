package tree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// Root is an open directory. Its methods follow no link, not even one that stays inside. It keeps
// the directory that was used last open, so that entries in order cost one lookup each. It is not
// safe for concurrent use.
type Root struct {
	top    int
	last   string // the directory that lastFD is
	lastFD int    // -1: none
}

// OpenRoot opens a directory, whose own path may have links.
func OpenRoot(dir string) (*Root, error) {
	fd, err := openDirectory(unix.AT_FDCWD, dir+"/.")
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: dir, Err: err}
	}
	return &Root{top: fd, lastFD: -1}, nil
}

// Close releases the directory. It is idempotent.
func (r *Root) Close() error {
	r.forget()
	if r.top < 0 {
		return nil
	}
	fd := r.top
	r.top = -1
	return unix.Close(fd)
}

// Sync writes all that was changed to the disk. For many files that is quicker than a sync of each.
func (r *Root) Sync() error { return syncFileSystem(r.top) }

func (r *Root) forget() {
	if r.lastFD >= 0 {
		unix.Close(r.lastFD)
	}
	r.last, r.lastFD = "", -1
}

// ErrNoDirectory is the error of a path that leads through a link or a file.
var ErrNoDirectory = errors.New("a link or a file, where a directory is needed")

// directory returns the descriptor of a directory, which is valid until the next call.
func (r *Root) directory(dir string, create bool) (int, error) {
	if dir == "" {
		return r.top, nil
	}
	if !Within(dir, r.last) {
		r.forget()
	}
	for r.last != dir {
		name, _, _ := strings.Cut(strings.TrimPrefix(dir[len(r.last):], "/"), "/")
		parent, path := r.lastFD, Join(r.last, name)
		if parent < 0 {
			parent = r.top
		}
		if err := CheckPath(name); err != nil {
			return -1, &fs.PathError{Op: "open", Path: dir, Err: err}
		}
		fd, err := openDirectory(parent, name)
		if err == unix.ENOENT && create {
			if err = unix.Mkdirat(parent, name, 0o755); err == nil || err == unix.EEXIST {
				fd, err = openDirectory(parent, name)
			}
		}
		if err == unix.ENOTDIR || err == unix.ELOOP {
			err = fmt.Errorf("%s is %w", Printable(path), ErrNoDirectory)
		}
		if err != nil {
			return -1, &fs.PathError{Op: "open", Path: path, Err: err}
		}
		r.forget()
		r.last, r.lastFD = path, fd
	}
	return r.lastFD, nil
}

// node returns the place of a path, without looking at what is there.
func (r *Root) node(path string, createParents bool) (*Node, error) {
	if err := CheckPath(path); err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	dir, name := Split(path)
	fd, err := r.directory(dir, createParents)
	return &Node{Name: name, dir: fd, path: []byte(path)}, err
}

// Lookup returns what is at a path. It is valid until the root is used again.
func (r *Root) Lookup(path string) (*Node, error) {
	n, err := r.node(path, false)
	if err != nil {
		return nil, err
	}
	return n, n.lstat()
}

// Open opens a regular file for reading.
func (r *Root) Open(path string) (*os.File, error) { return r.OpenBelow("", path) }

// OpenBelow is Open for a path within a directory. Together they may be longer than MaxPath.
func (r *Root) OpenBelow(dir, path string) (*os.File, error) {
	if err := CheckPath(path); err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	parent, name := Split(path)
	fd, err := r.directory(Join(dir, parent), false)
	if err != nil {
		return nil, err
	}
	return (&Node{Name: name, dir: fd, path: []byte(path)}).Open()
}

// Rename moves what is at a path of one directory to a path of another, and makes the directories above that. It
// follows no link below them. The error may be ErrSameFile or ErrLinkOverFile.
func Rename(fromDir, from, toDir, to string) error {
	source, err := OpenRoot(fromDir)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := OpenRoot(toDir)
	if err != nil {
		return err
	}
	defer target.Close()
	if err := checkRename(source, from, target, to); err != nil {
		return err
	}
	old, err := source.node(from, false)
	if err != nil {
		return err
	}
	n, err := target.node(to, true)
	if err != nil {
		return err
	}
	if err := unix.Renameat(old.dir, old.Name, n.dir, n.Name); err != nil {
		return old.fail("rename", err)
	}
	_, _ = unix.Fsync(n.dir), unix.Fsync(old.dir) // not every file system can
	return nil
}
