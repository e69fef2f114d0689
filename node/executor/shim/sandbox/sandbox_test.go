//go:build linux && amd64

package sandbox

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// commandLine is one as programs are run with, in a directory for a session.
func commandLine(t testing.TB, more ...string) []string {
	dir := t.TempDir()
	for _, d := range []string{"tmp", "work/input"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, d), 0o755))
	}
	require.NoError(t, os.Symlink(dir, filepath.Join(dir, "link"))) // as where a data directory has moved
	dir = filepath.Join(dir, "link")
	return append([]string{"bwrap", "--die-with-parent", "--unshare-pid", "--unshare-ipc", "--cap-drop", "ALL",
		"--ro-bind", "/usr", "/usr", "--symlink", "usr/bin", "/bin", "--symlink", "usr/lib", "/lib", "--symlink", "usr/lib64", "/lib64",
		"--ro-bind", "/etc", "/etc", "--ro-bind-try", "/no/such/file", "/no/such/file", "--ro-bind", "/dev/null", "/etc/passwd-", "--tmpfs", "/etc/ssl", "--remount-ro", "/etc/ssl",
		"--proc", "/proc", "--dev", "/dev", "--dev-bind-try", "/dev/kmsg", "/dev/kmsg", "--bind", filepath.Join(dir, "tmp"), "/tmp", "--bind", filepath.Join(dir, "work"), "/session",
		"--ro-bind", filepath.Join(dir, "work/input"), "/session/input", "--ro-bind", filepath.Join(dir, "work/input"), "/input",
		"--dir", "/made/for/it", "--chdir", "/session", "--unsetenv", "TOKEN", "--setenv", "LD_DEBUG_OUTPUT", "quiet"}, more...)
}

// start starts a process that prints to a file.
type start func(syscall.ProcAttr) (pid int, err error)

// environment is what the sandbox is given.
var environment = []string{"PATH=/no/such/directory:/usr/bin:/bin", "TOKEN=secret", "MINE=1"}

func directly(t testing.TB, command []string) (start, func() error) {
	s, err := New(Program{Command: command, Env: environment, Processes: 1000})
	require.NoError(t, err)
	return s.Start, s.Failure
}

func withBubblewrap(t testing.TB, command []string) (start, func() error) {
	path, err := exec.LookPath("bwrap")
	if err != nil {
		t.Skip("bubblewrap is not installed; .ci/run installs it")
	}
	return func(a syscall.ProcAttr) (int, error) {
		a.Env = environment
		return syscall.ForkExec(path, command, &a)
	}, func() error { return nil }
}

// run runs a command line to its end, and returns what it printed.
func run(t testing.TB, how func(testing.TB, []string) (start, func() error), command []string) (string, int, error) {
	t.Helper()
	printed, err := os.CreateTemp(t.TempDir(), "")
	require.NoError(t, err)
	defer printed.Close()
	null, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer null.Close()
	begin, failure := how(t, command)
	pid, err := begin(syscall.ProcAttr{Files: []uintptr{null.Fd(), printed.Fd(), printed.Fd()}, Sys: &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}})
	require.NoError(t, err)
	var status unix.WaitStatus
	for err = unix.EINTR; err == unix.EINTR; {
		_, err = unix.Wait4(pid, &status, 0, nil)
	}
	require.NoError(t, err)
	text, err := os.ReadFile(printed.Name())
	require.NoError(t, err)
	return string(text), status.ExitStatus(), failure()
}

