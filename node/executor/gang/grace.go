//go:build linux

package gang

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"starling/node/executor/shim/procs"
)

// isLauncher reports whether a process is the mpirun of Open MPI or MPICH, or its daemon on another machine. A script
// of such a name is no launcher.
func isLauncher(pid int) bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)) // it may have ended
	names := []string{"mpirun", "mpiexec", "orterun", "orted", "prterun", "prte", "prted", "mpiexec.hydra", "hydra_pmi_proxy"}
	return slices.Contains(names, filepath.Base(program))
}

// terminateRanks sends SIGTERM to all processes but MPI's launchers, which would kill their ranks within a second. A
// launcher ends when its ranks have. A launcher without children gets the signal, so that it starts no ranks.
func terminateRanks(frozen procs.Frozen) {
	var launchers, others procs.Frozen
	for _, pid := range frozen {
		if isLauncher(pid) && len(procs.Children(pid)) > 0 {
			launchers = append(launchers, pid)
		} else {
			others = append(others, pid)
		}
	}
	// A process group that is still frozen when its parent dies would get SIGHUP, so the launchers go on first.
	for _, pid := range slices.Backward(launchers) {
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
	others.Terminate()
}

// stopping reports whether the agent has begun to stop all processes of this machine.
func (s *Spec) stopping() bool {
	_, err := os.Stat(filepath.Join(s.bin(), freezingFile))
	return err == nil
}
