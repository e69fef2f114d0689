//go:build linux

package procs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startForking runs Python code whose fork stays in state D until its child has opened the gate, a FIFO.
func startForking(t *testing.T, code string) (pid int, gate string) {
	gate = filepath.Join(t.TempDir(), "gate")
	require.NoError(t, syscall.Mkfifo(gate, 0o600))
	parent := exec.Command("/usr/bin/python3", "-c", "import ctypes, os, sys; gate = sys.argv[1]\n"+code, gate)
	require.NoError(t, parent.Start())
	pid = parent.Process.Pid
	t.Cleanup(func() {
		for _, pid := range append(Children(pid), pid) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		_ = parent.Wait() // it was killed
	})
	require.Eventually(t, func() bool { return len(Children(pid)) > 0 && anyThread(pid, "D") }, time.Minute, time.Millisecond)
	return pid, gate
}

func TestPromise24FreezeWaitsForAProcessThatIsInTheMiddleOfAFork(t *testing.T) {
	const clone = "if ctypes.CDLL(None).syscall(%d, %d, 0, 0, 0, 0) == 0: open(gate); os._exit(0)"
	pid, gate := startForking(t, fmt.Sprintf(clone, syscall.SYS_CLONE, syscall.CLONE_VFORK|int(syscall.SIGCHLD)))
	lists := 0
	Freeze(func() []int {
		if lists++; lists == 3 {
			require.NoError(t, os.WriteFile(gate, nil, 0o600))
		}
		return []int{pid}
	})
	assert.True(t, anyThread(pid, "T"), "the last list was made before the fork had ended")
}

func TestFreezeDoesNotWaitForTheParentOfAVfork(t *testing.T) {
	pid, _ := startForking(t, `os.posix_spawnp("true", ["true"], {}, file_actions=[(os.POSIX_SPAWN_OPEN, 0, gate, os.O_RDONLY, 0)])`)
	lists := 0
	Freeze(func() []int {
		lists++
		return append([]int{pid}, Children(pid)...)
	})
	assert.Less(t, lists, 50, "it has waited until its timeout")
}
