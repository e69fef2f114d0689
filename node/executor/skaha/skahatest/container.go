package skahatest

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// theUser is who sessions are, where this process may be anybody.
const theUser = 10017

// gib is what a session gets for a GiB: to fill a whole one takes a small machine a while.
const gib = 100 << 20

// container runs a session's command in bubblewrap, as its first process.
type container struct {
	*session
	booked int64 // bytes of memory
	cmd    *exec.Cmd
	pid    int    // of the first process
	events string // the file in which the kernel would count what it has killed
}

// start starts the command.
func (c *container) start() error {
	dir, err := os.MkdirTemp("", "skahatest-")
	if err != nil {
		return err
	}
	c.events = filepath.Join(dir, "memory.events")
	if err := os.WriteFile(c.events, []byte("oom 0\noom_kill 0\n"), 0o644); err != nil {
		return err
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		return err
	}
	told, tell, err := os.Pipe()
	if err != nil {
		return err
	}
	defer told.Close()
	c.cmd = exec.Command("bwrap", c.arguments()...)
	c.cmd.ExtraFiles = []*os.File{tell}
	c.cmd.Stdout, c.cmd.Stderr = &c.log, &c.log
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err = c.cmd.Start()
	tell.Close()
	if err != nil {
		return err
	}
	var info struct {
		PID int `json:"child-pid"`
	}
	if err := json.UnmarshalRead(told, &info); err != nil {
		c.cmd.Process.Kill()
		return fmt.Errorf("%w: %w", err, c.cmd.Wait())
	}
	c.pid = info.PID
	return nil
}

// arguments are bubblewrap's.
func (c *container) arguments() []string {
	p := c.platform
	args := []string{
		"--info-fd", "3", "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--as-pid-1", "--hostname", "skaha", "--clearenv", "--setenv", "PATH", "/usr/bin:/bin",
		"--setenv", "skaha_sessionid", c.id, "--setenv", "OMP_NUM_THREADS", fmt.Sprint(c.cores),
		"--ro-bind", "/usr", "/usr", "--symlink", "usr/bin", "/bin", "--symlink", "usr/lib", "/lib", "--symlink", "usr/lib64", "/lib64", "--proc", "/proc", "--dev", "/dev",
		"--perms", "1777", "--dir", "/tmp", "--perms", "0755", "--dir", "/home", "--chdir", "/home",
	}
	for at, bound := range map[string][]string{p.Seen: {"--bind", p.Directory}, "/sys/fs/cgroup/memory.events": {"--ro-bind", c.events}} {
		for n := range strings.Split(at, "/")[1:] { // or only root could pass
			if parent := strings.Join(strings.Split(at, "/")[:n+1], "/"); parent != "" {
				args = append(args, "--perms", "0755", "--dir", parent)
			}
		}
		args = append(append(args, bound...), at)
	}
	for _, v := range c.job.Env {
		args = append(args, "--setenv", v.Name, v.Value)
	}
	if !p.Sealed {
		args = append(args, "--chmod", "0777", "/")
	}
	if os.Getuid() == 0 { // others' sessions are whoever runs this
		id := strconv.Itoa(theUser)
		args = append(args, "--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID", "setpriv", "--reuid", id, "--regid", id, "--clear-groups", "--bounding-set", "-all", "--inh-caps", "-all", "--")
	}
	return append(append(args, c.job.Command...), c.job.Args...)
}

// ask asks the first process to end.
func (c *container) ask() {
	if c.pid > 0 {
		_ = syscall.Kill(c.pid, syscall.SIGTERM)
	}
}

// look is how often it is looked how much memory is used.
const look = 20 * time.Millisecond

// wait waits for the end, and kills what uses too much memory. All is killed when ctx is done.
func (c *container) wait(ctx context.Context) error {
	defer os.RemoveAll(filepath.Dir(c.events))
	ended := make(chan error, 1)
	go func() { ended <- c.cmd.Wait() }()
	for done := ctx.Done(); ; {
		select {
		case err := <-ended:
			return err
		case <-done:
			_ = syscall.Kill(c.pid, syscall.SIGKILL) // and all others with it
			done = nil
		case <-time.After(look):
			if most, used := largest(c.pid); used > c.booked && most != c.pid {
				_ = syscall.Kill(most, syscall.SIGKILL)
				_ = os.WriteFile(c.events, []byte("oom 1\noom_kill 1\n"), 0o644)
			}
		}
	}
}

// largest is the process of a family that uses most memory, and how much all use together.
func largest(pid int) (most int, used int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	var size, resident int64
	_, _ = fmt.Sscan(string(text), &size, &resident)
	most, used = pid, resident*int64(os.Getpagesize())
	own := used
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	for _, child := range strings.Fields(string(children)) {
		id, _ := strconv.Atoi(child)
		other, theirs := largest(id)
		if used += theirs; theirs > own {
			most, own = other, theirs
		}
	}
	return most, used
}

// log is what a container prints.
type log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (l *log) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(text)
}

func (l *log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
