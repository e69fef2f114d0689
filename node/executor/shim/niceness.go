//go:build linux

package shim

import (
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// beNice sets the niceness of a job's processes, which others inherit that they start.
func (j *job) beNice() {
	if j.Nice == nil {
		return
	}
	_ = unix.Setpriority(unix.PRIO_PGRP, j.pid, *j.Nice)
	if j.info == nil { // or the kernel's rate limit would refuse makeSessionNice
		setGroupNiceness(j.pid, *j.Nice)
	}
}

// raiseNiceness leaves a process alone that is nicer already.
func raiseNiceness(pid, nice int) {
	if nicenessOf(pid) < nice {
		_ = unix.Setpriority(unix.PRIO_PROCESS, pid, nice) // it may have ended
	}
}

// Niceness is how nice this process is.
func Niceness() int { return nicenessOf(os.Getpid()) }

func nicenessOf(pid int) int {
	const zero = 20 // the kernel tells 20 less it, to have no negative numbers
	raw, err := unix.Getpriority(unix.PRIO_PROCESS, pid)
	if err != nil {
		return 0
	}
	return zero - raw
}

// setGroupNiceness sets how nice a process's session is to other sessions. Where the kernel groups
// processes by session (sched(7), autogroup), their own niceness counts only within it. Users may
// do it ten times a second.
func setGroupNiceness(pid, nice int) {
	if enabled, err := os.ReadFile("/proc/sys/kernel/sched_autogroup_enabled"); err != nil || enabled[0] != '1' {
		return
	}
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte(strconv.Itoa(nice)), 0)
}
