//go:build linux

package shim

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"starling/node/executor/shim/join"
	"starling/node/executor/shim/procs"
)

// Each PID namespace counts from 1, so the programs of all jobs would name their scratch files alike. The sandbox of a
// job with a Serial therefore waits until the shim has moved its count.

// GateFD is the descriptor on which such a sandbox waits: bubblewrap's --block-fd. It is high, so that the commands
// which start bubblewrap pass it on untouched.
const GateFD = 100

const (
	// maxPID is the kernel's bound on 64-bit machines. Since Linux 6.14 a new namespace has it, whatever pid_max says.
	maxPID = 1 << 22
	// minPID leaves out the ids that a namespace has used by the time that its count is moved.
	minPID = 300
)

// FirstPID spreads serials over the ids below a bound, by the golden ratio. Jobs whose serials differ by n then start
// at least a third of bound/n apart. The last eighth is left for the children of the highest.
func FirstPID(serial uint32, bound int) int {
	const golden = 0x9E3779B9 // 2³² divided by the golden ratio
	return minPID + int(uint64(serial*golden)*uint64(bound-bound/8-minPID)>>32)
}

// addGate gives a command the gate, and returns both ends of it.
func (c *command) addGate() (theirs, ours *os.File, err error) {
	if theirs, ours, err = os.Pipe(); err != nil {
		return nil, nil, err
	}
	c.pass(theirs, GateFD)
	return theirs, ours, nil
}

// pass lets a command inherit a file as a descriptor.
func (c *command) pass(file *os.File, fd int) {
	const closed = ^uintptr(0)
	for len(c.files) <= fd {
		c.files = append(c.files, closed)
	}
	c.files[fd] = file.Fd()
}

// movePIDs moves the count of a job's PID namespace, and then lets its program start. Where the kernel doesn't allow
// that, the program starts all the same.
func (j *job) movePIDs() {
	if j.gate == nil {
		return
	}
	defer j.gate.Close()
	if init := j.awaitInit(); init != 0 {
		ids := []int{FirstPID(j.Serial, machinePIDs()), FirstPID(j.Serial, maxPID)}
		complain("give a job its own process ids", join.SetLastPID(init, ids...))
	}
	if j.whyStopped() != "" {
		_ = syscall.Kill(-j.pid, syscall.SIGKILL) // it has run nothing
		return
	}
	_, _ = j.gate.Write([]byte{0}) // the sandbox may have failed
}

// awaitInit returns the first process of a job's PID namespace; 0 if the job ends or is stopped first.
func (j *job) awaitInit() (init int) {
	const pause = 2 * time.Millisecond
	own := pidNamespace(os.Getpid())
	for {
		time.Sleep(pause) // first, since no sandbox is ready at once, and reading /proc is much of a short job's cost
		procs.Descend(j.pid, 0, func(pid, depth int) {
			if depth != j.Depth-1 {
				return
			}
			if namespace := pidNamespace(pid); namespace != "" && namespace != own {
				init = pid
			}
		})
		if init != 0 || !procs.Lives(j.pid) || j.whyStopped() != "" {
			return init
		}
	}
}

// machinePIDs is the machine's bound on process ids.
func machinePIDs() int {
	const standard = 1 << 15
	text, _ := procs.Read("/proc/sys/kernel/pid_max")
	if bound, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
		return bound
	}
	return standard
}
