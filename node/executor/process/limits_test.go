//go:build linux

package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// sandboxes runs a test in bubblewrap, also in one that can't size a tmpfs.
func sandboxes(t *testing.T, test func(t *testing.T, b *Backend)) {
	for name, change := range map[string]func(*sandbox){
		"bubblewrap":     func(*sandbox) {},
		"old bubblewrap": func(s *sandbox) { s.sized = false },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBackend(t, t.TempDir(), sandboxed(t))
			change(b.sandbox)
			test(t, b)
		})
	}
}

func TestPromise14NoStepIsKilledForTheSizeOfAFile(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`truncate -s 3G $TMPDIR/cube; stat -c %s $TMPDIR/cube`))
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.Equal(t, fmt.Sprintln(3<<30), content(t, done, "stdout"))
	})
}

func TestPromise14AStepThatWritesTooMuchFailsTheSession(t *testing.T) {
	for _, step := range []string{"truncate -s 2G cube", "fallocate -l 2G $TMPDIR/cube"} {
		modes(t, func(t *testing.T, b *Backend) {
			done := run(t, b, shellLine(step+"; echo the script goes on"))
			require.NotNil(t, done.Failure, step)
			assert.Equal(t, executor.CodeSpace, done.Failure.Code)
			assert.Contains(t, done.Failure.Message, "book at least 2 GiB (starling run --storage 2)")
		})
	}
}

func TestTheSandboxHasNoUnboundedFileSystemInMemory(t *testing.T) {
	sandboxes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`touch /dev/shm/a /a /dev/a; echo >/dev/null; for d in / /dev/shm; do echo $(($(stat -fc '%b * %S' $d) >> 20)); done`))
		assert.Equal(t, "touch: cannot touch '/dev/a': Read-only file system\n", strings.NewReplacer("‘", "'", "’", "'").Replace(content(t, done, "stderr")))
		if b.sandbox.sized {
			assert.Equal(t, "1025\n1025\n", content(t, done, "stdout"), "MiB")
		}
	})
}

func TestFilesInMemoryCountAsMemory(t *testing.T) {
	sandboxes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`fallocate -l 520M /dev/shm/a; fallocate -l 520M /b; exec sleep 20`))
		require.NotNil(t, done.Failure)
		assert.Contains(t, done.Failure.Message, "more than its 1 GiB of memory")
	})
}

func TestSharedMemoryCountsOnce(t *testing.T) {
	const touch = `import mmap, os, sys, time
file = os.open("/dev/shm/a", os.O_RDWR | os.O_CREAT) if sys.argv[1] == "file" else -1
size = int(sys.argv[2]) << 20
if file >= 0: os.ftruncate(file, size)
m = mmap.mmap(file, size)
m[::4096] = bytes(size >> 12)
time.sleep(int(sys.argv[3]))`
	mapped := func(args ...string) *despatch.Failure {
		command := executortest.Command(append([]string{"python3", "-c", touch}, args...)...)
		return run(t, newBackend(t, t.TempDir(), sandboxed(t)), executortest.Despatch("a", command)).Failure
	}
	assert.Nil(t, mapped("file", "600", "1"))
	failure := mapped("anonymous", "1100", "20")
	require.NotNil(t, failure)
	assert.Contains(t, failure.Message, "more than its 1 GiB of memory")
}

// oneCore is a despatch of a script that has booked one core.
func oneCore(ref, script string) *despatch.Despatch {
	d := executortest.Despatch(ref, executortest.Command("/bin/sh", "-c", script))
	d.Resources.Cores = 1
	return d
}

// By a cgroup where this process may make them, and by affinity elsewhere.
func TestAProgramGetsNoMoreCPUThanItHasBooked(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		t.Logf("cgroup: %q", b.cgroup)
		done := run(t, b, oneCore("a", `for n in 1 2 3 4; do timeout 1 sh -c 'while :; do :; done' & done; wait`))
		seconds := map[string]float64{}
		for _, r := range done.Resources {
			var amount float64
			_, _ = fmt.Sscan(string(r.Amount), &amount)
			seconds[r.Name] = amount
		}
		require.Positive(t, seconds["cpu-seconds"])
		assert.Less(t, seconds["cpu-seconds"], seconds["core-seconds"]+0.25) // a quota holds for periods of 0.1 s
	})
}

const countCPUs = `env -u OMP_NUM_THREADS nproc`

func TestAProgramThatWidensItsAffinityIsPinnedAgain(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		b.cgroup = ""
		d := oneCore("a", countCPUs+`; taskset -pc 0-1023 $$ >/dev/null; until [ $(`+countCPUs+`) = 1 ]; do :; done`)
		d.WalltimeSeconds = 30
		done := run(t, b, d)
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.Equal(t, "1\n", content(t, done, "stdout"))
	})
}

func TestProgramsArePinnedToDifferentCPUs(t *testing.T) {
	b := newBackend(t, t.TempDir(), sandboxOff)
	b.cgroup = ""
	const own = `grep Cpus_allowed_list /proc/self/status | cut -f2`
	ctx, stop := context.WithCancel(t.Context())
	var first sync.WaitGroup
	defer first.Wait()
	defer stop()
	first.Go(func() {
		_, _ = b.Run(ctx, oneCore("a", own+` >cpu; echo $$ >main; exec sleep 600`), func(despatch.Update) {})
	})
	started(t, b, "main")
	taken, err := os.ReadFile(filepath.Join(b.Root, "session-of-a.1", "work", "cpu"))
	require.NoError(t, err)
	for i := range 10 {
		got := content(t, run(t, b, oneCore(fmt.Sprint("b", i), own)), "stdout")
		assert.Equal(t, runtime.NumCPU() == 1, got == string(taken), "%q beside %q", got, taken)
	}
}

func TestNoSpaceIsTriedAgainOnlyIfTheDiskLacksRoom(t *testing.T) {
	const moreThanAnyDisk = 1 << 30 // GiB
	for storage, retry := range map[int64]bool{1: false, moreThanAnyDisk: true} {
		d := shellLine("echo a | cat >/dev/full")
		d.Resources.Storage = storage
		done := run(t, newBackend(t, t.TempDir(), sandboxOff), d)
		require.NotNil(t, done.Failure)
		assert.Equal(t, executor.CodeSpace, done.Failure.Code)
		assert.Equal(t, retry, done.Failure.Retry, done.Failure.Message)
	}
}

func TestAStopForFullStorageIsKnownAfterARestart(t *testing.T) {
	b, d := newBackend(t, t.TempDir(), sandboxOff), shellLine("truncate -s 1T big; sleep 600")
	before := run(t, b, d)
	assert.Contains(t, before.Failure.Message, "its storage is full")
	assert.Equal(t, before.Failure, run(t, b, d).Failure)
}
