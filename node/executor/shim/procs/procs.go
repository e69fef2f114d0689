//go:build linux

// Package procs lists the processes of a job, and signals them together.
package procs

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// maxDepth bounds the walk down a tree of processes that may be forking.
const maxDepth = 64

// Descend visits a process and all below it, parents first.
func Descend(pid, depth int, visit func(pid, depth int)) {
	below := Children(pid)
	visit(pid, depth)
	if depth == maxDepth {
		return
	}
	for _, child := range below {
		Descend(child, depth+1, visit)
	}
}

// Own lists the descendants of this process, parents first. It lists orphans only if this process is a subreaper.
func Own() (pids []int) {
	for _, child := range Children(os.Getpid()) {
		Descend(child, 0, func(pid, _ int) { pids = append(pids, pid) })
	}
	return pids
}

// Children lists the children of all of a process's threads.
func Children(pid int) (pids []int) {
	for _, thread := range threads(pid) {
		pids = append(pids, ThreadChildren(pid, thread)...)
	}
	return pids
}

func threads(pid int) (ids []int) {
	entries, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
	for _, entry := range entries {
		if id, err := strconv.Atoi(entry.Name()); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// ThreadChildren lists the children of one thread.
func ThreadChildren(pid, thread int) (pids []int) {
	text, _ := Read(fmt.Sprintf("/proc/%d/task/%d/children", pid, thread)) // it may have ended
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			pids = append(pids, child)
		}
	}
	return pids
}

// Stat reads a process's state, parent, group, session and so on; nil if it is gone.
func Stat(pid int) []string { return readStat(fmt.Sprintf("/proc/%d/stat", pid)) }

// Status is how a zombie has ended; 0 if that can't be read.
func Status(pid int) syscall.WaitStatus {
	const exitCode = 49 // the 52nd field in proc(5)
	fields := Stat(pid)
	if len(fields) <= exitCode {
		return 0
	}
	status, _ := strconv.Atoi(fields[exitCode])
	return syscall.WaitStatus(status)
}

func readStat(file string) []string {
	text, err := Read(file)
	if err != nil {
		return nil
	}
	// pid (name) state ppid pgrp session …; the name may hold anything.
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}

// anyThread reports whether a thread of a process is in one of the states, which are letters as ps shows them.
func anyThread(pid int, states string) bool {
	for _, thread := range threads(pid) {
		fields := readStat(fmt.Sprintf("/proc/%d/task/%d/stat", pid, thread))
		if len(fields) > 0 && strings.Contains(states, fields[0]) {
			return true
		}
	}
	return false
}

// Lives reports whether a process hasn't ended. Its first thread may be a zombie while others work.
func Lives(pid int) bool { return anyThread(pid, "RSDTt") }

// Read is os.ReadFile for /proc, in half the system calls: it neither asks for the file's
// size nor offers it to Go's poller. The shim reads a hundred such files a second for each job.
func Read(name string) ([]byte, error) {
	fd, err := syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), name)
	defer file.Close()
	return io.ReadAll(file)
}
