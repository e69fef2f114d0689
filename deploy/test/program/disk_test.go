package program

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// smallDisk mounts a file system of some MiB for the test.
func smallDisk(t *testing.T, mib string) string {
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, os.Mkdir(dir, 0o700))
	if err := syscall.Mount("starling-test", dir, "tmpfs", 0, "size="+mib+"m"); err != nil {
		t.Skipf("a small file system can't be mounted here (only root may): %v", err)
	}
	t.Cleanup(func() { assert.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return dir
}

// fill writes a file until the disk is full.
func fill(t *testing.T, path string) {
	file, err := os.Create(path)
	require.NoError(t, err)
	defer file.Close()
	for block := make([]byte, 4096); err == nil; {
		_, err = file.Write(block)
	}
	require.True(t, errors.Is(err, syscall.ENOSPC), "%v", err)
}

// findsTheDiskFull waits until a node has found out that its disk is full, and
// returns how it refuses. What it is asked for meanwhile is more than it has: an
// answer that the disk still had room for then holds nothing.
func (n *Node) findsTheDiskFull() (refused answer) {
	n.t.Helper()
	eventually(n.t, "an answer 503", func() bool {
		refused = n.do("POST", "/requests", work{pause: 0.01, cores: 1000}.request())
		return refused.Status == 503
	})
	return refused
}

// Promise 2: on a full disk new answers stop with 503 and say why, and reads go on.
// Killed there, the node comes back when there is room, and nothing that was accepted is
// lost: neither what went on meanwhile nor what ended.
func TestPromise2AFullDiskStopsAnswersAndLosesNothing(t *testing.T) {
	t.Parallel()
	disk := smallDisk(t, "24")
	n, g := newNode(t, filepath.Join(disk, "data")), newGate(t)
	n.Start()
	// Its result has a block already. Otherwise the program would print an error, and output that is lost fails a job.
	running := n.accept(work{command: append([]string{"sh", "-c", `echo >result.txt && exec "$@"`, "sh"}, g.program()...)})
	g.began(1)
	n.await(running, "RUNNING")
	offered := n.ask(work{pause: 0.01}).Offers[0].Meta.UUID

	filler := filepath.Join(disk, "filler")
	fill(t, filler)
	refused := n.findsTheDiskFull()
	assert.Equal(t, "application/problem+json", refused.Header.Get("Content-Type"))
	assert.NotEmpty(t, refused.Header.Get("Retry-After"))
	assert.Contains(t, string(refused.Body), "no space left on device")
	assert.Contains(t, string(refused.Body), "Accepted jobs are safe")
	assert.Equal(t, 503, n.setPhase(offered, "ACCEPTED").Status)
	assert.Equal(t, 503, n.do("POST", "/direct", work{pause: 0.01}.request()).Status)
	for range 30 { // while it tries whether there is room again, every second
		require.Equal(t, 503, n.do("GET", "/readyz", nil).Status, "what has room for a little is full still")
		time.Sleep(50 * time.Millisecond)
	}
	assert.Contains(t, string(n.do("GET", "/readyz", nil).Body), "no space left on device")
	assert.Equal(t, 200, n.do("GET", "/healthz", nil).Status)
	for _, path := range []string{"/sessions", "/sessions/" + running, "/history", "/accounts", "/federation/nodes", "/metrics"} {
		assert.Equal(t, 200, n.do("GET", path, nil).Status, "reads go on: %s", path)
	}
	g.Open()
	eventually(t, "the program to end", func() bool { return g.count("ended") == 1 && g.waiting() == 0 })
	assert.Equal(t, "RUNNING", n.session(running).Phase, "nothing is told that isn't durable")

	n.Kill()
	require.NoError(t, os.Remove(filler))
	n.Start()
	require.Equal(t, 200, n.setPhase(offered, "ACCEPTED").Status, "an offer that had not expired")
	n.await(offered, "COMPLETED")
	n.await(running, "COMPLETED")
	n.settled()
}

func TestPromise2AProgramThatEndsOnAFullDiskRunsOnceAndCompletes(t *testing.T) {
	t.Parallel()
	for _, killed := range []bool{false, true} {
		disk := smallDisk(t, "24")
		n, g := newNode(t, filepath.Join(disk, "data")), newGate(t)
		n.Start()
		// The list of its results needs more room than its end gives back. It prints nothing: output that is lost fails a job.
		id := n.accept(work{command: append([]string{"sh", "-c", `seq 1000 | xargs touch && exec "$@" 2>/dev/null`, "sh"}, g.program()...)})
		g.began(1)
		n.await(id, "RUNNING")
		filler := filepath.Join(disk, "filler")
		fill(t, filler)
		if killed {
			n.Kill()
		}
		g.Open()
		eventually(t, "the program to end", func() bool { return g.count("ended") == 1 && g.waiting() == 0 })
		if !killed {
			eventually(t, "a try at listing the results", func() bool {
				found, _ := filepath.Glob(filepath.Join(n.Data, "work", id+".*", "manifest"))
				sandboxed, _ := filepath.Glob(filepath.Join(n.Data, "shared/jobs/*", id+".*", "manifest"))
				return len(found)+len(sandboxed) > 0
			})
			n.findsTheDiskFull()
		}
		require.NoError(t, os.Remove(filler))
		if killed {
			n.Start()
		}
		n.await(id, "COMPLETED")
		assert.Equal(t, 1, g.count("ended"))
		assert.Equal(t, 200, n.do("GET", "/sessions/"+id+"/files/1000", nil).Status)
	}
}
