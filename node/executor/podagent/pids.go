//go:build linux

package podagent

import (
	"os"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim"
)

// Nobody may set the count of a container's PID namespace, as the shim does for a sandbox. So the agent uses ids up.

const (
	firstPIDVariable = "STARLING_FIRST_PID"
	// maxSkipped bounds the time that this takes: less than a second.
	maxSkipped = 1 << 14
)

// PIDVariable is the variable by which the agent gives the program of a job with a serial its own process ids.
func PIDVariable(serial uint32) string {
	return firstPIDVariable + "=" + strconv.Itoa(shim.FirstPID(serial, maxSkipped))
}

// skipPIDs starts threads until the next id is the job's first. If a signal comes meanwhile, the program isn't to start,
// and skipPIDs returns the exit status for that signal.
func skipPIDs(signals <-chan os.Signal) (status int) {
	first, _ := strconv.Atoi(os.Getenv(firstPIDVariable)) // most jobs have none
	_ = os.Unsetenv(firstPIDVariable)
	ids := make(chan int, 1)
	for last, tries := 0, 0; last < first && tries < maxSkipped; tries++ {
		go func() {
			runtime.LockOSThread() // so the thread ends with this goroutine
			ids <- unix.Gettid()
		}()
		select {
		case last = <-ids:
		case s := <-signals:
			if s != unix.SIGCONT { // which follows a batch system's suspension
				return 128 + int(s.(syscall.Signal))
			}
		}
	}
	return 0
}
