//go:build linux

package shim

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/shell"
	"starling/federation/backoff"
	"starling/node/executor/shim/join"
	"starling/node/executor/shim/procs"
)

// A job's owner can run commands in it. The shim listens at a socket in the job's directory, which
// no sandbox shows and only the shim's user may open. For each connection it starts a process that
// bears the job's token, and so is limited, stopped and killed like the job's own.

const (
	shellSocket = "shell.sock"
	// shellCommand is that process: see package join.
	shellCommand = "shell"
	// listenAfter is how old a job is when its socket is made. Short jobs are spared the cost.
	listenAfter = 200 * time.Millisecond
	// shellTimeout is how long a shell waits for the socket.
	shellTimeout = 15 * time.Second
	// targetTimeout is how long it then waits for the job's sandbox, which is made at the job's low
	// priority. It is less than the silence that ends a connection.
	targetTimeout = 90 * time.Second
	shellRetry    = 50 * time.Millisecond
)

// DialShell connects to the shim of the job in a directory, on the machine where it runs. Pass the
// connection to shell.Run.
func DialShell(ctx context.Context, dir string) (conn net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, shellTimeout)
	defer cancel()
	for {
		err = withSocketPath(dir, func(path string) (err error) {
			conn, err = net.Dial("unix", path)
			return err
		})
		if err == nil {
			return conn, nil
		}
		if !backoff.Sleep(ctx, shellRetry) {
			return nil, errors.New("a shell can't be opened in the job: it is ending, or an older version of Starling started it")
		}
	}
}

// withSocketPath names the socket by a descriptor of its directory, whose path may be longer than a
// socket's name can be.
func withSocketPath(dir string, use func(path string) error) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()
	return use(fmt.Sprintf("/proc/self/fd/%d/%s", file.Fd(), shellSocket))
}

// acceptShells serves shells until the returned function is called. Those that are open then are
// left to clearStrays.
func (s *server) acceptShells(j *job) (stop func()) {
	if j.Shell == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var accepting sync.WaitGroup
	accepting.Go(func() {
		if backoff.Sleep(ctx, listenAfter) {
			complain("listen for shells", s.listenForShells(ctx, j))
		}
	})
	return func() { cancel(); accepting.Wait() }
}

func (s *server) listenForShells(ctx context.Context, j *job) error {
	file := filepath.Join(j.Dir, shellSocket)
	_ = os.Remove(file) // of a shim that was killed
	var listener *net.UnixListener
	err := withSocketPath(j.Dir, func(path string) (err error) {
		listener, err = net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
		return err
	})
	if err != nil {
		return err
	}
	listener.SetUnlinkOnClose(false)
	defer os.Remove(file)
	defer listener.Close()
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	for {
		conn, err := listener.AcceptUnix()
		if ctx.Err() != nil && err != nil {
			return nil
		}
		if err != nil {
			return err
		}
		if !fromOwnUser(conn) {
			conn.Close()
			continue
		}
		if err := s.startShell(ctx, j, conn); err != nil {
			shell.Serve(ctx, conn, func(context.Context, shell.Command) (int, error) { return 0, err })
		}
		conn.Close()
	}
}

// fromOwnUser doesn't rely on the socket's mode, which a default ACL of a shared file system can widen.
func fromOwnUser(conn *net.UnixConn) (is bool) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
			is = err == nil && int(peer.Uid) == os.Getuid()
		})
	}
	return is
}

// startShell hands a connection to a new process.
func (s *server) startShell(ctx context.Context, j *job, conn *net.UnixConn) error {
	target, err := awaitTarget(ctx, j)
	if err != nil {
		return err
	}
	proc, err := os.Open(fmt.Sprintf("/proc/%d", target))
	if err != nil {
		return errNotRunning
	}
	defer proc.Close()
	// The pid may have gone to another process before it was opened. The open directory can't.
	if targetOf(j) != target || ctx.Err() != nil {
		return errNotRunning
	}
	spec, err := specFile(j, target)
	if err != nil {
		return err
	}
	defer spec.Close()
	client, err := conn.File()
	if err != nil {
		return err
	}
	defer client.Close()
	namespace := pidNamespace(target)

	var pid int
	err = s.onForkThread(func() (err error) {
		defer j.rejoinCores()()
		s.mu.Lock() // until it has its token, it could be taken for another job's stray
		defer s.mu.Unlock()
		argv := append(slices.Clone(j.Shell.Shim), shellCommand)
		pid, err = syscall.ForkExec(argv[0], argv, &syscall.ProcAttr{
			Dir:   "/",
			Env:   []string{TokenVariable + "=" + j.Dir},
			Files: []uintptr{spec.Fd(), s.null.Fd(), os.Stderr.Fd(), join.ConnFD: client.Fd(), join.TargetFD: proc.Fd()},
			Sys:   &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL},
		})
		return err
	})
	if err != nil {
		return fmt.Errorf("start a shell: %w", err)
	}
	j.shellPids.Store(pid, true)
	j.shells.Go(func() {
		var used Exit
		_, status, _ := wait(pid, 0, &used)
		j.shellPids.Delete(pid)
		j.shellCPU.Add(int64(used.cpu()))
		if j.Depth > 0 && status != 0 {
			reapOrphans(pid, target, namespace)
		}
	})
	return nil
}

