//go:build linux

package slurmtest

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// stop ends all jobs and daemons.
func (c *Cluster) stop() {
	if len(c.machines) > 0 {
		c.cancelAll()
	}
	for _, d := range append(c.machines, c.controller) {
		if d != nil {
			d.end(syscall.SIGTERM)
		}
	}
	c.killSteps()
	for _, d := range slices.Backward(c.services) {
		d.end(syscall.SIGKILL) // what they keep goes with the test
	}
}

// killSteps ends each slurmstepd that still listens in this cluster's spool. One whose job has ended while the controller
// was down would try for ever to report that.
func (c *Cluster) killSteps() {
	sockets, _ := filepath.Glob(c.path("spool/*/*"))
	for _, name := range sockets {
		pid, err := listenerOf(name)
		if err == nil && pid > 0 { // 0 is for one in another namespace, and would mean our own group
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

func listenerOf(socket string) (pid int, err error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0, err
	}
	defer syscall.Close(fd)
	err = syscall.Connect(fd, &syscall.SockaddrUnix{Name: socket})
	if err != nil {
		return 0, err
	}
	peer, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(peer.Pid), nil
}

// cancelAll ends the jobs of all users, and waits until they are gone.
func (c *Cluster) cancelAll() {
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		out, err := c.Try("squeue", "--all", "-h", "-o", "%A")
		if err != nil || out == "" {
			return
		}
		c.Try("scancel", append([]string{"--full", "--signal=KILL", "--state=RUNNING"}, strings.Fields(out)...)...)
		c.Try("scancel", strings.Fields(out)...)
	}
}
