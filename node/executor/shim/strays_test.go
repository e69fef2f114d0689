//go:build linux

package shim

import (
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each running job holds a thread. Allocations stand for the files that are read.
func TestListingTheShimsChildrenCostsTheSameWithManyThreads(t *testing.T) {
	s := newServer(nil)
	defer close(s.births)
	child := exec.Command("sleep", "600")
	require.NoError(t, s.onForkThread(child.Start))
	defer child.Wait()
	defer child.Process.Kill()

	const threads = 100
	locked := make(chan struct{})
	for range threads {
		go func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked <- struct{}{}
			<-t.Context().Done()
		}()
		<-locked
	}
	assert.Equal(t, []int{child.Process.Pid}, s.children())
	assert.Less(t, testing.AllocsPerRun(3, func() { s.children() }), float64(threads))
}

// If that srun were killed with machine 0's program, the other machines couldn't write why they have ended.
func TestTheSrunOfTheOtherMachinesIsNoStray(t *testing.T) {
	s := newServer(nil)
	defer close(s.births)
	var pids []int
	for range 2 {
		child := exec.Command("sleep", "600")
		require.NoError(t, s.onForkThread(child.Start))
		defer child.Wait()
		defer child.Process.Kill()
		pids = append(pids, child.Process.Pid)
	}
	j := &job{pid: -1}
	s.inherited, s.mains[j.pid] = pids[:1], j
	assert.Equal(t, pids[1:], s.straysOf(j))
}
