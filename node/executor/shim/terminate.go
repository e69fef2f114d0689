//go:build linux

package shim

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// askEvery is how often it is looked whether more processes are to be asked to end.
const askEvery = 50 * time.Millisecond

// terminate asks a job's processes to end, and kills those that run when its grace is
// over. A shell that just waits for a program would die of being asked, and the program
// with it, before that has saved anything: so those that don't handle the signal are asked
// when the processes that they wait for have ended. What is started to save something is
// not asked at all.
func (s *server) terminate(j *job, over <-chan time.Time) {
	waiting, found := s.ask(j)
	for {
		select {
		case <-j.ended:
			return
		case <-over:
			s.signal(j, syscall.SIGKILL)
			syscall.Kill(-j.pid, syscall.SIGKILL)
			return
		case <-time.After(askEvery):
		}
		if !found { // the sandbox was still being made
			waiting, found = s.ask(j)
		}
		for pid, below := range waiting {
			if !slices.ContainsFunc(below, lives) {
				delete(waiting, pid)
				// A script may have started its next command by now.
				descend(pid, 0, func(pid, _ int) { syscall.Kill(pid, syscall.SIGTERM) })
			}
		}
	}
}

// ask asks those processes of a job to end that don't wait for others; waiting are the
// others, with their children. It reports whether there were any.
func (s *server) ask(j *job) (waiting map[int][]int, found bool) {
	waiting = map[int][]int{}
	var asked []int // parents first, so that a shell has its signal when its child ends
	s.visit(j, func(pid, depth int) {
		if depth < j.Depth || j.Forwards && depth > j.Depth && depth < StrayDepth {
			return
		}
		if below := children(pid); !handles(pid, syscall.SIGTERM) && slices.ContainsFunc(below, lives) {
			waiting[pid] = below
		} else if !slices.Contains(asked, pid) {
			asked = append(asked, pid)
		}
	})
	// Nobody is asked during the walk: the children of a process that ended would be found again as strays, and with
	// them what they have started to save their state.
	for _, pid := range asked {
		syscall.Kill(pid, syscall.SIGTERM)
	}
	return waiting, len(asked)+len(waiting) > 0
}

// handles reports whether a process has a handler for a signal.
func handles(pid int, sig syscall.Signal) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(text)) {
		if mask, ok := strings.CutPrefix(line, "SigCgt:"); ok {
			caught, _ := strconv.ParseUint(strings.TrimSpace(mask), 16, 64)
			return caught&(1<<(sig-1)) != 0
		}
	}
	return false
}

// lives reports whether a process hasn't ended.
func lives(pid int) bool {
	state := stat(pid)
	return len(state) > 0 && state[0] != "Z"
}
