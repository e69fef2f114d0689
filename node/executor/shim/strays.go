//go:build linux

package shim

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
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
		return children(self)
	}
	pids := threadChildren(self, self)
	if s.forkThread != self {
		pids = append(pids, threadChildren(self, s.forkThread)...)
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

// signal sends a signal to every process of a job below the sandbox.
func (s *server) signal(j *job, sig syscall.Signal) {
	s.visit(j, func(pid, depth int) {
		if depth >= j.Depth {
			syscall.Kill(pid, sig)
		}
	})
}

// visit visits every process of a job. What has left its tree is as deep as can be.
func (s *server) visit(j *job, visit func(pid, depth int)) {
	s.mu.Lock()
	pid, alive := j.pid, s.mains[j.pid] == j
	s.mu.Unlock()
	if !alive {
		return
	}
	descend(pid, 0, visit)
	for _, stray := range s.straysOf(j) {
		if stray != pid {
			descend(stray, StrayDepth, visit)
		}
	}
}

// maxDepth bounds the walk down a tree of processes that may be forking.
const (
	maxDepth   = 64
	StrayDepth = 32 // that of what has left its job's tree
)

// descend visits a process and all below it.
func descend(pid, depth int, visit func(pid, depth int)) {
	below := children(pid)
	visit(pid, depth)
	if depth == maxDepth {
		return
	}
	for _, child := range below {
		descend(child, depth+1, visit)
	}
}

// children lists the children of all of a process's threads.
func children(pid int) (pids []int) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			pids = append(pids, threadChildren(pid, id)...)
		}
	}
	return pids
}

func threadChildren(pid, thread int) (pids []int) {
	text, _ := readProc(fmt.Sprintf("/proc/%d/task/%d/children", pid, thread)) // it may have ended
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			pids = append(pids, child)
		}
	}
	return pids
}

// sessionOf is a process's session; zombies have theirs still.
func sessionOf(pid int) int {
	fields := stat(pid)
	if len(fields) < 4 {
		return 0
	}
	session, _ := strconv.Atoi(fields[3])
	return session
}

// stat reads of a process its state, parent, group, session and so on; nil: it is gone.
func stat(pid int) []string {
	text, err := readProc(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil
	}
	// pid (name) state ppid pgrp session …; the name may hold anything.
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}

// tokenOf reads the job's token from a process's environment.
func tokenOf(pid int) string {
	text, err := readProc(fmt.Sprintf("/proc/%d/environ", pid))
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

// readProc is os.ReadFile for /proc, in half the system calls: it neither asks for the file's
// size nor offers it to Go's poller. The shim reads a hundred such files a second for each job.
func readProc(name string) ([]byte, error) {
	fd, err := syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), name)
	defer file.Close()
	return io.ReadAll(file)
}
