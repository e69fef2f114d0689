//go:build linux

package join

import (
	"fmt"
	"strconv"

	"golang.org/x/sys/unix"
)

// LastPIDFile holds the count of a PID namespace. Some kernels lack it, and in a container it is read-only.
const LastPIDFile = "/proc/sys/kernel/ns_last_pid"

// SetLastPID makes the PID namespace of a process count on from an id. It tries the ids in order, and the last one
// that the kernel allows counts. The namespace must hold no program of a job yet: a copy of this process enters it.
func SetLastPID(pid int, ids ...int) error {
	namespace, err := unix.Open(fmt.Sprintf("/proc/%d/ns/pid", pid), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open the PID namespace: %w", err)
	}
	defer unix.Close(namespace)
	owner, err := unix.IoctlRetInt(namespace, unix.NS_GET_USERNS)
	if err != nil {
		return fmt.Errorf("find the owner of the PID namespace: %w", err)
	}
	defer unix.Close(owner)
	var files []int // one for each write, since the kernel ignores those at an offset
	for range ids {
		file, err := unix.Open(LastPIDFile, unix.O_WRONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("open %s: %w", LastPIDFile, err)
		}
		defer unix.Close(file)
		files = append(files, file)
	}

	p := &script{}
	if !isOwn(owner, "user") {
		p.must("enter the user namespace", unix.SYS_SETNS, uintptr(owner), unix.CLONE_NEWUSER)
	}
	p.must("enter the PID namespace", unix.SYS_SETNS, uintptr(namespace), unix.CLONE_NEWPID)
	p.must("forbid tracing", unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 0)
	// The file stands for the namespace of the process that writes, and only children are in one that was entered.
	p.must("start a process", unix.SYS_CLONE, unix.CLONE_PARENT|uintptr(unix.SIGCHLD))
	for i, id := range ids {
		text, doing := strconv.Itoa(id), ""
		if i == 0 {
			doing = "write ns_last_pid"
		}
		p.must(doing, unix.SYS_WRITE, uintptr(files[i]), p.text(text), uintptr(len(text)))
	}
	writer, err := p.run()
	if err == nil {
		wait(writer)
	}
	return err
}
