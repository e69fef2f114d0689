package work

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// runScript performs an attempt with writable volumes, whose program is a script that starts in the work directory.
func runScript(t *testing.T, script string, volumes ...string) (done despatch.Completion, work string) {
	t.Helper()
	d := executortest.Despatch("a", nil)
	d.Sequence[0].Run.Executable = []byte(`{"environment": {"STARLING_VOLUMES_IN": "/work"}}`)
	for _, path := range volumes {
		d.Sequence[0].Run.Volumes = append(d.Sequence[0].Run.Volumes, despatch.Volume{Path: path, Mode: despatch.ReadWrite})
	}
	done = perform(t, newArea(t), d, func(a *Attempt) {
		work = a.Dir.Work()
		program := exec.Command("sh", "-ec", script)
		program.Dir = work
		require.NoError(t, program.Run())
	})
	return done, work
}

func TestAnAbsoluteLinkStillLeadsToItsFile(t *testing.T) {
	for name, script := range map[string]string{
		"up from a link":           "mkdir -p runs/7; echo right >runs/a; ln -s runs/7 latest; ln -s /output/latest/../a link",
		"up from a volume":         "echo right >a; ln -s /work/../output/a link",
		"through a mirror":         "echo right >a; ln -s /work/output/a link",
		"where no mirror was made": "mkdir ../work/output; echo right >../work/output/a; ln -s /work/output/a link",
	} {
		_, work := runScript(t, "cd output; echo wrong >a; "+script, "/work", "/output")
		content, err := os.ReadFile(filepath.Join(work, "output/link"))
		assert.NoError(t, err, name)
		assert.Equal(t, "right\n", string(content), name)
	}
}

// In the job, ".." of the root is the root. Among the results it would lead outside.
func TestALinkThatClimbsAboveTheRootStillLeadsToItsFile(t *testing.T) {
	for target, want := range map[string]string{
		"../../output/f": "f", "../../../work/g": "../work/g", "./../../output/f": "f",
		"../output/f": "../output/f", "../../etc/passwd": "../../etc/passwd", "../..": "../..",
	} {
		_, work := runScript(t, "touch output/f work/g; ln -s "+target+" output/up", "/work", "/output")
		got, err := os.Readlink(filepath.Join(work, "output/up"))
		require.NoError(t, err)
		assert.Equal(t, want, got, target)
	}
}

func TestAJobFailsThatMovesAVolumeOutOfItsResults(t *testing.T) {
	done, _ := runScript(t, "echo 1 >data/out/a; mv data done", "/data/out")
	assert.Contains(t, outcome(done), `"data/out": the program has moved or removed the directory around it`)

	done, _ = runScript(t, "echo 1 >top/data/out/a; mv top/data top/done", "/top", "/top/data/out")
	assert.Equal(t, "COMPLETED", outcome(done))
	assert.Equal(t, []string{"top/done/out/a"}, names(done))
}

// obeyModes takes root's right to ignore modes from the test's thread.
func obeyModes(t *testing.T) {
	t.Helper()
	runtime.LockOSThread() // the thread ends with the test
	header, sets := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, [2]unix.CapUserData{}
	require.NoError(t, unix.Capget(&header, &sets[0]))
	sets[0].Effective = 0
	require.NoError(t, unix.Capset(&header, &sets[0]))
}

func TestResultsInALockedDirectoryAreKeptAndCounted(t *testing.T) {
	obeyModes(t)
	done, _ := runScript(t, "echo 1 >out/a; chmod 644 .", "/out")
	assert.Equal(t, "COMPLETED", outcome(done))
	assert.Equal(t, []string{"out/a"}, names(done))

	done, _ = runScript(t, "truncate -s 100G out/a; chmod 644 .", "/out")
	require.NotNil(t, done.Failure)
	assert.Equal(t, executor.CodeSpace, done.Failure.Code)
}