// reapOrphans reaps the command of a shell's process that was killed. A sandbox can't end while a
// process in its PID namespace isn't reaped, and watch waits for the sandbox.
func reapOrphans(group, init int, namespace string) {
	_ = syscall.Kill(-group, syscall.SIGKILL) // a fork that was about to start the command
	for err := error(nil); err == nil; {
		_, _, err = waitGroup(group, nil)
	}
	// The kernel's list of children can skip one while others end, so it is read again.
	for deadline := time.Now().Add(clearance); ; time.Sleep(shellRetry) {
		for _, pid := range procs.Children(os.Getpid()) {
			if pid != init && namespace != "" && pidNamespace(pid) == namespace {
				_ = syscall.Kill(pid, syscall.SIGKILL)
				_, _, _ = wait(pid, 0, nil)
			}
		}
		if !procs.Lives(init) || time.Now().After(deadline) {
			return
		}
	}
}

// pidNamespace identifies that of a process, also of a zombie; "" if it is gone.
func pidNamespace(pid int) string {
	name, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid))
	return name
}

var errNotRunning = errors.New("the job's program isn't running")

// awaitTarget returns the process whose namespaces a shell joins, once they are complete.
func awaitTarget(ctx context.Context, j *job) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, targetTimeout)
	defer cancel()
	for {
		if pid := targetOf(j); pid != 0 {
			return pid, nil
		}
		if !backoff.Sleep(ctx, shellRetry) {
			return 0, errNotRunning
		}
	}
}

// targetOf returns 0 while a job is being set up. Until then its namespaces show the machine's files.
func targetOf(j *job) (target int) {
	if j.Depth == 0 {
		command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", j.pid))
		if len(command) == 0 || j.View && strings.HasPrefix(string(command), strings.Join(j.Shell.Shim, "\x00")+"\x00") {
			return 0
		}
		return j.pid
	}
	// Bubblewrap's init forks the program when the sandbox is complete, and stays as it is then.
	procs.Descend(j.pid, 0, func(pid, depth int) {
		if depth != j.Depth-1 || len(procs.Children(pid)) == 0 {
			return
		}
		if namespace := pidNamespace(pid); namespace != "" && namespace != pidNamespace(os.Getpid()) {
			target = pid
		}
	})
	return target
}

// specFile writes the join.Spec of a job into a file in memory: the environment may hold secrets.
func specFile(j *job, target int) (*os.File, error) {
	spec := join.Spec{
		Env: slices.Concat(j.Env, j.Shell.Env), Cwd: j.Shell.Cwd, Nice: j.Nice, Limits: map[int]unix.Rlimit{},
		Sandboxed: j.Depth > 0, NoNewPrivs: j.Depth > 0 || j.View && os.Getuid() != 0,
	}
	if !spec.Sandboxed {
		spec.Env = append(spec.Env, TokenVariable+"="+j.Dir)
	}
	for resource := range unix.RLIMIT_RTTIME + 1 {
		var limit unix.Rlimit
		if err := unix.Prlimit(target, resource, nil, &limit); err != nil {
			return nil, fmt.Errorf("read the job's limits: %w", err)
		}
		spec.Limits[resource] = limit
	}
	text, err := json.Marshal(spec)
	if err != nil {
		return nil, err
	}
	fd, err := unix.MemfdCreate("shell", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), "shell")
	if _, err := file.WriteAt(text, 0); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// serveShell is the process of one shell.
func serveShell() int {
	return join.Main(func(spec join.Spec, pid int) {
		if spec.Nice != nil {
			setGroupNiceness(pid, *spec.Nice)
		}
	})
}
