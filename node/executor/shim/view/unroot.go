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
	if len(args) < 2 {
		return errors.New("want an id and bubblewrap's command")
	}
	id, err := strconv.Atoi(args[0])
	if err != nil {
		return err
	}
	bwrap, argv := args[1], args[1:]
	if id != 0 {
		fd, err := openUserNamespace(id, bwrap)
		if err != nil {
			return wrap("make a user namespace for", bwrap, err)
		}
		// With --unshare-user, bubblewrap would lose root's access to other users' directories
		// before it has mounted them. --sync-fd keeps the program from inheriting the descriptor.
		argv = slices.Insert(argv, 1, "--userns2", strconv.Itoa(fd), "--sync-fd", strconv.Itoa(fd))
	}
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		return wrap("make a mount namespace for", bwrap, err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return wrap("stop sharing the mounts of", "/", err)
	}
	for _, path := range []string{bwrap, "/dev"} {
		if err := bindReadOnly(path); err != nil {
			return wrap("protect", path, err)
		}
	}
	if err := reopenNullInput(); err != nil {
		return err
	}
	return wrap("run", bwrap, syscall.Exec(bwrap, argv, os.Environ()))
}

// openUserNamespace makes a user namespace in which this process's user and group are id. The
// descriptor survives an exec. A namespace is made with a process; any will do, and it keeps it until it is reaped.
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
		return 0, err
	}
	_ = syscall.Kill(pid, syscall.SIGKILL) // saves the time that it takes to load its libraries
	defer syscall.Wait4(pid, nil, 0, nil)
	return syscall.Open("/proc/"+strconv.Itoa(pid)+"/ns/user", syscall.O_RDONLY, 0)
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
