//go:build linux

package shim

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/view"
)

// command is a process that is about to be forked.
type command struct {
	path  string
	argv  []string
	files []uintptr
}

// unroot turns a command of view.Unroot into bubblewrap's, and has the forking thread stay in its mount namespace until
// leave is called. If anything fails, the command stays as it is, and will say why.
func (c *command) unroot(j *job) (leave func()) {
	goBack, err := keepMountNamespace()
	if err != nil {
		return func() {}
	}
	bwrap, users, err := view.PrepareUnroot(j.Argv[j.UnrootAt:])
	null, unopened := unix.Open(os.DevNull, unix.O_RDONLY|unix.O_CLOEXEC, 0) // on the read-only mount
	leave = func() {
		_, _ = unix.Close(users), unix.Close(null) // either may be -1
		goBack()
	}
	if err != nil || unopened != nil {
		leave()
		return func() {}
	}
	if j.Stdin == "" {
		c.files[0] = uintptr(null)
	}
	if c.path, c.argv = bwrap[0], bwrap; users >= 0 {
		c.argv, c.files = view.WithUserNamespace(bwrap, len(c.files)), append(c.files, uintptr(users))
	}
	return leave
}

// keepMountNamespace returns what brings this thread back to its present mount namespace and root. It has tried that once.
func keepMountNamespace() (goBack func(), err error) {
	namespace, err := os.Open("/proc/thread-self/ns/mnt")
	root, unopened := os.Open("/")
	enter := func() error {
		if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS); err != nil {
			return err
		}
		return errors.Join(root.Chdir(), unix.Chroot("."))
	}
	release := func() { _, _ = namespace.Close(), root.Close() }
	if err = errors.Join(err, unopened, unix.Unshare(unix.CLONE_FS)); err == nil {
		err = enter()
	}
	if err != nil {
		release()
		return nil, err
	}
	return func() {
		defer release()
		if err := enter(); err != nil { // it still sees the machine's mounts, only some of them read-only
			fmt.Fprintln(os.Stderr, "shim: leave a sandbox's mount namespace:", err)
		}
	}, nil
}
