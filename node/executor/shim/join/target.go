//go:build linux

package join

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// target is a process of the job, as open files.
type target struct {
	proc int // its directory in /proc
	// namespaces are those that differ from this process's, in the order in which to enter them.
	namespaces []namespace
	root       int // its root directory; -1 if it shares this process's mounts
}

type namespace struct{ fd, kind int }

// openTarget opens the namespaces of the process whose directory in /proc this is.
//
// Bubblewrap puts a program into a user namespace below the one that owns its mounts. So the
// outermost user namespace is entered first, for the right to enter the others, and the program's
// own last, which gives that right up. Under root, the others belong to this process's own user
// namespace, and are entered before it is left.
func openTarget(proc int) (_ *target, err error) {
	t := &target{proc: proc, root: -1}
	defer func() {
		if err != nil {
			t.close()
		}
	}()
	for _, n := range []struct {
		name string
		kind int
	}{
		{"mnt", unix.CLONE_NEWNS}, {"pid", unix.CLONE_NEWPID}, {"ipc", unix.CLONE_NEWIPC},
		{"net", unix.CLONE_NEWNET}, {"uts", unix.CLONE_NEWUTS}, {"user", unix.CLONE_NEWUSER},
	} {
		fd, err := unix.Openat(proc, "ns/"+n.name, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return nil, fmt.Errorf("open its %s namespace: %w", n.name, err)
		}
		if isOwn(fd, n.name) {
			unix.Close(fd)
			continue
		}
		t.namespaces = append(t.namespaces, namespace{fd, n.kind})
		switch n.kind {
		case unix.CLONE_NEWNS:
			t.root, err = unix.Openat(proc, "root", unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		case unix.CLONE_NEWUSER:
			err = t.addOutermost(fd)
		}
		if err != nil {
			return nil, fmt.Errorf("open its %s namespace: %w", n.name, err)
		}
	}
	slices.SortStableFunc(t.namespaces, func(a, b namespace) int { return a.rank() - b.rank() })
	return t, nil
}

// rank is 0 for a namespace that can only be entered from this process's user namespace, else 1.
func (n namespace) rank() int {
	owner, err := unix.IoctlRetInt(n.fd, unix.NS_GET_USERNS)
	if err != nil {
		return 1
	}
	defer unix.Close(owner)
	if n.kind != unix.CLONE_NEWUSER && isOwn(owner, "user") {
		return 0
	}
	return 1
}

// addOutermost puts first the ancestor of a user namespace that is a child of this process's. That
// may be the namespace itself, which is the last so far.
func (t *target) addOutermost(user int) error {
	for fd := user; ; {
		parent, err := unix.IoctlRetInt(fd, unix.NS_GET_PARENT)
		if err == nil && isOwn(parent, "user") {
			unix.Close(parent)
			if fd == user { // it is entered once
				t.namespaces = t.namespaces[:len(t.namespaces)-1]
			}
			t.namespaces = append([]namespace{{fd, unix.CLONE_NEWUSER}}, t.namespaces...)
			return nil
		}
		if fd != user {
			unix.Close(fd)
		}
		if err != nil {
			return err
		}
		fd = parent
	}
}

// isOwn reports whether an open namespace is the one of that name which this process is in.
func isOwn(fd int, name string) bool {
	var its, own unix.Stat_t
	return unix.Fstat(fd, &its) == nil && unix.Stat("/proc/self/ns/"+name, &own) == nil && its.Dev == own.Dev && its.Ino == own.Ino
}

// inSandbox reports whether the process has mounts and a PID namespace of its own. Mounts alone
// don't tell: the processes that start a sandbox may have their own, and see the whole machine.
func (t *target) inSandbox() bool {
	return t.root >= 0 && slices.ContainsFunc(t.namespaces, func(n namespace) bool { return n.kind == unix.CLONE_NEWPID })
}

// open opens a file of a process that has mounts of its own. No link leads out of them.
func (t *target) open(path string, flags uint64) (int, error) {
	how := &unix.OpenHow{Flags: flags | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_MAGICLINKS}
	const tries = 100 // EAGAIN: something on the machine was mounted or renamed while a link with .. was followed
	for try := 1; ; try++ {
		if fd, err := unix.Openat2(t.root, path, how); err != unix.EAGAIN || try == tries {
			return fd, err
		}
	}
}

// ended reports whether the process has ended or is exiting. The init of a sandbox leaves its
// namespaces before the kernel kills the other processes in it.
func (t *target) ended() bool {
	var stat unix.Stat_t
	err := unix.Fstatat(t.proc, "ns/mnt", &stat, 0)
	return err == unix.ENOENT || err == unix.ESRCH
}

func (t *target) close() {
	for _, n := range t.namespaces {
		unix.Close(n.fd)
	}
	if t.root >= 0 {
		unix.Close(t.root)
	}
}
