//go:build linux

package join

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/shell"
)

// In these tests the job's program is process 2 of its sandbox.

func TestAShellSharesItsJobsNamespacesUserAndFiles(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		const identity = `readlink ns/*; grep -E '^(Uid|Gid|Groups):' status; cat mountinfo cgroup`
		assert.Equal(j, j.output(sh("cd /proc/2; "+identity)), j.output(sh("cd /proc/$$; "+identity)))
		assert.Equal(j, "/session\nM31\n", j.output(sh("pwd; cat result")))
	})
}

func TestPromise8AShellSeesNoFilesOrProcessesOfTheMachine(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		assert.Equal(j, "/proc/1 /proc/2 /proc/3, parent 0\n", j.output(sh(`set /proc/[0-9]*; echo "$*, parent $PPID"`)))
		assert.Empty(j, j.output(sh(`for root in / /.. ../.. /proc/self/root /proc/1/root; do
			if test -e $root`+j.TempDir()+`; then echo $root; fi; done`)))
	})
}

func TestPromise8AShellHasNoPrivileges(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		assert.Equal(j, strings.Repeat("0000000000000000\n", 5), j.output(sh("grep ^Cap /proc/self/status | cut -f2")))
		assert.Equal(j, "NoNewPrivs:\t1\n", j.output(sh("grep NoNewPrivs /proc/self/status")))
	})
}

// A batch system may leave files open in the shim that it starts.
func TestPromise8AShellInheritsOnlyItsStandardStreams(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		j.leaked = j.open(j.TempDir())
		assert.Equal(j, "0\n1\n2\n", j.output(sh("ls /proc/$$/fd; :")))
	})
}

// A job can replace its working directory with a link, which is followed before exec closes any file.
func TestPromise8AShellDoesNotStartInADirectoryOfTheMachine(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		j.leaked = j.open(j.TempDir())
		for _, fd := range []int{TargetFD, TargetFD + 1} {
			j.spec.Cwd = fmt.Sprint("/proc/self/fd/", fd)
			_, _, err := j.try(command("true"))
			assert.ErrorContains(j, err, "change to "+j.spec.Cwd)
		}
	})
}

func TestPromise8AShellDoesNotRunTheShimsProgram(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		assert.Equal(j, j.output(command("env", "--version")), j.output(command("/proc/self/exe", "--version")))
	})
}

func TestPromise8AShellIsRefusedOutsideTheSandbox(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		// Under root, this process has mounts of its own, which show the whole machine.
		j.target, j.spec.Cwd = j.open(fmt.Sprint("/proc/", j.bwrap.Process.Pid)), "/"
		_, _, err := j.try(command("true"))
		assert.EqualError(j, err, "the job's sandbox can't be found")
	})
}

func TestAShellHasOnlyItsJobsEnvironment(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		assert.Equal(j, "PATH=/usr/bin:/bin\n", j.output(command("env")))
	})
}

func TestAShellHasItsJobsLimits(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		j.spec.Nice, j.spec.Limits = new(19), map[int]unix.Rlimit{unix.RLIMIT_NOFILE: {Cur: 50, Max: 60}}
		assert.Equal(j, "50\n60\n19\n", j.output(sh("ulimit -Sn; ulimit -Hn; nice")))
	})
}

func TestAShellNeitherBlocksNorIgnoresSignals(t *testing.T) {
	signal.Ignore(syscall.SIGHUP) // as under nohup
	defer signal.Reset(syscall.SIGHUP)
	inEachSandbox(t, func(j *job) {
		assert.Equal(j, "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n", j.output(command("grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status")))
	})
}

func TestAShellsTerminalIsInTheSandbox(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		r := sh("tty; stty size </dev/tty; echo $TERM; ls /proc/$$/fd; :")
		r.Terminal = &shell.Terminal{Type: "vt100", Size: shell.Size{Rows: 24, Columns: 80}}
		assert.Equal(j, []string{"/dev/pts/0", "24", "80", "vt100", "0", "1", "2"}, strings.Fields(j.output(r)))
	})
}

func TestAShellReportsHowItsCommandEnded(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		for want, r := range map[int]shell.Request{3: sh("exit 3"), 126: command("./result"), 127: command("a=b"), 137: sh("kill -9 $$")} {
			_, code, err := j.try(r)
			require.NoError(j, err)
			assert.Equal(j, want, code, r.Args)
		}
	})
}

func TestAShellEndsWithItsClient(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		ctx, leave := context.WithCancel(j.Context())
		defer leave()
		_, err := j.run(ctx, shell.Command{Request: sh("echo $$ >pid; echo; exec sleep 3600"), Stdout: onOutput(leave), Stderr: os.Stderr})
		assert.ErrorIs(j, err, context.Canceled)
		assert.Equal(j, "gone\n", j.output(sh("test -e /proc/$(cat pid) || echo gone")))
	})
}

func TestAShellEndsWithItsJob(t *testing.T) {
	inEachSandbox(t, func(j *job) {
		_, err := j.run(j.Context(), shell.Command{Request: sh("echo; exec sleep 3600"), Stdout: onOutput(j.kill), Stderr: os.Stderr})
		assert.EqualError(j, err, shell.ErrJobEnded.Error())
		_, _, err = j.try(command("true"))
		assert.ErrorContains(j, err, "the job can't be entered")
	})
}
