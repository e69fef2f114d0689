package machines

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mpi is an installation of MPI with mpi4py.
type mpi struct {
	path    string // the PATH of jobs
	library string // how its description of itself begins
}

func debianMPI() mpi { return mpi{path: "/usr/bin:/bin", library: "Open MPI"} }

// mpiStart is one way to start ranks.
type mpiStart struct {
	name string
	// flags are those of starling run. Without flags, a job script has the directives and calls the launcher.
	flags, directives, launcher string
	// machines has the machine of each rank. A script on one machine has no number, and a dash instead.
	machines string
}

func mpiStarts() []mpiStart {
	return []mpiStart{
		{name: "--mpi", flags: "--machines 2 --cores 2 --ranks 1 --mpi", machines: "01"},
		{name: "mpirun", directives: "-N2 -n5", launcher: "mpirun", machines: "00011"},
		{name: "srun", directives: "-N2 -n2", launcher: "srun -n3", machines: "001"},
		{name: "mpirun on one machine", directives: "-n2", launcher: "mpirun", machines: "--"},
		{name: "srun on one machine", directives: "-n2", launcher: "srun -n3", machines: "---"},
	}
}

// mpiTable checks each way to start ranks: where they are, their variables and CPUs, that the standard output has only
// their lines, and that each has its grace.
func (s *site) mpiTable(t *testing.T, m mpi) {
	program, err := os.ReadFile("testdata/rank.py")
	require.NoError(t, err)
	t.Run("a rank saves after another has ended", func(t *testing.T) {
		t.Parallel()
		const rank = `[ $STARLING_RANK = 0 ] || trap "sleep 3; echo saved" TERM; (echo rank is up; exec sleep 600) & wait`
		out, said := s.cancelRanks(t, s.must(t, "", "run --detach --machines 2 --mpi --env PATH="+m.path+" -- sh -c '"+rank+"'"), 2)
		assert.Equal(t, "rank is up\nrank is up\nsaved", out, said)
	})
	for _, start := range mpiStarts() {
		t.Run(start.name, func(t *testing.T) {
			t.Parallel()
			script := fmt.Sprintf("#!/bin/sh\n#SBATCH -t9 --mem=1G %s\nBAND=L %s python3 -m mpi4py rank.py\necho next\n", start.directives, start.launcher)
			dir, command := directoryWith(t, map[string]string{"rank.py": string(program), "job.sh": script}), "job.sh"
			if start.flags != "" {
				command = start.flags + " --env BAND=L -- python3 rank.py"
			}
			id := s.must(t, dir, fmt.Sprintf("run --detach --workdir . --env PATH=%s --env 'LIBRARY=%s' %s", m.path, m.library, command))
			out, said := s.cancelRanks(t, id, len(start.machines))
			assert.Equal(t, start.output(t), out, said)
		})
	}
}

// cancelRanks cancels a job when its ranks have printed a line each. It returns the sorted output, without labels.
func (s *site) cancelRanks(t *testing.T, id string, ranks int) (stdout, stderr string) {
	await(t, "all ranks run, or the job has ended", func() bool {
		out, _, _ := s.typed(t, "", "starling logs "+id)
		return strings.Count(out, "rank ") >= ranks || s.recorded(t, id)
	})
	s.typed(t, "", "starling cancel "+id)
	await(t, "the job has ended", func() bool { return s.recorded(t, id) })
	label := regexp.MustCompile(`(?m)^\[\d\] `)
	return sorted(label.ReplaceAllString(s.must(t, "", "logs "+id), "")), s.must(t, "", "logs --stderr "+id)
}

// output is what the ranks print, sorted.
func (start mpiStart) output(t *testing.T) string {
	host, err := os.Hostname()
	require.NoError(t, err)
	var lines strings.Builder
	for rank, machine := range start.machines {
		place := fmt.Sprintf("machine-%c: %[1]c machine-%[1]c", machine)
		if machine == '-' {
			place = host + ": - -"
		}
		fmt.Fprintf(&lines, "rank %d of %d on %s L\nrank %[1]d has saved\n", rank, len(start.machines), place)
	}
	return sorted(lines.String())
}

// recorded reports whether the history has the end of a job's programs.
func (s *site) recorded(t *testing.T, id string) bool {
	return regexp.MustCompile(`"(COMPLETED|FAILED|ABANDONED)"`).MatchString(s.must(t, "", "history -o jsonl --session "+id))
}
