//go:build linux

package shim

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/procs"
)

// A script's "kill 0" signals its process group, and bubblewrap would die of that. So the sandbox's init, which is
// immune, leads a session of its own. The shim adds that option itself, since an older shim would lose track of the init.

// infoFD is the descriptor on which bubblewrap names its init.
const infoFD = GateFD - 1

// separateSession adds the options for that to bubblewrap's command.
func (c *command) separateSession(info *os.File) {
	if at := slices.Index(c.argv, "--unshare-pid"); at >= 0 {
		c.argv = slices.Concat(c.argv[:at], []string{"--new-session", "--info-fd", strconv.Itoa(infoFD)}, c.argv[at:])
		c.pass(info, infoFD)
	}
}

// readInit returns the pid of an init that gets its own session; 0 if there is none.
func (j *job) readInit() int {
	var info struct {
		Init int `json:"child-pid"`
	}
	if j.info != nil {
		_ = json.UnmarshalDecode(jsontext.NewDecoder(j.info), &info) // the sandbox may have failed
	}
	return info.Init
}

// makeSessionNice is beNice for the init's session, which begins when the sandbox is complete.
func (j *job) makeSessionNice(init int) {
	if init == 0 || j.Nice == nil {
		return
	}
	const maxPause = 50 * time.Millisecond
	for pause := time.Millisecond; sessionOf(init) != init; pause = min(pause+time.Millisecond, maxPause) {
		if !procs.Lives(j.pid) {
			return
		}
		time.Sleep(pause)
	}
	_ = unix.Setpriority(unix.PRIO_PGRP, init, *j.Nice)
	setGroupNiceness(init, *j.Nice)
}

// endInit kills and reaps an init that bubblewrap has left to the shim, and adds what the sandbox has used.
func endInit(init int, exit *Exit) {
	if init == 0 {
		return
	}
	if pid, _, err := wait(init, syscall.WNOHANG, exit); err == nil && pid == 0 {
		_ = syscall.Kill(init, syscall.SIGKILL)
		_, _, _ = wait(init, 0, exit)
	}
}
