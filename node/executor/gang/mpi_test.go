//go:build linux

package gang

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These stand-ins for mpirun have the habits in which two MPIs differ from Debian's. TestRealMPI runs the real ones.
const (
	mpirunOptions = `#!/bin/sh
while :; do
	case $1 in
	--version) break ;;
	-n) shift ;;
	-host) hosts=$(echo $2 | sed 's/:1,*/ /g'); shift ;;
	--map-by) mapping=$2; shift ;;
	--oversubscribe) crowded=yes ;;
	*) break ;;
	esac
	shift
done
for word; do line="$line '$word'"; done
`
	// Open MPI 5 binds ranks, and if it may oversubscribe, fills the first host unless it maps by slot.
	openMPI5 = mpirunOptions + `[ "$1" != --version ] || exec echo "mpirun (Open MPI) 5"
[ "$PRTE_MCA_hwloc_default_binding_policy" = none ] || export BOUND=bound
for host in $hosts; do
	[ "$crowded" != yes ] || [ "$mapping" = slot ] || host=${hosts%% *}
	$PRTE_MCA_plm_ssh_agent $host "$line"
done`
	// MPICH gives its own environment to all ranks.
	mpich = mpirunOptions + `[ "$HYDRA_ENV" = none ] || line="$(export -p); $line"
for host in $hosts; do $HYDRA_LAUNCHER_EXEC $host "$line"; done`
)

func TestEachMPIStartsTasksOnTheirMachines(t *testing.T) {
	for name, mpirun := range map[string]string{"Open MPI 5": openMPI5, "MPICH": mpich} {
		t.Run(name, func(t *testing.T) {
			bin := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(bin, "mpirun"), []byte(mpirun), 0o700))
			out, said, status := runAll(t, "script", "PATH="+bin+`:$PATH BAND=L srun -n3 sh -c 'echo $STARLING_RANK $SLURM_NODEID $BAND $BOUND'`)
			require.Zero(t, status, said)
			assert.Equal(t, []string{"0 0 L", "1 1 L", "2 2 L"}, out)
		})
	}
}
