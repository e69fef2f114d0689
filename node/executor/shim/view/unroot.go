//go:build linux

package view

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"syscall"
)

// The command line is: shim unroot ID BWRAP [ARGUMENT...].
const unrootCommand = "unroot"

// Unroot is the command by which root starts bubblewrap; append bubblewrap's arguments. The program
// in the sandbox has id as its uid and gid, in a user namespace unless id is 0.
//
// To the kernel that program is still the owner of root's files, and may change their modes without
// any capability. So the ones that bubblewrap leaves within its reach are made read-only first:
// bubblewrap itself, which is /proc/1/exe, and the machine's devices.
func Unroot(shim []string, id int, bwrap string) []string {
	return slices.Concat(shim, []string{unrootCommand, strconv.Itoa(id), bwrap})
}

// unroot execs bubblewrap, and returns only if that fails. The goroutine must be locked to its thread.
func unroot(args []string) error {
	argv, users, err := PrepareUnroot(args)
	if err != nil {
		return err
	}
	if users >= 0 {
		if users, err = syscall.Dup(users); err != nil { // which survives the exec
			return err
		}
		argv = WithUserNamespace(argv, users)
	}
	if err := reopenNullInput(); err != nil {
		return err
	}
	return wrap("run", argv[0], syscall.Exec(argv[0], argv, os.Environ()))
}

// WithUserNamespace has bubblewrap enter the user namespace of a descriptor. With --unshare-user
// it would lose root's access to other users' directories before it has mounted them. --sync-fd keeps the program from
// inheriting the descriptor.
func WithUserNamespace(bwrap []string, fd int) []string {
	return slices.Concat(bwrap[:1], []string{"--userns2", strconv.Itoa(fd), "--sync-fd", strconv.Itoa(fd)}, bwrap[1:])
}

// PrepareUnroot moves this thread into the mount namespace from which root starts bubblewrap. It takes the arguments
// after "unroot", and returns bubblewrap's command, and the descriptor of its user namespace or -1.
func PrepareUnroot(args []string) (bwrap []string, users int, err error) {
	if len(args) < 2 {
		return nil, -1, errors.New("expected an id and bubblewrap's command")
	}
	id, err := strconv.Atoi(args[0])
	if err == nil {
		err = protect(args[1])
	}
	if err != nil || id == 0 {
		return args[1:], -1, err
	}
	users, err = openUserNamespace(id, args[1])
	return args[1:], users, wrap("create a user namespace for", args[1], err)
}

// protect gives this thread a mount namespace in which bubblewrap and the devices are read-only.
func protect(bwrap string) error {
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		return wrap("create a mount namespace for", bwrap, err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return wrap("stop sharing the mounts of", "/", err)
	}
	for _, path := range []string{bwrap, "/dev"} {
		if err := bindReadOnly(path); err != nil {
			return wrap("protect", path, err)
		}
	}
	return nil
}

// openUserNamespace makes a user namespace in which this process's user and group are id.
// A namespace is made with a process; any will do, and it keeps it until it is reaped.
func openUserNamespace(id int, bwrap string) (int, error) {
	const closed = ^uintptr(0)
	pid, err := syscall.ForkExec(bwrap, []string{bwrap, "--version"}, &syscall.ProcAttr{
		Files: []uintptr{closed, closed, closed},
		Sys: &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: id, HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: id, HostID: os.Getgid(), Size: 1}},
		},
	})
	if err != nil {
		return -1, err
	}
	_ = syscall.Kill(pid, syscall.SIGKILL) // saves the time that it takes to load its libraries
	defer syscall.Wait4(pid, nil, 0, nil)
	return syscall.Open("/proc/"+strconv.Itoa(pid)+"/ns/user", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
}

// bindReadOnly makes a path read-only, but not the mounts below it. Devices can still be written to.
func bindReadOnly(path string) error {
	var mounted syscall.Statfs_t
	if err := syscall.Statfs(path, &mounted); err != nil {
		return err
	}
	if err := syscall.Mount(path, path, "", syscall.MS_BIND|syscall.MS_REC, ""); err != nil {
		return err
	}
	// In a container's user namespace a remount must repeat these flags.
	kept := uintptr(mounted.Flags) & (syscall.MS_NOSUID | syscall.MS_NODEV | syscall.MS_NOEXEC)
	return syscall.Mount("", path, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY|kept, "")
}

// reopenNullInput replaces a standard input that is /dev/null on the machine's writable mount, to
// which /proc/self/fd/0 would lead. The shim gives a program no other device.
func reopenNullInput() error {
	if input, err := os.Stdin.Stat(); err != nil || input.Mode()&fs.ModeDevice == 0 {
		return err
	}
	null, err := syscall.Open(os.DevNull, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err == nil {
		err = syscall.Dup3(null, 0, 0)
	}
	return wrap("open", os.DevNull, err)
}
