package slurm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/slurm/slurmtest"
	"starling/node/executor/srun"
)

const (
	// agents stands in for those of the job's machines. It prints each task's node, as the task would.
	agents = `#!/bin/sh
IFS=,
for share in $1; do yes "node$((${share%:*} + 1))" | head -n "${share#*:}"; done
`
	// stepsHead defines step SRUN OPTION..., which prints how many tasks each node has had.
	stepsHead = `
export STARLING_MACHINES=4 STARLING_HOSTS=node1,node2,node3,node4 STARLING_CORES=$SLURM_CPUS_ON_NODE
step() { "$@" printenv SLURMD_NODENAME | sort | uniq -c | awk '{ printf "%s:%s ", $2, $1 } END { print "" }'; }
`
)

// Each step runs twice in one job of Slurm: with its srun, and with Starling's.
func TestPromise14AStepHasTheTasksThatSlurmGivesIt(t *testing.T) {
	var machines []slurmtest.Machine
	for n := range 4 {
		machines = append(machines, slurmtest.Machine{Name: fmt.Sprint("node", n+1), Cores: 8, Memory: 8})
	}
	s := &site{Cluster: slurmtest.StartMachines(t, machines), t: t}
	type step struct {
		options, want string
		// Slurm 22.05 refuses the step: it keeps the job's number of tasks, for which fewer nodes have no cores.
		// Later versions multiply the step's nodes by the tasks per node (_opt_verify in src/srun/opt.c).
		newer bool
	}
	for head, steps := range map[string][]step{
		"--ntasks-per-node=1": {
			{"", "node1:1 node2:1 node3:1 node4:1", false},
			{"-N1", "node1:1", true},
			{"-N1 -w node3", "node3:1", true},
			{"-n1 -w node3", "node3:1", false},
			{"-w node3", "node1:1 node2:1 node3:1 node4:1", false},
			// The outer step has the node's only core.
			{"-N1 -n1 -w node1 env -u SLURM_STEP_ID SLURM_OVERLAP=1 timeout 60 $srun -N1 -n1 -w node1", "node1:1", false},
		},
		"--ntasks-per-node=2": {
			{"-N2 -w node2,node4", "node2:2 node4:2", true},
			{"-N1 -n1 -w node2", "node2:1", false},
			{"-n4", "node1:1 node2:1 node3:1 node4:1", false},
			{"--ntasks-per-node=1", "node1:2 node2:2 node3:2 node4:2", false},
			{"-N4 --ntasks-per-node=1", "node1:1 node2:1 node3:1 node4:1", true},
			{"-N1 -n2 --ntasks-per-node=1 -w node2", "node2:2", false},
		},
		"--cpus-per-task=1": {
			{"-N1 -w node2", "node2:1", false},
			{"--ntasks-per-node=1", "node1:1 node2:1 node3:1 node4:1", false},
		},
	} {
		t.Run(head, func(t *testing.T) {
			t.Parallel()
			script := "#SBATCH -t9 -o log -N4 --mem=1G " + head + stepsHead
			for n, step := range steps {
				script += fmt.Sprintf("srun=ours/srun; step $srun %s >%d.ours\n", step.options, n)
				if !step.newer {
					script += fmt.Sprintf("srun=srun; step $srun %s >%d.slurm\n", step.options, n)
				}
			}
			dir := writeScript(t, script)
			require.NoError(t, os.Mkdir(filepath.Join(dir, "ours"), 0o755))
			for name, text := range map[string]string{"srun": "#!/bin/sh\n" + srun.Script(), "starling-tasks": agents} {
				require.NoError(t, os.WriteFile(filepath.Join(dir, "ours", name), []byte(text), 0o755))
			}
			_, said, err := runIn(dir, s.sbatch("--wait", "job.sh"))
			require.NoError(t, err, said)
			read := func(name string) string {
				text, err := os.ReadFile(filepath.Join(dir, name))
				require.NoError(t, err)
				return strings.TrimSpace(string(text))
			}
			for n, step := range steps {
				assert.Equal(t, step.want, read(fmt.Sprint(n, ".ours")), "Starling's srun %s\n%s", step.options, read("log"))
				if !step.newer {
					assert.Equal(t, step.want, read(fmt.Sprint(n, ".slurm")), "Slurm's srun %s\n%s", step.options, read("log"))
				}
			}
		})
	}
}