// Each script prints one thing that a sandbox keeps from programs, or gives them.
var views = map[string]string{
	"file systems":      `grep -v ' /proc/' /proc/self/mountinfo | sed 's/^[^ ]* [^ ]* [^ ]* [^ ]* //; s/ - \([^ ]*\) .*/ \1/'`,
	"files":             `ls -A / /dev /dev/shm /etc/ssl /session /input /made; wc -c </etc/passwd-; ls -l /dev | grep ^l | sed 's/.*[0-9] //'`,
	"what is writable":  `for d in / /usr /usr/bin /etc /etc/ssl /proc /proc/irq /proc/bus /dev /dev/shm /tmp /session /session/input /input /made/for/it; do touch $d/new 2>/dev/null && echo $d; done; echo x 2>/dev/null >/etc/passwd- && echo passwd`,
	"devices":           `for d in null zero full random urandom tty kmsg; do head -c1 /dev/$d >/dev/null 2>&1 && echo $d; done; mknod /dev/new c 1 3 2>&1`,
	"processes":         `ps ax -o pid=,ppid= | grep -v " 2$"; kill -9 1; echo $$`,
	"namespaces":        `for n in /proc/self/ns/*; do test "$(readlink $n)" = "$(sed -n "s,^$n ,,p" /tmp/outer)" || echo $n; done`,
	"users":             `id; cat /proc/self/uid_map /proc/self/gid_map /proc/self/setgroups; stat -c %u:%g / /usr /tmp /dev/pts`,
	"capabilities":      `grep -E 'Cap(Inh|Prm|Eff|Amb)' /proc/self/status; chown 7 /tmp 2>&1; mount -t tmpfs x /tmp >/dev/null 2>&1 || echo no mounts`,
	"privileges":        `grep -E 'NoNewPrivs|Seccomp' /proc/self/status`,
	"session, terminal": `test "$(cut -d' ' -f6 /proc/self/stat)" = $$ && echo leads; cut -d' ' -f7 /proc/self/stat; cat /dev/tty 2>&1`,
	"environment":       `env | sort; pwd; umask`,
	"signals":           `grep -E 'Sig(Blk|Ign|Cgt)' /proc/self/status`,
	"limits":            `grep -v 'Max processes' /proc/self/limits`,
	// Without those of containers, which come and go.
	"network": `cut -d: -f1 /proc/net/dev | grep -v 'veth\|br-' | sort; grep -o '127.0.0.1' /proc/net/fib_trie | uniq;`,
}

// Promise 8: what keeps programs from what isn't theirs is as bubblewrap has it, or stricter.
func TestPromise8ASandboxIsAsBubblewrapMakesIt(t *testing.T) {
	see := func(t *testing.T, how func(testing.TB, []string) (start, func() error), options ...string) string {
		command := commandLine(t, options...)
		note(t, command)
		out, code, err := run(t, how, command)
		require.NoError(t, err)
		return fmt.Sprintf("%s(exit status %d)", out, code)
	}
	for name, script := range views {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, see(t, withBubblewrap, "--", "sh", "-c", script), see(t, directly, "--", "sh", "-c", script))
		})
	}
	t.Run("network of its own", func(t *testing.T) {
		script := views["network"] + views["namespaces"]
		assert.Equal(t, see(t, withBubblewrap, "--unshare-net", "--", "sh", "-c", script), see(t, directly, "--unshare-net", "--", "sh", "-c", script))
	})
}

// note writes the namespaces of this process to where the program finds them.
func note(t *testing.T, command []string) {
	var all strings.Builder
	links, err := filepath.Glob("/proc/self/ns/*")
	require.NoError(t, err)
	for _, link := range links {
		target, err := os.Readlink(link)
		require.NoError(t, err)
		fmt.Fprintln(&all, link, target)
	}
	for i, argument := range command {
		if argument == "/tmp" && command[i-2] == "--bind" {
			require.NoError(t, os.WriteFile(filepath.Join(command[i-1], "outer"), []byte(all.String()), 0o600))
		}
	}
}

// What bubblewrap leaves to others, or to luck.
func TestSandboxHasLimitsAndNoCapabilityToGainAndNoOthersFiles(t *testing.T) {
	left, err := unix.Open(os.DevNull, unix.O_RDONLY, 0) // as whoever starts a node may leave one
	require.NoError(t, err)
	defer unix.Close(left)
	for script, want := range map[string]string{
		`grep CapBnd /proc/self/status`:              "CapBnd:\t0000000000000000\n",
		`grep 'Max processes' /proc/self/limits`:     "Max processes             1000                 1000                 processes \n",
		`ls /proc/self/fd; readlink /proc/self/fd/0`: "0\n1\n2\n3\n/dev/null\n",
	} {
		out, _, err := run(t, directly, commandLine(t, "--", "sh", "-c", script))
		require.NoError(t, err)
		assert.Equal(t, want, out)
	}
}

