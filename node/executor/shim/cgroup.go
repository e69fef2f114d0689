//go:build linux

package shim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Jobs get threaded cgroups (v2) with the cpu controller alone. The parent of ordinary cgroups
// can't hold processes, so systemd could not start an executor's unit again while jobs run.

const (
	cgroupRoot   = "/sys/fs/cgroup"
	cgroupPrefix = "job-"
	// quotaPeriod is the period of a CPU quota, in microseconds: the kernel's default.
	quotaPeriod = 100_000
)

// OpenCgroup prepares this process's cgroup for those of jobs, and returns its directory for
// Job.Cgroup. The error says why cgroups can't be used.
func OpenCgroup() (string, error) {
	dir, err := ownCgroup()
	if err != nil {
		return "", err
	}
	if !delegated(dir) {
		return "", fmt.Errorf("the cgroup %s is not delegated to this process (Delegate=cpu in its systemd unit)", dir)
	}
	controllers, _ := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if !slices.Contains(strings.Fields(string(controllers)), "cpu") {
		return "", fmt.Errorf("the cgroup %s has no cpu controller", dir)
	}
	if err := writeControl(dir, "cgroup.subtree_control", "+cpu"); err != nil {
		return "", err
	}
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), cgroupPrefix) {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // left by a killed shim; fails if it is in use
		}
	}
	return dir, nil
}

// ownCgroup is the directory of this process's cgroup.
func ownCgroup() (string, error) {
	var fs unix.Statfs_t
	if unix.Statfs(cgroupRoot, &fs) != nil || fs.Type != unix.CGROUP2_SUPER_MAGIC {
		return "", errors.New("cgroups v2 are not mounted at " + cgroupRoot)
	}
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		if path, found := strings.CutPrefix(line, "0::"); found {
			return filepath.Join(cgroupRoot, strings.TrimSuffix(path, "\n")), nil
		}
	}
	return "", errors.New("this process is not in a v2 cgroup")
}

// delegated reports whether this process may manage a cgroup. Write access doesn't tell: root has
// it everywhere, and a user in all cgroups of her desktop. systemd marks delegated cgroups since
// version 251; before, they are the user's while their parent is not.
func delegated(dir string) bool {
	if _, err := unix.Getxattr(dir, "user.delegate", nil); err == nil {
		return true
	}
	owns := func(dir string) bool {
		var stat unix.Stat_t
		return unix.Stat(dir, &stat) == nil && int(stat.Uid) == os.Getuid()
	}
	return owns(dir) && !owns(filepath.Dir(dir))
}

// enterNewCgroup makes a cgroup with a job's quota and moves the calling thread into it.
// CLONE_INTO_CGROUP would spare the move, but units with RestrictNamespaces have no clone3.
func enterNewCgroup(j *Job) (dir string, err error) {
	if dir, err = os.MkdirTemp(j.Cgroup, cgroupPrefix); err != nil {
		return "", err
	}
	err = errors.Join(
		writeControl(dir, "cgroup.type", "threaded"),
		writeControl(dir, "cpu.max", fmt.Sprint(j.Cores*quotaPeriod, quotaPeriod)),
	)
	if err == nil && j.Nice != nil { // the niceness of processes counts only within their cgroup
		err = writeControl(dir, "cpu.weight.nice", strconv.Itoa(*j.Nice))
	}
	if err == nil {
		err = moveThread(dir)
	}
	if err != nil {
		return "", errors.Join(err, os.Remove(dir))
	}
	return dir, nil
}

// moveThread moves the calling thread into a cgroup.
func moveThread(dir string) error { return writeControl(dir, "cgroup.threads", "0") }

func writeControl(dir, name, value string) error {
	return os.WriteFile(filepath.Join(dir, name), []byte(value), 0)
}
