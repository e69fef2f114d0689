//go:build linux

package process

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// rootSandbox is for tests of what differs under an executor that is root.
func rootSandbox(t *testing.T) func(*Options) {
	if os.Getuid() != 0 {
		t.Skip("only root can start such an executor")
	}
	return sandboxed(t)
}

// privateBubblewrap puts a copy first in PATH, so that a test that fails can't damage the system's.
func privateBubblewrap(t *testing.T) string {
	system, err := exec.LookPath("bwrap")
	require.NoError(t, err)
	private := filepath.Join(t.TempDir(), "bwrap")
	require.NoError(t, exec.Command("install", "-m", "755", system, private).Run())
	t.Setenv("PATH", filepath.Dir(private)+":"+os.Getenv("PATH"))
	return private
}

func assertCannotChange(t *testing.T, b *Backend, bwrap string) {
	done := run(t, b, shellLine(`test "$(readlink /proc/1/exe)" = `+bwrap+` && chmod 777 /proc/1/exe`))
	assert.Contains(t, content(t, done, "stderr"), "Read-only file system")
	info, err := os.Stat(bwrap)
	require.NoError(t, err)
	assert.EqualValues(t, 0o755, info.Mode())
}

func TestPromise8ProgramsOfRootCannotChangeBubblewrap(t *testing.T) {
	sandbox := rootSandbox(t)
	bwrap := privateBubblewrap(t)
	assertCannotChange(t, newBackend(t, t.TempDir(), sandbox), bwrap)
	assert.NoError(t, os.Remove(bwrap), "nothing is mounted on the machine")
}

func TestRootHasASandboxWithoutUserNamespaces(t *testing.T) {
	sandbox := rootSandbox(t)
	bwrap := privateBubblewrap(t)
	var log bytes.Buffer
	b := newBackend(t, t.TempDir(), sandbox, func(o *Options) {
		o.Shim = append([]string{"/bin/sh", "-c", `case "$*" in *"unroot 65534"*) exit 1; esac; exec "$@"`, "sh"}, o.Shim...)
		o.Logger = slog.New(slog.NewTextHandler(&log, nil))
	})
	assert.Contains(t, log.String(), "programs have uid 0")
	assertCannotChange(t, b, bwrap)
}

// The devices are the machine's, so the test looks at their mounts and doesn't try to change one.
func TestPromise8ProgramsOfRootHaveDevicesOnReadOnlyMounts(t *testing.T) {
	b := newBackend(t, t.TempDir(), rootSandbox(t))
	done := run(t, b, shellLine(`echo >/dev/null && grep -cE ' /dev/(null|zero|urandom|tty) ro,' /proc/self/mountinfo
		grep mnt_id /proc/self/fdinfo/0 | cut -f2 >stdin-mount`))
	assert.Equal(t, "4\n", content(t, done, "stdout"))
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	require.NoError(t, err)
	assert.NotRegexp(t, `(?m)^`+strings.TrimSpace(content(t, done, "stdin-mount"))+` \S+ \S+ \S+ /dev`, string(mounts))
}

// As after `sudo starling serve` in a user's home.
func TestRootsDataMayBeInAnotherUsersPrivateDirectory(t *testing.T) {
	sandbox, private := rootSandbox(t), t.TempDir()
	require.NoError(t, os.Chmod(private, 0o700))
	require.NoError(t, os.Chown(private, 1234, 1234))
	b := newBackend(t, filepath.Join(private, "work"), sandbox)
	assert.Equal(t, "65534\n65534\n", content(t, run(t, b, shellLine(`id -u >ids; id -g >>ids`)), "ids"))
}

func TestProgramsUnpackArchivesOfOtherUsers(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxed(t))
	done := run(t, b, shellLine(`echo M31 >/tmp/name && tar cf /tmp/a.tar --owner 1234 --group 1234 -C /tmp name && tar xf /tmp/a.tar && test -O name`))
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, "M31\n", content(t, done, "name"))
}

func TestVariablesOfGosRuntimeReachOnlyTheProgram(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxed(t), func(o *Options) { o.Environment = map[string]string{"GOMEMLIMIT": "plenty"} })
	assert.Equal(t, "plenty\n", content(t, run(t, b, shellLine(`echo $GOMEMLIMIT`)), "stdout"))
}

// Ubuntu's AppArmor lets a program without a profile make namespaces, and denies it all capabilities in them.
func TestSeveralMachinesAreOfferedOnlyIfAPrivateNetworkCanBeMade(t *testing.T) {
	var log bytes.Buffer
	b := newBackend(t, t.TempDir(), rootSandbox(t), func(o *Options) {
		o.Gang.Networks, o.Logger = []string{"127.0.0.0/8"}, slog.New(slog.NewTextHandler(&log, nil))
	})
	fabric, err := b.Fabric()
	require.NoError(t, err)
	assert.NotNil(t, fabric, log.String())

	b.Options.Shim = append([]string{"setpriv", "--inh-caps=-all", "--ambient-caps=-all", "--bounding-set=-all"}, b.Options.Shim...)
	fabric, err = b.Fabric()
	require.NoError(t, err, "jobs on one machine still run")
	assert.Nil(t, fabric)
	assert.Contains(t, log.String(), "can't create the job's private network: operation not permitted")
}

func TestPromise8ProgramsOfRootHaveAUserNamespaceAndNoDescriptorOfIt(t *testing.T) {
	b := newBackend(t, t.TempDir(), rootSandbox(t), func(o *Options) {
		o.Shim = append([]string{"/bin/sh", "-c", `case "$*" in *unroot*--chdir*) exit 1; esac; exec "$@"`, "sh"}, o.Shim...) // the shim does it itself
	})
	said := strings.Fields(content(t, run(t, b, shellLine(`id -u; ls /proc/$$/fd; readlink /proc/$$/ns/user`)), "stdout"))
	own, err := os.Readlink("/proc/self/ns/user")
	require.NoError(t, err)
	require.Len(t, said, 5)
	assert.Equal(t, []string{"65534", "0", "1", "2"}, said[:4])
	assert.NotEqual(t, own, said[4])
}