// A node that is root can run these as nobody, too, which takes another way.
func TestAllOfThisForAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can become another user")
	}
	dir, err := os.MkdirTemp("", "sandbox")
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	require.NoError(t, os.Chmod(dir, 0o777))
	again := exec.Command("/proc/self/exe", "-test.run", "Sandbox|Program|Missing")
	again.Dir, again.Env = "/", append(os.Environ(), "TMPDIR="+dir, "HOME="+dir)
	again.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	out, err := again.CombinedOutput()
	assert.NoError(t, err, "%s", out)
}

func TestProgramsAreFoundAndEndAsElsewhere(t *testing.T) {
	script := func(name, text string) string {
		return "printf '" + text + `' >` + name + "; chmod +x " + name + "; exec ./" + name + " a"
	}
	for name, c := range map[string]struct {
		argv []string
		out  string
		code int
		err  string
	}{
		"by its name":          {[]string{"echo", "found"}, "found\n", 0, ""},
		"exit status":          {[]string{"sh", "-c", "exit 126"}, "", 126, ""},
		"signal":               {[]string{"sh", "-c", "kill -SEGV $$"}, "", 139, ""},
		"not found":            {[]string{"no-such-program"}, "", 126, "no-such-program: no such file or directory"},
		"not there":            {[]string{"/no/such"}, "", 126, "/no/such: no such file or directory"},
		"not executable":       {[]string{"/etc/passwd"}, "", 126, "/etc/passwd: permission denied"},
		"a script":             {[]string{"sh", "-c", script("s", `#!/bin/echo ran\n`)}, "ran ./s a\n", 0, ""},
		"zombies are reaped":   {[]string{"sh", "-c", "(sleep 0 & exec true); while ps ax -o stat= | grep -q Z; do sleep 0.01; done"}, "", 0, ""},
		"many processes ended": {[]string{"sh", "-c", "setsid sleep 600 & exit 7"}, "", 7, ""},
	} {
		t.Run(name, func(t *testing.T) {
			out, code, err := run(t, directly, commandLine(t, append([]string{"--"}, c.argv...)...))
			assert.Equal(t, c.out, out)
			assert.Equal(t, c.code, code)
			if c.err == "" {
				assert.NoError(t, err)
			} else {
				assert.EqualError(t, err, c.err)
			}
		})
	}
}

// Promise 8: a program can't change what runs outside of its sandbox.
func TestPromise8NobodyChangesTheExecutable(t *testing.T) {
	file, err := inMemory([]byte("content"))
	require.NoError(t, err)
	defer unix.Close(file)
	again, err := os.OpenFile(descriptor(file), os.O_RDWR, 0)
	require.NoError(t, err)
	defer again.Close()
	_, err = again.Write([]byte("other"))
	assert.ErrorIs(t, err, unix.EPERM)
	assert.ErrorIs(t, again.Truncate(0), unix.EPERM)
}

// Promise 8: what says that a program was not started, so that it is started anew, is none of the
// program's business.
func TestPromise8AProgramCannotSpeakForItsSandbox(t *testing.T) {
	failed := `\000\020\100\000\000\000\000\000\001\000\000\000\000\000\000\000` // the first call, for want of permission
	out, code, err := run(t, directly, commandLine(t, "--", "sh", "-c", "(printf '"+failed+"' >/proc/1/fd/3) 2>/dev/null; cat /proc/1/exe 2>/dev/null | wc -c"))
	assert.NoError(t, err)
	assert.Zero(t, code)
	assert.Equal(t, "0\n", out)
}

