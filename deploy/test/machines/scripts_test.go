package machines

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func directoryWith(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, "HERE", dir)), 0o755))
	}
	return dir
}

const (
	ranksScript = `
echo $SLURM_TASKS_PER_NODE
mpirun --allow-run-as-root --bind-to none echo rank | wc -l
srun sh -c 'echo $SLURM_PROCID $SLURM_LOCALID $SLURM_NODEID $SLURM_NTASKS $SLURM_NNODES' | sort`

	optionsScript = `
srun --distribution=block:block --hint=nomultithread --export=ALL,BAND=L -K1 -ul sh -c 'echo $BAND $SLURM_STEP_ID' | sort
srun -N1 -n1 --ntasks-per-node=1 -c 1 --cpu-bind=none -J a --chdir band ls
for i in 1 2; do srun --mpi=none -o task-%2t.txt -e errors sh -c 'echo out $SLURM_PROCID; echo err >&2'; done; grep . task-* errors
srun --mpi=none sh -c 'exit $((SLURM_PROCID + 3))'; echo $?
srun --mpi=none -K sh -c '[ $SLURM_PROCID = 0 ] || exit 1; exec sleep 600' || echo killed
echo in | srun -N1 -n1 cat
srun -N1 -n1 -w $(scontrol show hostnames | tail -1) sh -c 'echo $SLURM_NODEID $SLURM_NTASKS'
srun --mpi=none cat HERE/band/name`

	// Two steps run together, or they would never end. A third would find no free place.
	packedScript = `
for i in 1 2 3 4; do
	srun --exclusive -N1 -n1 --mem=100M sh -c 'for p in a b none; do mkdir $p && break; done; echo >>begun
		until [ $(wc -l <begun) -ge 2 ]; do sleep 0.1; done; sleep 1; rmdir $p; [ $p = none ] || echo placed' &
done
wait`
)

// compareScripts runs each script as a job of Starling and with sbatch, and compares what they print.
func (s *site) compareScripts(t *testing.T) {
	for name, script := range map[string]string{
		"ranks on one": "-N1 -n3" + ranksScript, "ranks on two": "-N2 -n7" + ranksScript,
		"options on one": "-N1 -n2" + optionsScript, "options on two": "-N2 -n2" + optionsScript,
		"packed on one": "-N1 -n2" + packedScript, "packed on two": "-N2 -n2" + packedScript,
	} {
		t.Run(name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"band/name": "L\n", "job.sh": "#!/bin/bash\n#SBATCH -t9 --mem=1G -o HERE/out -e err " + script + "\n"})
			got, said, status := s.typed(t, dir, "starling exec --workdir . job.sh")
			assert.Zero(t, status, said)
			_, _, status = s.typed(t, dir, "env SLURM_CONF="+s.cluster.Config+" sbatch --wait --exclude=small job.sh")
			want := results(t, dir)
			require.Zero(t, status, want["err"])
			require.NotEmpty(t, want["out"])
			assert.Equal(t, want["out"], got, "Slurm: %s\nStarling: %s", want["err"], said)
		})
	}
}

func (s *site) launchers(t *testing.T) {
	t.Run("every line of a rank arrives whole", func(t *testing.T) {
		var want strings.Builder
		for i := range 40000 {
			fmt.Fprintf(&want, "[%d] %d\n", i%2, i/2+1)
		}
		got := s.must(t, "", "exec --machines 2 --mpi -- seq 20000")
		assert.True(t, sorted(want.String()) == sorted(got), "%d lines", strings.Count(got, "\n")+1)
	})
	t.Run("UCX finds the interfaces of a private network", func(t *testing.T) {
		got := s.must(t, "", `exec --machines 2 -- find /sys/class/net -type l -printf '%f\n'`)
		assert.Equal(t, "[0] lo\n[0] starling0\n[1] lo\n[1] starling0", sorted(got))
	})
	t.Run("an exception in one rank ends the job", func(t *testing.T) {
		_, said, status := s.typed(t, "", `starling exec --machines 2 --mpi -- python3 -c 'from mpi4py import MPI; 1 / (1 - MPI.COMM_WORLD.rank); MPI.COMM_WORLD.recv()'`)
		assert.Equal(t, 1, status)
		assert.Contains(t, said, "[1] ZeroDivisionError")
	})
	t.Run("workers find the modules beside the script", func(t *testing.T) {
		dir := directoryWith(t, map[string]string{
			"scripts/helper.py": "def f(x): return x + 1",
			"scripts/run.py":    "import distributed, helper\nprint(distributed.Client().submit(helper.f, 1).result())",
		})
		assert.Equal(t, "2", s.must(t, dir, "exec --machines 2 --dask --workdir . -- python3 scripts/run.py"))
	})
	t.Run("tasks get their signal, and then one SIGTERM and their grace", func(t *testing.T) {
		dir := directoryWith(t, map[string]string{"sleep": `#!/bin/sh
# The 10 s until the signal last until the tasks are ready, however busy the machine is.
[ $1 = 10 ] || exec /bin/sleep $1
until [ -e ready0 -a -e ready1 ]; do /bin/sleep 0.1; done
`, "job.sh": `#!/bin/sh
#SBATCH -N2 -t10 --signal=USR1@590 -o out -e err
srun --mpi=none sh -c 'trap "echo warned" USR1; trap "echo term; sleep 2 && echo saved; stop=1" TERM; touch ready$SLURM_PROCID; sleep 600 & until [ $stop ]; do wait; done'
`})
		id := s.must(t, dir, "run --detach --workdir . --env PATH=/work:/usr/bin:/bin job.sh")
		await(t, "both are warned", func() bool { return s.must(t, "", "logs "+id) == "warned\nwarned" })
		assert.Equal(t, "machine-0,machine-1", s.must(t, "", "shell "+id+" -- printenv SLURM_JOB_NODELIST"))
		s.must(t, "", "cancel "+id)
		await(t, "both have saved", func() bool { return strings.Count(s.must(t, "", "logs "+id), "saved") >= 2 })
		assert.Equal(t, "saved\nsaved\nterm\nterm\nwarned\nwarned", sorted(s.must(t, "", "logs "+id)))
	})
}
