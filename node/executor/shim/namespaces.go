//go:build linux

package shim

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Namespaces has a process start in namespaces in which it may make a view. Who may
// mount anyway needs no other user namespace.
func Namespaces(attributes *syscall.SysProcAttr) *syscall.SysProcAttr {
	attributes.Cloneflags = syscall.CLONE_NEWNS
	if mayMount() {
		return attributes
	}
	attributes.Cloneflags |= syscall.CLONE_NEWUSER
	attributes.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getuid(), HostID: os.Getuid(), Size: 1}}
	attributes.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getgid(), HostID: os.Getgid(), Size: 1}}
	attributes.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN} // there, until the program begins
	return attributes
}

func mayMount() bool {
	var data [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &data[0])
	return err == nil && data[0].Effective&(1<<unix.CAP_SYS_ADMIN) != 0
}