// Promise 8: a program leaves links in its directory, and the next one's directory is made there.
func TestPromise8DirectoriesAreMadeWithinTheSandbox(t *testing.T) {
	outside := t.TempDir()
	command := commandLine(t, "--dir", "/session/link/made", "--", "sh", "-c", "exit 0")
	for i, argument := range command {
		if argument == "/session" && command[i-2] == "--bind" {
			require.NoError(t, os.Symlink(machine+outside, filepath.Join(command[i-1], "link")))
		}
	}
	_, _, _ = run(t, directly, command) // whether it runs or not
	entries, err := os.ReadDir(outside)
	require.NoError(t, err)
	assert.Empty(t, entries)
}

// Promise 8: a sandbox is made whole or not at all. Only what is told here may fail.
func TestPromise8WhatFailsRefusesTheSandbox(t *testing.T) {
	harmless := map[uint64]string{
		unix.SYS_MKDIRAT: "it is there", unix.SYS_MKNODAT: "it is there", unix.SYS_FACCESSAT: "not every machine has it",
		unix.SYS_PRLIMIT64: "there is a lower limit already", unix.SYS_EXECVE: "the program is elsewhere", onlyAfter: "see execute",
	}
	b := &builder{Program: Program{Command: commandLine(t, "--unshare-net", "--", "true"), Processes: 1}, made: map[string]bool{}, env: map[string]string{}}
	require.NoError(t, b.read(b.Command[1:]))
	b.build(true)
	for i, c := range b.calls {
		if c.Else != 0 && harmless[c.Number] == "" && !(c.Number == unix.SYS_PRCTL && c.Arguments[0] == unix.PR_CAPBSET_READ) {
			t.Errorf("call %d may fail: number %d, %v", i, c.Number, c.Arguments)
		}
	}
}

// A script without #! is run by a shell, as execvp has it.
func TestProgramsWithoutAnInterpreterAreScripts(t *testing.T) {
	command := commandLine(t, "--", "/tmp/s", "one")
	for i, argument := range command {
		if argument == "/tmp" && command[i-2] == "--bind" {
			require.NoError(t, os.WriteFile(filepath.Join(command[i-1], "s"), []byte("echo $1\n"), 0o700))
		}
	}
	out, _, err := run(t, directly, command)
	require.NoError(t, err)
	assert.Equal(t, "one\n", out)
}

func TestMissingDirectoryAndUnknownOptionAreForBubblewrap(t *testing.T) {
	for _, options := range [][]string{{"--bind", "/no/such", "/tmp"}, {"--seccomp", "7"}, {"--cap-drop", "CAP_KILL"}, {"--chdir"}, {"--"}, {"--dir", "relative"}} {
		_, err := New(Program{Command: commandLine(t, options...)})
		assert.ErrorIs(t, err, ErrNotMade, "%q", options)
	}
	_, _, err := run(t, directly, commandLine(t, "--chdir", "/no/such", "--", "true"))
	assert.ErrorIs(t, err, ErrNotMade)
	assert.ErrorContains(t, err, "change to /no/such: no such file or directory")
}

// BenchmarkTrue is a program that does nothing, with all that is spent for it by this process
// and by those that it starts.
func BenchmarkTrue(b *testing.B) {
	require.NoError(b, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)) // bubblewrap leaves a process behind
	for name, how := range map[string]func(testing.TB, []string) (start, func() error){"direct": directly, "bubblewrap": withBubblewrap} {
		b.Run(name, func(b *testing.B) {
			command := commandLine(b, "--", "true")
			began := cpu()
			for b.Loop() {
				_, _, err := run(b, how, command)
				require.NoError(b, err)
				for err = nil; err != unix.ECHILD; {
					_, err = unix.Wait4(-1, nil, 0, nil)
				}
			}
			b.ReportMetric(float64((cpu()-began).Microseconds())/float64(b.N), "µs-cpu/op")
		})
	}
}

// cpu is the processor time that this process has taken, and those that it has waited for.
func cpu() (sum time.Duration) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var used unix.Rusage
		_ = unix.Getrusage(who, &used)
		sum += time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	return sum
}
