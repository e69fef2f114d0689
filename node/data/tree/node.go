package tree

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Node is something in an open directory on disk. It is valid until the function returns that
// was given it.
type Node struct {
	Name  string
	Depth int // 0 in the top directory
	Stat  unix.Stat_t

	dir  int // descriptor
	path []byte
}

// Path is where the node lies below the top directory.
func (n *Node) Path() string { return string(n.path) }

// PathLength is len(Path()), without the cost of making it.
func (n *Node) PathLength() int { return len(n.path) }

// Kind is Omitted for named pipes, sockets and devices.
func (n *Node) Kind() Kind {
	switch n.Stat.Mode & unix.S_IFMT {
	case unix.S_IFREG:
		return File
	case unix.S_IFDIR:
		return Directory
	case unix.S_IFLNK:
		return Link
	}
	return Omitted
}

// Mode returns the permission bits.
func (n *Node) Mode() fs.FileMode { return fs.FileMode(n.Stat.Mode).Perm() }

// Changed is when the node was last written, renamed or given another mode. No program can set it.
func (n *Node) Changed() time.Time { return time.Unix(n.Stat.Ctim.Unix()) }

// Entry describes the node, without a checksum.
func (n *Node) Entry() (Entry, error) {
	e := Entry{Path: n.Path(), Kind: n.Kind(), Mode: n.Mode(), Modified: time.Unix(n.Stat.Mtim.Unix())}
	switch e.Kind {
	case File:
		e.Size = n.Stat.Size
	case Link:
		target := make([]byte, MaxPath)
		length, err := unix.Readlinkat(n.dir, n.Name, target)
		if err != nil {
			return e, n.fail("readlink", err)
		}
		e.Target = string(target[:length])
	case Omitted:
		e.Reason = "it is a named pipe, a socket or a device"
	}
	return e, nil
}

// ErrNoFile is the error of opening what is not a regular file.
var ErrNoFile = errors.New("it is not a regular file")

// Open opens a regular file for reading, and updates Stat. It doesn't wait where a program has
// put a named pipe in its place.
func (n *Node) Open() (*os.File, error) {
	fd, err := openat(n.dir, n.Name, unix.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, n.fail("open", err)
	}
	revalidate(fd, "")
	if err = unix.Fstat(fd, &n.Stat); err == nil && n.Kind() != File {
		err = ErrNoFile
	}
	if err != nil {
		unix.Close(fd)
		return nil, n.fail("open", err)
	}
	return os.NewFile(uintptr(fd), n.Name), nil
}

// Chmod sets the permission bits of a file or a directory.
func (n *Node) Chmod(mode fs.FileMode) error {
	return n.fail("chmod", chmodat(n.dir, n.Name, mode))
}

// MakeReadable lets the owner list and search a directory whose mode keeps this process from that. If it fails, so does
// what it was needed for.
func (n *Node) MakeReadable() {
	if n.Kind() != Directory || n.Mode()&0o500 == 0o500 {
		return
	}
	fd, err := openDirectory(n.dir, n.Name)
	if err == nil {
		err = unix.Fstatat(fd, ".", new(unix.Stat_t), 0)
		unix.Close(fd)
	}
	if err == unix.EACCES {
		_ = n.Chmod(n.Mode() | 0o500)
	}
}

// Remove removes a file, a link or an empty directory.
func (n *Node) Remove() error {
	flags := 0
	if n.Kind() == Directory {
		flags = unix.AT_REMOVEDIR
	}
	return n.fail("remove", unix.Unlinkat(n.dir, n.Name, flags))
}

func (n *Node) lstat() error {
	for {
		if err := unix.Fstatat(n.dir, n.Name, &n.Stat, unix.AT_SYMLINK_NOFOLLOW); err != unix.EINTR {
			return n.fail("stat", err)
		}
	}
}

func (n *Node) fail(op string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: string(n.path[:min(len(n.path), MaxPath)]), Err: err}
}

// openat opens a name in a directory, unless it is a link.
func openat(dir int, name string, flags int, mode uint32) (int, error) {
	for {
		fd, err := unix.Openat(dir, name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, mode)
		if err != unix.EINTR { // as network file systems answer when a signal comes
			return fd, err
		}
	}
}

func openDirectory(dir int, name string) (int, error) {
	return openat(dir, name, unix.O_RDONLY|unix.O_DIRECTORY, 0)
}

// chmodat changes a mode through a descriptor, since older kernels would follow a link that a
// program has just put there. What can't be opened becomes its owner's alone first, which does no
// harm to whatever such a link leads to.
func chmodat(dir int, name string, mode fs.FileMode) error {
	fd, err := openat(dir, name, unix.O_RDONLY|unix.O_NONBLOCK, 0)
	if err == unix.EACCES && unix.Fchmodat(dir, name, 0o700, 0) == nil {
		fd, err = openat(dir, name, unix.O_RDONLY|unix.O_NONBLOCK, 0)
	}
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	bits := uint32(mode.Perm())
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) == nil && stat.Mode&unix.S_IFMT == unix.S_IFDIR { // groups share directories by these
		bits |= uint32(stat.Mode) & (unix.S_ISGID | unix.S_ISVTX)
	}
	return unix.Fchmod(fd, bits)
}

// HardLink gives the file another name. It fails if something else has taken its place since it was found.
func (n *Node) HardLink(name string) error {
	if err := unix.Linkat(n.dir, n.Name, unix.AT_FDCWD, name, 0); err != nil {
		return n.fail("link", err)
	}
	var made unix.Stat_t
	if err := unix.Lstat(name, &made); err != nil || made.Mode&unix.S_IFMT != unix.S_IFREG {
		return n.fail("link", ErrChanged)
	}
	return nil
}

// Relink gives a symbolic link another target, also in a read-only directory. If that fails, the link stays.
func (n *Node) Relink(target string) error {
	var dir unix.Stat_t
	if unix.Fstat(n.dir, &dir) == nil && dir.Mode&0o200 == 0 && chmodat(n.dir, ".", fs.FileMode(dir.Mode|0o200)) == nil {
		defer func() { _ = chmodat(n.dir, ".", fs.FileMode(dir.Mode)) }()
	}
	return create(n, Entry{}, func(name string) error { return unix.Symlinkat(target, n.dir, name) })
}

// Revalidate reads Stat again, from the server of a network file system. This machine may have cached an older size.
func (n *Node) Revalidate() {
	revalidate(n.dir, n.Name)
	_ = n.lstat() // the next use of a file that is gone says so
}

// CurrentInfo describes an open file in the same way.
func CurrentInfo(file *os.File) (fs.FileInfo, error) {
	revalidate(int(file.Fd()), "")
	return file.Stat()
}
