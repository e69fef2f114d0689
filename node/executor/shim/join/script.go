//go:build linux

package join

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// script is a list of system calls for a forked child.
//
// Only a process with one thread can enter a user namespace, and a Go program has that only between
// fork and exec, where os/exec offers no hook. The runtime doesn't work in such a child. So all
// arguments are prepared before, and the child only goes through the list.
type script struct {
	calls  []call
	pinner runtime.Pinner
}

type call struct {
	trap  uintptr
	args  [5]uintptr
	doing string // for the error; "" if the call may fail
}

// report is what the child writes to its parent: the index of a call, and its errno or its result.
type report struct{ Call, Errno, Result uint32 }

// must adds a call whose failure ends the child.
func (p *script) must(doing string, trap uintptr, args ...uintptr) {
	c := call{trap: trap, doing: doing}
	copy(c.args[:], args)
	p.calls = append(p.calls, c)
}

// try adds a call that may fail.
func (p *script) try(trap uintptr, args ...uintptr) { p.must("", trap, args...) }

// pin returns an address that is valid until the script has run.
func pin[T any](p *script, value *T) uintptr {
	p.pinner.Pin(value)
	return uintptr(unsafe.Pointer(value))
}

// text makes a C string.
func (p *script) text(s string) uintptr { return pin(p, &append([]byte(s), 0)[0]) }

// texts makes an array of C strings that ends with NULL.
func (p *script) texts(list []string) uintptr {
	array := make([]uintptr, len(list)+1)
	for i, s := range list {
		array[i] = p.text(s)
	}
	return pin(p, &array[0])
}

// resetSignals removes the handlers of the Go runtime, and then unblocks all signals.
func (p *script) resetSignals() {
	const signals, setBytes = 64, 8
	zeros := pin(p, &[8]uint64{}) // both the default action and the empty set
	for signal := uintptr(1); signal <= signals; signal++ {
		p.try(unix.SYS_RT_SIGACTION, signal, zeros, 0, setBytes)
	}
	p.must("unblock signals", unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, zeros, 0, setBytes)
}

// run runs a script that clones once. It returns the pid of the clone when that has come to an exec, or to the
// script's end.
func (p *script) run() (pid int, err error) {
	defer p.pinner.Unpin()
	reports, childEnd, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer reports.Close()
	child, err := p.fork(childEnd.Fd())
	childEnd.Close()
	if err != nil {
		return 0, err
	}
	pid, err = p.read(reports)
	wait(child)
	if err != nil && pid > 0 {
		wait(pid)
	}
	return pid, err
}

// fork blocks all signals meanwhile, so that no handler of the runtime runs in the child.
func (p *script) fork(reports uintptr) (pid int, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var all, before unix.Sigset_t
	for i := range all.Val {
		all.Val[i]--
	}
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before); err != nil {
		return 0, err
	}
	child, errno := forkAndCall(p.calls, reports)
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil)
	if errno != 0 {
		return 0, errno
	}
	return int(child), nil
}

// forkAndCall returns only in the parent. It must not allocate, grow the stack, or call anything
// that might.
//
//go:nosplit
//go:norace
//go:nocheckptr
//go:noinline
func forkAndCall(calls []call, reports uintptr) (uintptr, syscall.Errno) {
	pid, _, errno := syscall.RawSyscall6(unix.SYS_CLONE, uintptr(unix.SIGCHLD), 0, 0, 0, 0, 0)
	if errno != 0 || pid != 0 {
		return pid, errno
	}
	var r report
	for i := range calls {
		c := &calls[i]
		result, _, errno := syscall.RawSyscall6(c.trap, c.args[0], c.args[1], c.args[2], c.args[3], c.args[4], 0)
		if errno != 0 && c.doing != "" || c.trap == unix.SYS_CLONE && result != 0 {
			r = report{Call: uint32(i), Errno: uint32(errno), Result: uint32(result)}
			syscall.RawSyscall6(unix.SYS_WRITE, reports, uintptr(unsafe.Pointer(&r)), unsafe.Sizeof(r), 0, 0, 0)
			break
		}
	}
	for {
		syscall.RawSyscall6(unix.SYS_EXIT_GROUP, 0, 0, 0, 0, 0, 0)
	}
}

// read reads reports until the child has exited and its clone has exited or execed.
func (p *script) read(reports io.Reader) (pid int, failure error) {
	for {
		var r report
		if binary.Read(reports, binary.NativeEndian, &r) != nil {
			break
		}
		if r.Errno == 0 {
			pid = int(r.Result)
			continue
		}
		failure = fmt.Errorf("%s: %w", p.calls[r.Call].doing, syscall.Errno(r.Errno))
	}
	if pid == 0 && failure == nil {
		failure = errors.New("the process was killed before it could start the command")
	}
	return pid, failure
}
