//go:build linux

package gang

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/executor/executortest"
)

// stoppable runs a script on machine 0 of two. Only the agent of one machine is told to stop, as if the other's
// executor were slow.
func stoppable(t *testing.T, told int, script string, grace time.Duration, env ...string) executortest.Script {
	out, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
	require.NoError(t, err)
	defer out.Close()
	var agents []*exec.Cmd
	for _, s := range onLoopback(t, 2) {
		s.Launcher, s.Grace = "script", grace
		file := filepath.Join(s.Tmp, "spec")
		require.NoError(t, s.Write(file))
		argv := Agent(os.Args[0], file, []string{"sh", "-c", script})
		cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		cmd.Env, cmd.Stdout = append(append(os.Environ(), "GORACE=atexit_sleep_ms=0"), env...), out
		require.NoError(t, cmd.Start())
		agents = append(agents, cmd)
	}
	return executortest.Script{
		Printed: func() string {
			text, _ := os.ReadFile(out.Name())
			return string(text)
		},
		Stop: func() {
			require.NoError(t, agents[told].Process.Signal(syscall.SIGTERM))
			for _, agent := range agents {
				_ = agent.Wait() // machine 0 fails, since it was stopped
			}
		},
	}
}

func TestPromise24AStopIsAStop(t *testing.T) {
	t.Run("on machine 0", func(t *testing.T) {
		executortest.Stops(t, func(t *testing.T, script string, grace time.Duration) executortest.Script {
			return stoppable(t, 0, script, grace)
		})
	})
	t.Run("in a task on machine 0, beside the srun that waits for it", func(t *testing.T) {
		executortest.Stops(t, func(t *testing.T, script string, grace time.Duration) executortest.Script {
			const outer = `srun -N2 -n2 --mpi=none sh -c '[ $SLURM_PROCID = 1 ] || exec sh -c "$SCRIPT"'; echo next`
			return stoppable(t, 0, outer, grace, "SCRIPT="+strings.TrimSpace(script))
		})
	})
	t.Run("in a task on machine 1, which is stopped first", func(t *testing.T) {
		executortest.Stops(t, func(t *testing.T, script string, grace time.Duration) executortest.Script {
			const outer = `srun -n1 -w ${STARLING_HOSTS##*,} sh -c "$SCRIPT"; echo next`
			return stoppable(t, 1, outer, grace, "SCRIPT="+strings.TrimSpace(script))
		})
	})
}

// A second SIGTERM has Open MPI kill its ranks at once.
func TestPromise24TheMpirunOfSrunGetsOneSIGTERM(t *testing.T) {
	const launcher = `trap "trap - TERM; sleep 0.2 && echo saved; exit" TERM; (echo ready; exec sleep 600) & wait`
	for name, mpirun := range map[string]string{"a program": launcher, "a wrapper without exec": "sh -c '" + launcher + "'; exit"} {
		t.Run(name, func(t *testing.T) {
			bin := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(bin, "mpirun"), []byte("#!/bin/sh\n[ \"$1\" = -n ] || exit\n"+mpirun), 0o700))
			script := stoppable(t, 0, "srun -N2 -n2 true", time.Minute, "PATH="+bin+":"+os.Getenv("PATH"))
			require.Eventually(t, func() bool { return script.Printed() == "ready\n" }, time.Minute, time.Millisecond)
			script.Stop()
			require.Equal(t, "ready\nsaved\n", script.Printed())
		})
	}
}
