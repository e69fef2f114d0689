//go:build linux

package slurmtest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A Login is a Unix user that exists only for the tests of WithLogins. Its group has the same name and number.
type Login struct {
	Name string
	UID  int
}

// Ada is one user of a centre.
func Ada() Login { return Login{"ada", 47001} }

// Ben is another.
func Ben() Login { return Login{"ben", 47002} }

// Cleo is one who isn't in the group starling-users.
func Cleo() Login { return Login{"cleo", 47003} }

// Executor is the account of an executor that may use sudo.
func Executor() Login { return Login{"starling-slurm", 47} }

// ProjectGroup is the gid of a group that has only Ada.
const ProjectGroup = 47100

// Become has a command run as the login.
func (l Login) Become(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(l.UID), Gid: uint32(l.UID)}
}

const insideVariable = "SLURMTEST_HAS_LOGINS"

// WithLogins runs the body of a top-level test in a process of its own, whose namespaces have these logins, a copy of
// /etc, and no network but loopback. The machine itself gets no new user.
func WithLogins(t *testing.T, body func(*testing.T)) {
	if os.Getenv(insideVariable) != "" {
		addLogins(t)
		body(t)
		return
	}
	if os.Getuid() != 0 {
		t.Skip("only root can make logins")
	}
	self, err := os.Executable()
	require.NoError(t, err)
	inside := exec.CommandContext(t.Context(), self, append(os.Args[1:], "-test.run="+onlyThis(t), "-test.count=1")...)
	inside.Env = append(os.Environ(), insideVariable+"=yes")
	inside.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	out, err := inside.CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err)
}

// onlyThis is the pattern for a test, and for those of its subtests that were asked for.
func onlyThis(t *testing.T) string {
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	return "^" + t.Name() + "$/" + subtests
}

func addLogins(t *testing.T) {
	host, err := os.Hostname()
	require.NoError(t, err)
	added := map[string]string{
		"hosts": "127.0.0.1 " + host + "\n",
		"group": fmt.Sprintf("starling-users:x:47000:ada,ben\nproject:x:%d:ada\n", ProjectGroup),
	}
	for _, l := range []Login{Ada(), Ben(), Cleo(), Executor()} {
		added["passwd"] += fmt.Sprintf("%s:*:%d:%[2]d::/nonexistent:/bin/sh\n", l.Name, l.UID)
		added["group"] += fmt.Sprintf("%s:x:%d:\n", l.Name, l.UID)
	}
	const copyEtc = `mount -t tmpfs -o mode=755 etc "$0" && cp -a /etc/. "$0" && mount --move "$0" /etc && rm -rf /etc/starling /etc/sudoers.d/*`
	said, err := exec.Command("sh", "-c", copyEtc, t.TempDir()).CombinedOutput()
	require.NoError(t, err, "%s", said)
	for name, lines := range added {
		own, err := os.ReadFile("/etc/" + name)
		require.NoError(t, err)
		require.NoError(t, os.Remove("/etc/"+name)) // it may be a link out of the copy
		require.NoError(t, os.WriteFile("/etc/"+name, append([]byte(lines), own...), 0o644))
	}
	// Slurm resolves no name on a machine that has only 127.0.0.1.
	out, err := exec.Command("sh", "-c", "ip link set lo up && ip address add 192.0.2.1/32 dev lo").CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// AllowSudo writes the manual's rule for a helper, and that helper's settings. It is for a test of WithLogins.
func AllowSudo(t *testing.T, helper string, settings ...string) {
	Need(t, "sudo")
	require.NotEmpty(t, os.Getenv(insideVariable), "it would change the machine's own /etc")
	rule := fmt.Sprintf("%s ALL=(%%starling-users,!root) NOPASSWD: %s \"\"\n", Executor().Name, helper)
	require.NoError(t, os.WriteFile("/etc/sudoers.d/starling", []byte(rule), 0o440))
	require.NoError(t, os.MkdirAll("/etc/starling", 0o755))
	require.NoError(t, os.WriteFile("/etc/starling/as-user.conf", []byte(strings.Join(settings, "\n")), 0o644))
}
