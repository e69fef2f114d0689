//go:build linux

package view

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"syscall"
	"unsafe"
)

// Where the machine's own root is while a view is made, and the view.
const (
	machine = "/machine"
	within  = "/view"
)

// root is the root directory of a view that is being made. Its own directories are in
// memory, and hold the machine's.
type root struct {
	own map[string]bool // by their paths in the view; true: it is a mount
}

// mount makes the view, and the process's root of it.
func (v View) mount() error {
	// Nothing that is mounted here is seen outside. /proc is there on every machine;
	// what is mounted on it becomes the root, from which it is seen again.
	const base = "/proc"
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return wrap("stop sharing the mounts of", "/", err)
	}
	if err := syscall.Mount("tmpfs", base, "tmpfs", syscall.MS_NOSUID|syscall.MS_NODEV, "mode=755"); err != nil {
		return wrap("mount a root at", base, err)
	}
	if err := errors.Join(os.Mkdir(base+machine, 0o755), os.Mkdir(base+within, 0o755)); err != nil {
		return err
	}
	if err := syscall.PivotRoot(base, base+machine); err != nil {
		return wrap("change the root to", base, err)
	}
	r := root{own: map[string]bool{}}
	if err := r.cover("/"); err != nil {
		return err
	}
	for _, b := range v.Binds {
		if err := r.bind(b); err != nil {
			return wrap("mount", b.To, err)
		}
	}
	if err := os.Chdir(within); err != nil {
		return err
	}
	if err := syscall.PivotRoot(".", "."); err != nil { // the old root lies on the new one then
		return wrap("change the root to", within, err)
	}
	if err := syscall.Unmount(".", syscall.MNT_DETACH); err != nil {
		return wrap("unmount", machine, err)
	}
	for dir, mounted := range r.own {
		if !mounted {
			continue
		}
		if err := syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY|syscall.MS_NOSUID|syscall.MS_NODEV, ""); err != nil {
			return wrap("protect", dir, err)
		}
	}
	return os.Chdir(v.Cwd)
}

// cover puts a directory of the view's own where one of the machine's is, with all that
// is in that.
func (r root) cover(dir string) error {
	at := path.Join(within, dir)
	if err := syscall.Mount("tmpfs", at, "tmpfs", syscall.MS_NOSUID|syscall.MS_NODEV, "mode=755"); err != nil {
		return wrap("cover", dir, err)
	}
	r.own[dir] = true
	entries, err := os.ReadDir(path.Join(machine, dir))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		// What can't be shown isn't the program's to see, or has just gone.
		_ = show(path.Join(machine, dir, entry.Name()), path.Join(at, entry.Name()), entry.Type())
	}
	return nil
}

// show shows an entry of a directory at another place.
func show(from, to string, kind fs.FileMode) error {
	switch {
	case kind&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case kind.IsDir():
		if err := os.Mkdir(to, 0o755); err != nil {
			return err
		}
	default:
		file, err := os.Create(to)
		if err != nil {
			return err
		}
		file.Close()
	}
	return syscall.Mount(from, to, "", syscall.MS_BIND|syscall.MS_REC, "")
}

// bind shows a directory of the machine in the view, and makes a place for it there.
func (r root) bind(b Bind) error {
	dir := "/"
	for _, part := range split(b.To, '/') {
		next := path.Join(dir, part)
		info, err := os.Lstat(path.Join(within, next))
		switch {
		case err == nil && info.IsDir():
		case err == nil:
			return errors.New(next + " is not a directory on this machine")
		default:
			if err := r.make(dir, part); err != nil {
				return err
			}
		}
		dir = next
	}
	to := path.Join(within, dir)
	if err := syscall.Mount(path.Join(machine, b.From), to, "", syscall.MS_BIND|syscall.MS_REC, ""); err != nil {
		return err
	}
	if b.ReadOnly {
		makeReadOnly(to)
	}
	return nil
}

// make makes a directory in the view, and nothing on the machine.
func (r root) make(dir, name string) error {
	if _, own := r.own[dir]; !own {
		if err := r.cover(dir); err != nil {
			return err
		}
	}
	r.own[path.Join(dir, name)] = false
	return os.Mkdir(path.Join(within, dir, name), 0o755)
}

// makeReadOnly makes the mount at an absolute path read-only, with those below it. Kernels before
// 5.12 can't; then the modes of its files protect it.
func makeReadOnly(mount string) {
	const sysMountSetattr, atRecursive, attrReadOnly = 442, 0x8000, 1
	attr := struct{ set, clear, propagation, userns uint64 }{set: attrReadOnly}
	if name, err := syscall.BytePtrFromString(mount); err == nil {
		_, _, _ = syscall.Syscall6(sysMountSetattr, 0, uintptr(unsafe.Pointer(name)), atRecursive, uintptr(unsafe.Pointer(&attr)), unsafe.Sizeof(attr), 0)
	}
}
