package slurm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// startBuiltIn starts a node with its own executor, as the manual does. The key says where jobs run.
func startBuiltIn(t *testing.T, key, bubblewrap string) *site {
	home, cluster := t.TempDir(), slurmtest.Start(t)
	program := filepath.Join(home, "starling")
	require.NoError(t, launch.Build(t.Context(), program))
	node, err := launch.NewNode(program, "jodrell", filepath.Join(home, "node"), "--executors", "slurm",
		"--set", key, "--set", "executor.slurm.config="+cluster.Config,
		"--set", "executor.process.bubblewrap="+bubblewrap)
	require.NoError(t, err)
	require.NoError(t, node.Start())
	t.Cleanup(func() { assert.NoError(t, node.Stop(time.Minute)) })
	require.NoError(t, node.Ready(t.Context()))
	s := &site{Cluster: cluster, t: t, node: node}
	s.Await("Slurm has said what it has", func() bool { return s.command("offers", "--estimate", "--", "true").Run() == nil })
	return s
}

func TestPromise28AJobEndsWellWhileSlurmsDirectoryIsUnmounted(t *testing.T) {
	t.Parallel()
	directory, release := filepath.Join(t.TempDir(), "mount"), filepath.Join(t.TempDir(), "release")
	s := startBuiltIn(t, "executor.slurm.directory="+directory, "never")
	id := s.startJob("--for 10m", "until [ -e "+release+" ]; do sleep 0.1; done; echo done")

	require.NoError(t, os.Rename(directory, directory+".away")) // open files stay usable, as after umount -l
	require.NoError(t, os.Mkdir(directory, 0o700))
	assert.Contains(t, s.says("logs", id), "unavailable")
	require.Eventually(t, func() bool { return strings.Contains(s.says("health"), "unavailable") }, 30*time.Second, time.Second)
	limit := s.Run("squeue", "-h", "-o", "%l")
	assert.Regexp(t, "^[^/]*directory is unavailable[^/]*try again[^/]*$", s.says("extend", id, "5m"))
	assert.Equal(t, limit, s.Run("squeue", "-h", "-o", "%l"))
	require.NoError(t, os.WriteFile(release, nil, 0o600))
	hasEnded := func() bool { return s.Run("squeue", "-h", "-t", "all", "-o", "%T") == "COMPLETED" }
	require.Eventually(t, hasEnded, 30*time.Second, time.Second, "the job mustn't wait for Slurm's time limit")

	require.NoError(t, os.Remove(directory), "no job's files may be written to the mount point")
	require.NoError(t, os.Rename(directory+".away", directory))
	s.completesAtFirstTry(id)
	assert.Equal(t, "ready done", s.says("logs", id))
}

func TestPromise28AJobThatSlurmHasNotTakenWaitsForTheMount(t *testing.T) {
	t.Parallel()
	directory := filepath.Join(t.TempDir(), "mount")
	s := startBuiltIn(t, "executor.slurm.directory="+directory, "never")
	partition := "PartitionName=" + s.Run("sinfo", "-h", "-o", "%R")
	s.Run("scontrol", "update", partition, "State=DRAIN")
	id := s.submit("--no-restart", "true")
	s.Await("Slurm refuses the job for now", func() bool { return strings.Contains(s.node.Said(), "can't be submitted") })

	require.NoError(t, os.Rename(directory, directory+".away"))
	s.Run("scontrol", "update", partition, "State=UP")
	time.Sleep(interruption)
	require.NoError(t, os.Rename(directory+".away", directory))
	s.completesAtFirstTry(id)
}

func TestPromise28AJobInAHomeIsTriedAgainIfSlurmStartsItWithoutTheMount(t *testing.T) {
	t.Parallel()
	directory := filepath.Join(t.TempDir(), "mount")
	require.NoError(t, os.Mkdir(directory, 0o700))
	s := startBuiltIn(t, "shared.directory="+directory, "always")
	partition := "PartitionName=" + s.Run("sinfo", "-h", "-o", "%R")
	s.Run("scontrol", "update", partition, "State=DOWN")
	id := s.submit("--workdir home:obs", "echo ran >>trace; cat trace")
	state := func() string { return s.Run("squeue", "-h", "-t", "all", "-o", "%T") }
	s.Await("the node knows that the job is queued", func() bool {
		return state() == "PENDING" && strings.Contains(s.says("explain", id), "partition")
	})

	require.NoError(t, os.Rename(directory, directory+".away"))
	s.Run("scontrol", "update", partition, "State=UP")
	s.Await("Slurm has tried to start it", func() bool { return state() == "FAILED" })
	require.NoError(t, os.Rename(directory+".away", directory))
	require.NoError(t, s.command("wait", id).Run(), s.says("explain", id))
	assert.Equal(t, 1, strings.Count(s.says("logs", id), "ran"))
}
