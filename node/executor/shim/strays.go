//go:build linux

package shim

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"starling/node/executor/shim/procs"
)

// clearance is how long killed processes may take to vanish. One that sits in
// the kernel for longer (a dead network file system) is left to the kernel.
const clearance = 2 * time.Second

// clearStrays kills what a job has left behind: children of this subreaper that
// bear the job's session or token. One that has shed both is killed as soon as
// no other job runs to which it might belong.
func (s *server) clearStrays(j *job, exit *Exit) {
	deadline := time.Now().Add(clearance)
	for pause := 100 * time.Microsecond; ; pause *= 2 {
		strays := s.straysOf(j)
		for _, pid := range strays {
			syscall.Kill(pid, syscall.SIGKILL)
			wait(pid, syscall.WNOHANG, exit)
		}
		if len(strays) == 0 || time.Now().After(deadline) {
			return
		}
		time.Sleep(pause)
	}
}

// straysOf lists a job's orphans.
func (s *server) straysOf(j *job) []int {
	var strays []int
	for _, pid := range s.children() {
		if slices.Contains(s.inherited, pid) {
			continue
		}
		if owner := s.owner(pid); owner == j || owner == nil && s.alone(j) {
			strays = append(strays, pid)
		}
	}
	return strays
}

// children lists the shim's children. Every job has a thread that waits for it, so reading all
// threads for each job would be quadratic. Only two have children: the one that forks, and the
// first, to which Linux gives orphans.
func (s *server) children() []int {
	self := os.Getpid()
	if s.foreground { // the caller of Run may fork on any thread
		return procs.Children(self)
	}
	pids := procs.ThreadChildren(self, self)
	if s.forkThread != self {
		pids = append(pids, procs.ThreadChildren(self, s.forkThread)...)
	}
	return pids
}

// owner is the job to which a process belongs, nil where nothing tells.
func (s *server) owner(pid int) *job {
	s.mu.Lock()
	defer s.mu.Unlock()
	if main, ok := s.mains[pid]; ok {
		return main
	}
	if j, ok := s.mains[sessionOf(pid)]; ok {
		return j
	}
	return s.jobs[tokenOf(pid)]
}

// alone reports whether no other job has a process.
func (s *server) alone(j *job) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.mains) == 1 && s.mains[j.pid] == j
}

// visit visits every process of a job. What has left its tree is as deep as can be.
func (s *server) visit(j *job, visit func(pid, depth int)) {
	s.mu.Lock()
	pid, alive := j.pid, s.mains[j.pid] == j
	s.mu.Unlock()
	if !alive {
		return
	}
	procs.Descend(pid, 0, visit)
	for _, stray := range s.straysOf(j) {
		if stray != pid {
			procs.Descend(stray, StrayDepth, visit)
		}
	}
}

// StrayDepth is the depth of a process that has left its job's tree.
const StrayDepth = 32

// sessionOf is a process's session; zombies have theirs still.
func sessionOf(pid int) int {
	fields := procs.Stat(pid)
	if len(fields) < 4 {
		return 0
	}
	session, _ := strconv.Atoi(fields[3])
	return session
}

// tokenOf reads the job's token from a process's environment.
func tokenOf(pid int) string {
	text, err := procs.Read(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return ""
	}
	for entry := range bytes.SplitSeq(text, []byte{0}) {
		if token, ok := strings.CutPrefix(string(entry), TokenVariable+"="); ok {
			return token
		}
	}
	return ""
}
