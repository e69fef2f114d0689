//go:build linux

package join

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/shell"
	"starling/node/executor/shim/view"
)

const (
	self   = "/proc/self/exe" // another user may not get there by its path
	nobody = 65534
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "shell" {
		os.Exit(Main(func(Spec, int) {}))
	}
	os.Exit(m.Run())
}

// job is a program in a sandbox. The test stands in for its shim.
type job struct {
	*testing.T
	user   *syscall.Credential // of the executor; nil: the test's
	bwrap  *exec.Cmd
	target *os.File // the directory in /proc of the sandbox's init
	spec   Spec
	leaked *os.File // inherited by the process that serves a shell, as descriptor 5
}

// inEachSandbox runs a test with each arrangement of namespaces that this user can make.
func inEachSandbox(t *testing.T, test func(j *job)) {
	bwrap, err := exec.LookPath("bwrap")
	require.NoError(t, err, "install bubblewrap")
	var user *syscall.Credential
	if os.Getuid() == 0 {
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
		for name, id := range map[string]int{"root": nobody, "root without user namespaces": 0} {
			t.Run(name, func(t *testing.T) { test(startJob(t, nil, view.Unroot([]string{self, "shim"}, id, bwrap))) })
		}
	}
	t.Run("ordinary user", func(t *testing.T) { test(startJob(t, user, []string{bwrap})) })
}

func startJob(t *testing.T, user *syscall.Credential, bwrap []string) *job {
	args := slices.Concat(bwrap[1:], strings.Fields(`--die-with-parent --cap-drop ALL
		--unshare-pid --unshare-ipc --unshare-net --unshare-uts --proc /proc --dev /dev --dir /session --chdir /session`))
	for _, dir := range []string{"/usr", "/bin", "/lib", "/lib64"} {
		args = append(args, "--ro-bind-try", dir, dir)
	}
	j := &job{
		T: t, user: user, bwrap: exec.Command(bwrap[0], append(args, "/bin/sh", "-c", "echo M31 >result; echo; exec sleep 3600")...),
		spec: Spec{Env: []string{"PATH=/usr/bin:/bin"}, Cwd: "/session", Sandboxed: true, NoNewPrivs: true},
	}
	j.bwrap.Stderr, j.bwrap.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Credential: user}
	started, err := j.bwrap.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, j.bwrap.Start())
	t.Cleanup(j.kill)
	_, err = bufio.NewReader(started).ReadString('\n')
	require.NoError(t, err)
	init, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", j.bwrap.Process.Pid))
	require.NoError(t, err)
	j.target = j.open("/proc/" + strings.TrimSpace(string(init)))
	return j
}

func (j *job) kill() {
	_ = j.bwrap.Process.Kill()
	_ = j.bwrap.Wait()
}

func (j *job) open(path string) *os.File {
	file, err := os.Open(path)
	require.NoError(j, err)
	j.Cleanup(func() { file.Close() })
	return file
}

// run runs a command in the job, and waits for the process that has served it.
func (j *job) run(ctx context.Context, c shell.Command) (int, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	require.NoError(j, err)
	near, far := os.NewFile(uintptr(pair[0]), "client"), os.NewFile(uintptr(pair[1]), "server")
	conn, err := net.FileConn(near)
	require.NoError(j, err)
	near.Close()
	spec, err := json.Marshal(j.spec)
	require.NoError(j, err)
	server := exec.Command(self, "shell")
	server.Env = []string{"SECRET=of the shim", "GORACE=atexit_sleep_ms=0"}
	server.Stdin, server.Stderr, server.ExtraFiles = bytes.NewReader(spec), os.Stderr, []*os.File{far, j.target, j.leaked}
	server.SysProcAttr = &syscall.SysProcAttr{Credential: j.user, Setsid: true}
	require.NoError(j, server.Start())
	far.Close()
	defer func() { require.NoError(j, server.Wait()) }()
	return shell.Run(ctx, conn, c)
}

// try returns all that a command prints, and its exit status.
func (j *job) try(r shell.Request) (string, int, error) {
	var out strings.Builder
	code, err := j.run(j.Context(), shell.Command{Request: r, Stdout: &out, Stderr: &out})
	return out.String(), code, err
}

// output returns what a command prints that must succeed.
func (j *job) output(r shell.Request) string {
	j.Helper()
	out, code, err := j.try(r)
	require.NoError(j, err)
	require.Zero(j, code, out)
	return out
}

func command(args ...string) shell.Request { return shell.Request{Args: args} }

func sh(line string) shell.Request { return command("sh", "-c", line) }

// onOutput calls a function when a command prints.
type onOutput func()

func (f onOutput) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}
