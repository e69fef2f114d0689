//go:build linux

package shim

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// checkEvery is how often a job's limits are checked. The pause is at least checkShare times
	// the CPU time of a check, so that a job with many processes doesn't keep the shim busy.
	checkEvery = 200 * time.Millisecond
	checkShare = 50
)

// enforce keeps a job on its CPUs and kills it if it exceeds its memory, until done is closed.
func (s *server) enforce(j *job, done <-chan struct{}) {
	defer j.tmpfs.close()
	for pause, first := checkEvery, true; ; first = false {
		select {
		case <-done:
			if j.Memory > 0 && j.tmpfs.bytes() > j.Memory { // it filled a tmpfs since the last check
				j.stopping(ReasonMemory, nil)
			}
			return
		case <-time.After(pause):
		}
		if first && j.Processes > 0 { // again, for a child that was being forked when the limit was set
			limitProcesses(j.pid, j.Processes)
		}
		if first && j.Nice != nil { // likewise
			s.visit(j, func(pid, _ int) { raiseNiceness(pid, *j.Nice) })
		}
		over, cost := s.check(j)
		if over {
			j.stopping(ReasonMemory, nil) // one that is being stopped keeps its reason, and may use no more than before
			s.kill(j)
			return
		}
		pause = max(checkEvery, checkShare*cost)
	}
}

// check reports whether a job exceeds its memory, and the CPU time that the check took. Elapsed
// time wouldn't do: on a busy machine every check takes long, and the next is as urgent.
func (s *server) check(j *job) (overMemory bool, cost time.Duration) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := threadTime()
	s.repin(j)
	overMemory = s.overMemory(j)
	return overMemory, threadTime() - began
}

// threadTime is the CPU time that this thread has used.
func threadTime() time.Duration {
	var used unix.Rusage
	if unix.Getrusage(unix.RUSAGE_THREAD, &used) != nil {
		return 0
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
