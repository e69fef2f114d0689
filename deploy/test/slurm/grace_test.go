package slurm

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/shim/procs"
)

func TestASandboxedProgramHasItsGraceWhenSlurmEndsTheJob(t *testing.T) {
	t.Parallel()
	s := startBuiltIn(t, "executor.slurm.directory="+t.TempDir(), "always")
	cancel := func(script string, options ...string) (id string) {
		id = s.submit("--no-restart", script)
		s.Await("the program runs", func() bool { return strings.HasSuffix(s.says("logs", id), "ready") })
		s.Run("scancel", append(options, s.Run("squeue", "-h", "-t", "running", "-o", "%i"))...)
		assert.Error(t, s.command("wait", id).Run())
		return id
	}
	// A second SIGTERM would end the trap's sleep. The loop outlives a child that Slurm signals first.
	const saves = `trap 'sleep 2 && echo saved; exit' TERM; echo ready; while :; do sleep 0.1; done`
	assert.Equal(t, "ready saved", s.says("logs", cancel(saves)))
	assert.Equal(t, "ready saved", s.says("logs", cancel("("+saves+"); echo next")), "its script dies at once")
	assert.Equal(t, "ready saved", s.says("logs", cancel(saves, "--batch", "--signal=TERM")), "only the shim has the signal")
}

func TestASandboxEndsWithItsShim(t *testing.T) {
	t.Parallel()
	s := startBuiltIn(t, "executor.slurm.directory="+t.TempDir(), "always")
	s.startJob("--no-restart", "setsid sleep 100 & wait")
	command := "\x00shim\x00run\x00" + s.Run("squeue", "-h", "-o", "%Z") + "\x00"
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(t, err)
	var job []int
	for _, file := range files {
		text, _ := os.ReadFile(file) // it may have ended
		if strings.HasSuffix(string(text), command) {
			shim, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			require.NoError(t, err)
			procs.Descend(shim, 0, func(pid, _ int) { job = append(job, pid) })
		}
	}
	require.NotEmpty(t, job)
	require.NoError(t, syscall.Kill(job[0], syscall.SIGKILL))
	assert.Eventually(t, func() bool { return !slices.ContainsFunc(job, procs.Lives) }, 10*time.Second, 50*time.Millisecond)
}
